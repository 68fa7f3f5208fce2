import { expect } from "chai";
import * as fc from "fast-check";
import { describeFault, drawRounds, isTargeted, type Fault, type Round } from "../schedule.ts";

function first(count: number, seed: number, machines: number): readonly Round[] {
  const rounds: Round[] = [];
  for (const round of drawRounds(seed, machines)) if (rounds.push(round) === count) break;
  return rounds;
}

const machinesOf = (fault: Fault): readonly number[] =>
  fault.kind === "partition"
    ? fault.sides.flat()
    : fault.kind === "power-cut"
      ? fault.machines
      : [fault.machine];

describe("the fault schedule", () => {
  const seeds = fc.integer();
  const sizes = fc.integer({ min: 3, max: 9 });

  it("can start with power cuts of one machine and of all", async () => {
    await fc.assert(
      fc.property(seeds, sizes, (seed, machines) => {
        const rounds = drawRounds(seed, machines, { startsWithPowerCuts: true });
        for (const count of [1, machines])
          expect(rounds.next().value.faults[0])
            .to.include({ kind: "power-cut" })
            .and.have.property("machines")
            .with.lengthOf(count);
      }),
    );
  });

  it("is the same for the same seed, and differs for another", async () => {
    await fc.assert(
      fc.property(seeds, sizes, (seed, machines) => {
        expect(first(20, seed, machines)).to.deep.equal(first(20, seed, machines));
      }),
    );
    expect(first(20, 1, 5)).to.not.deep.equal(first(20, 2, 5));
  });

  it("gives an existing machine at most one fault per round, apart from one partition of all machines into two sides", async () => {
    await fc.assert(
      fc.property(seeds, sizes, (seed, machines) => {
        for (const { faults } of first(50, seed, machines)) {
          for (const fault of faults) {
            const named = machinesOf(fault);
            expect(named.every((one) => one >= 1 && one <= machines)).to.equal(true);
            expect(new Set(named).size).to.equal(named.length);
            if (fault.kind === "partition") {
              expect(named).to.have.length(machines);
              expect(fault.sides.every(({ length }) => length > 0)).to.equal(true);
            }
          }
          const cut = faults.filter(({ kind }) => kind !== "partition").flatMap(machinesOf);
          expect(new Set(cut).size).to.equal(cut.length);
          expect(faults.filter(({ kind }) => kind === "partition").length).to.be.at.most(1);
        }
      }),
    );
  });

  it("targets the machines of a fault, and the smaller side of a partition", () => {
    const faults: readonly Fault[] = [
      { kind: "partition", sides: [[1], [2, 3, 4, 5]] },
      { kind: "power-cut", machines: [2] },
      { kind: "full-disk", machine: 4 },
    ];
    expect([1, 2, 3, 4, 5].filter((machine) => isTargeted(machine, faults))).to.deep.equal([1, 2, 4]);
  });

  it("includes every kind of fault within 200 rounds, and describes each", () => {
    const faults = first(200, 7, 5).flatMap((round) => round.faults);
    expect(new Set(faults.map(({ kind }) => kind)).size).to.equal(6);
    expect(faults.some((fault) => fault.kind === "power-cut" && fault.machines.length === 5)).to.equal(true);
    expect(
      (
        [
          { kind: "power-cut", machines: [1, 2] },
          { kind: "partition", sides: [[1], [2, 3]] },
          { kind: "kill", machine: 3, daemon: "etcd" },
          { kind: "freeze", machine: 2, daemon: "cluster-os-bootstrap" },
          { kind: "full-disk", machine: 4 },
          { kind: "clock", machine: 5, offset: "-1h" },
        ] as const
      ).map(describeFault),
    ).to.deep.equal([
      "power cut: m1, m2",
      "partition: m1 from m2, m3",
      "etcd killed on m3",
      "cluster-os-bootstrap frozen on m2",
      "full disk: m4",
      "clock -1h: m5",
    ]);
  });
});
