import { expect } from "chai";
import * as fc from "fast-check";
import { planCleanup, type CleanupAction, type Leftovers } from "../src/cleanup.ts";

const NOTHING: Leftovers = { processes: [], cgroups: [], namespaces: [], directories: [] };

describe("planCleanup", () => {
  const cases: { name: string; found: Partial<Leftovers>; expected: CleanupAction[] }[] = [
    { name: "plans nothing if there are no leftovers", found: {}, expected: [] },
    {
      name: "kills each process once, and does nothing else while any is alive",
      found: { processes: [10, 11, 10], cgroups: ["/c/memory/cos-lab-m1"], directories: ["/state/lab"] },
      expected: [{ kind: "kill", pids: [10, 11] }],
    },
    {
      name: "removes cgroups and namespaces, and the records last",
      found: {
        cgroups: ["/c/memory/cos-lab-m1", "/c/cpu/cos-lab-m1", "/c/cpu/cos-lab-m1"],
        namespaces: ["cos-lab-m1", "cos-lab-fabric"],
        directories: ["/state/lab"],
      },
      expected: [
        { kind: "remove-cgroup", path: "/c/cpu/cos-lab-m1" },
        { kind: "remove-cgroup", path: "/c/memory/cos-lab-m1" },
        { kind: "remove-namespace", namespace: "cos-lab-fabric" },
        { kind: "remove-namespace", namespace: "cos-lab-m1" },
        { kind: "remove-directory", path: "/state/lab" },
      ],
    },
    {
      name: "removes the directory of a launcher that died before it recorded anything",
      found: { directories: ["/state/lab"] },
      expected: [{ kind: "remove-directory", path: "/state/lab" }],
    },
  ];
  for (const { name, found, expected } of cases) {
    it(name, () => expect(planCleanup({ ...NOTHING, ...found })).to.deep.equal(expected));
  }

  it("removes everything, even if machines start between observations", async () => {
    const pids = fc.uniqueArray(fc.integer({ min: 2, max: 30 }));
    const paths = fc.uniqueArray(fc.constantFrom("/c/a", "/c/b", "/c/c"));
    await fc.assert(
      fc.property(
        pids,
        paths,
        paths,
        fc.array(pids, { maxLength: 4 }),
        (processes, cgroups, namespaces, lateStarts) => {
          let found: Leftovers = { processes, cgroups, namespaces, directories: ["/state"] };
          const pending = [...lateStarts];
          let passes = 0;
          for (let plan = planCleanup(found); plan.length > 0; plan = planCleanup(found)) {
            expect((passes += 1)).to.be.lessThan(10);
            for (const action of plan) {
              // The kernel refuses to remove a cgroup with processes in it.
              if (action.kind !== "kill") expect(found.processes).to.deep.equal([]);
              found = without(found, action);
            }
            if (found.directories.length > 0)
              found = { ...found, processes: [...found.processes, ...(pending.pop() ?? [])] };
          }
          expect(found).to.deep.equal(NOTHING);
        },
      ),
    );
  });
});

function without(found: Leftovers, action: CleanupAction): Leftovers {
  switch (action.kind) {
    case "kill":
      return { ...found, processes: found.processes.filter((pid) => !action.pids.includes(pid)) };
    case "remove-cgroup":
      return { ...found, cgroups: found.cgroups.filter((path) => path !== action.path) };
    case "remove-namespace":
      return { ...found, namespaces: found.namespaces.filter((name) => name !== action.namespace) };
    case "remove-directory":
      return { ...found, directories: found.directories.filter((path) => path !== action.path) };
  }
}
