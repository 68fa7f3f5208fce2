import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger, Timeouts } from "@cluster-os/std";
import { systemClock } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { PoolHost } from "../../src/roles/slurm/pool/host.ts";
import { Lender } from "../../src/roles/slurm/pool/lender.ts";
import { kubeletReservation } from "../../src/roles/slurm/reservation.ts";

const { signal } = new AbortController();
const MIB = 2 ** 20;
const POOL = {
  node: "n",
  cpus: 2,
  memoryMib: 5000,
  hostMib: 1000,
  allowanceMib: 1000,
  partition: "all",
  maxTime: "60",
};

describe("a node in the pool", () => {
  let root: string;
  let host: PoolHost;

  beforeEach(async () => {
    root = await mkdtemp(join(tmpdir(), "pool-"));
    host = new PoolHost(root, Timeouts.DEFAULT);
  });
  afterEach(() => rm(root, { recursive: true }));

  it("lowers the pods' limit no further than their use, and never raises it for their use", async () => {
    const cgroup = join(root, "sys/fs/cgroup/kubepods");
    await mkdir(cgroup, { recursive: true });
    await writeFile(join(cgroup, "memory.max"), "max\n");
    const limits: number[] = [];
    for (const usedMib of [3000, 3400, 100]) {
      await writeFile(join(cgroup, "memory.stat"), `anon ${usedMib * MIB}\nfile ${900 * MIB}\nshmem 0\n`);
      await host.limitPods(2000, signal);
      limits.push(Number(await readFile(join(cgroup, "memory.max"), "utf8")) / MIB);
    }
    expect(limits).to.deep.equal([3512, 3512, 2000]);
  });

  it("lets pods use the node's whole reserve and their loans, but none of the rest", async () => {
    const cgroup = join(root, "sys/fs/cgroup/kubepods");
    await mkdir(cgroup, { recursive: true });
    await writeFile(join(cgroup, "memory.max"), "max\n");
    const lender = new Lender(host, undefined, { clock: systemClock, logger: silentLogger });
    await lender.limitPods(POOL, signal, { lentMib: 300, claimedMib: 300, loans: [] });
    expect(Number(await readFile(join(cgroup, "memory.max"), "utf8")) / MIB).to.equal(2300);
  });

  it("submits a loan whose job always fails only four times a minute", async () => {
    let [submissions, now] = [0, 0];
    host.run = async ([program]) =>
      program === "sbatch"
        ? String(++submissions)
        : program === "squeue"
          ? ""
          : " CPUAlloc=0 a AllocMem=0 b State=IDLE";
    const lender = new Lender(host, undefined, {
      clock: { ...systemClock, now: () => now },
      logger: silentLogger,
    });
    const size = { milliCpus: 1, memoryMib: 100 };
    const loans = [{ ...size, id: "a", podUid: "a", comment: "pod", cpus: 0, isPlaced: false }];
    const placeholder = {
      version: "1",
      ledger: { fullMib: 100, loans },
      size,
      withheldMib: 100,
      isSettled: true,
    };
    for (; now < 110_000; now += 5000) await lender.step(POOL, placeholder, signal);
    expect(submissions).to.equal(8);
  });

  it("has a kubelet that reserves nothing and kills single processes, unlike an upgraded node", () => {
    expect(JSON.parse(kubeletReservation({ ...POOL, pool: POOL }, 2, true))).to.have.all.keys(
      "apiVersion",
      "kind",
      "singleProcessOOMKill",
    );
    expect(JSON.parse(kubeletReservation(POOL, 2))).to.have.all.keys("apiVersion", "kind", "systemReserved");
  });
});
