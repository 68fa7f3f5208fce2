import { placeholderObject } from "@cluster-os/api";
import { expect } from "chai";
import { countBorrowers, loanViolations } from "../loan-invariants.ts";
import { BORROWER_LABEL, parsePool, type ListedObject, type PoolState } from "../pool-state.ts";

const FULL_MIB = 6000;
const NODE: ListedObject = {
  kind: "Node",
  metadata: { name: "n1" },
  status: { allocatable: { cpu: "2", memory: `${7280 * 1024}Ki` } },
};
const LOAN = "7|pod-loan@n1|SUSPENDED|1024M|pod default/a";

function pod(
  name: string,
  phase = "Running",
  metadata: object = { labels: { [BORROWER_LABEL]: "true" } },
): ListedObject {
  return {
    kind: "Pod",
    metadata: { name, namespace: "default", ...metadata },
    spec: { nodeName: "n1", containers: [{ resources: { requests: { memory: "1Gi" } } }] },
    status: { phase },
  };
}

function placeholder(releasedMib: number): ListedObject {
  const size = { milliCpus: 600, memoryMib: FULL_MIB - releasedMib };
  const object = placeholderObject({ name: "n1", uid: "1" }, size, { fullMib: FULL_MIB, loans: [] });
  const metadata = { ...object.metadata, resourceVersion: "1" };
  return { ...object, metadata, status: { phase: "Running" } };
}

interface Reports {
  readonly pods?: readonly ListedObject[];
  readonly jobs?: readonly string[];
  readonly cpus?: number;
  readonly allocatedMib?: number;
}

function pool({
  pods = [placeholder(1024), pod("a")],
  jobs = [LOAN],
  cpus = 0,
  allocatedMib = 1024,
}: Reports): PoolState {
  const nodes = [
    "NodeName=n10 CPUAlloc=9 CPUTot=1 RealMemory=1 AllocMem=9",
    `NodeName=n1 Arch=x86_64 CPUAlloc=${cpus} CPUEfctv=2 CPUTot=2 RealMemory=5000 AllocMem=${allocatedMib} State=IDLE`,
  ];
  return parsePool([...pods, NODE], nodes.join("\n"), jobs.join("\n"));
}

describe("the invariants of loans", () => {
  const unborrowed = "pod default/a on n1 requests 1024 MiB, but has borrowed 0 MiB";
  const unbacked = "n1 offers pods 1024 MiB, but has lent 0 MiB";
  const cases: readonly (readonly [string, Reports, readonly string[]])[] = [
    ["accepts a pod on a loan", {}, []],
    ["accepts a running loan in gibibytes", { jobs: ["7|pod-loan@n1|RUNNING|1G|pod default/a"] }, []],
    ["ignores other jobs", { jobs: [LOAN, "8|wrap|PENDING|0|held-1"] }, []],
    [
      "ignores system pods and rejected pods",
      { pods: [placeholder(1024), pod("a"), pod("b", "Failed"), pod("c", "Running", {})] },
      [],
    ],
    ["finds a pod without a loan", { jobs: [] }, [unborrowed, unbacked]],
    [
      "finds a loan that has not started",
      { jobs: [LOAN.replace("SUSPENDED", "PENDING")] },
      [unborrowed, unbacked],
    ],
    [
      "finds a loan on another node",
      { jobs: [LOAN.replace("@n1", "@n2")] },
      [unborrowed, "loan 7 (SUSPENDED) on n2 has no pod default/a there", unbacked],
    ],
    ["finds a second loan", { jobs: [LOAN, LOAN.replace("7", "8")] }, ["pod default/a has the loans 7, 8"]],
    [
      "finds a loan without a pod",
      { pods: [placeholder(1024)] },
      ["loan 7 (SUSPENDED) on n1 has no pod default/a there"],
    ],
    [
      "finds a pod that does not start",
      { pods: [placeholder(1024), pod("a", "Pending")] },
      ["pod default/a is Pending"],
    ],
    [
      "finds a pod that does not terminate",
      {
        pods: [
          placeholder(1024),
          pod("a", "Running", { labels: { [BORROWER_LABEL]: "true" }, deletionTimestamp: "now" }),
        ],
      },
      ["pod default/a is Terminating"],
    ],
    ["finds a node without a placeholder", { pods: [pod("a")] }, ["n1 has no placeholder pod"]],
    [
      "finds a node that SLURM has overcommitted",
      { cpus: 3, allocatedMib: 5001 },
      ["n1 has allocated 3 of 2 CPUs in SLURM", "n1 has allocated 5001 of 5000 MiB in SLURM"],
    ],
    [
      "finds a node that Kubernetes has overcommitted",
      { pods: [placeholder(0), pod("a"), pod("c", "Running", {})] },
      ["n1 has allocated 8048 of 7280 MiB in Kubernetes"],
    ],
  ];
  for (const [title, reports, expected] of cases)
    it(title, () => expect(loanViolations(pool(reports), [])).to.deep.equal(expected));

  it("requires the new pod", () => {
    expect(loanViolations(pool({}), ["default/a", "default/b"])).to.deep.equal([
      "pod default/b is missing or has failed",
    ]);
  });

  it("counts only the test's pods that have a loan", () => {
    expect(
      countBorrowers(pool({ pods: [placeholder(1024), pod("a"), pod("b"), pod("c", "Running", {})] })),
    ).to.equal(1);
  });

  it("rejects output that it cannot parse", () => {
    expect(() => parsePool([NODE], "", "")).to.throw("scontrol shows no CPUAlloc for n1");
    expect(() => pool({ jobs: [LOAN.replace("1024M", "1.5G")] })).to.throw("cannot parse the memory");
  });
});
