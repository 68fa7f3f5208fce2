import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import {
  localKubelet,
  observeReservation,
  release,
  reserve,
  type Kubelet,
} from "../../src/drivers/kubelet-reservation.ts";
import { kubeletReservation } from "../../src/roles/slurm/reservation.ts";

const SIGNAL = new AbortController().signal;

describe("slurm: the kubelet's own record of the jobs' share", () => {
  let root: string;
  let starts: string[][];
  let kubelet: Kubelet;

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), "cluster-os-kubelet-"));
    starts = [];
    const directory = join(root, "kubelet.conf.d");
    const restart = async (): Promise<void> => {
      starts.push(readdirSync(directory).filter((name) => name.endsWith(".conf")));
    };
    kubelet = { directory, restart };
  });
  afterEach(() => rmSync(root, { recursive: true }));

  const observed = (): Promise<string | undefined> => observeReservation(kubelet);
  const cutOff = { restart: () => Promise.reject(new Error("the power is gone")) };

  it("is absent on a node without a reservation", async () => {
    expect(await observed()).to.equal(undefined);
  });

  it("is written before the kubelet restarts, and confirmed afterwards", async () => {
    await reserve(kubelet, "{}\n", SIGNAL);
    expect(starts).to.deep.equal([["50-slurm-jobs.conf"]]);
    expect(await observed()).to.equal("{}\n");
  });

  it("is recorded on k3s, which has no kubelet unit to restart", async () => {
    const k3s = await localKubelet(root);
    // No program can run with this signal.
    await reserve(k3s, "{}\n", AbortSignal.abort());
    expect([k3s.directory, await observeReservation(k3s)]).to.deep.equal([root, "{}\n"]);
  });

  it("is removed before the kubelet restarts", async () => {
    await reserve(kubelet, "{}\n", SIGNAL);
    await release(kubelet, SIGNAL);
    expect(starts.at(-1)).to.deep.equal([]);
    expect(readdirSync(kubelet.directory)).to.deep.equal([]);
    expect(await observed()).to.equal(undefined);
  });

  it("is unconfirmed if the restart was interrupted", async () => {
    for (const text of ["one", "another"]) {
      const failure = await reserve({ ...kubelet, ...cutOff }, text, SIGNAL).catch((error: unknown) => error);
      expect(failure).to.be.an("error");
      expect(await observed()).to.equal("");
      await reserve(kubelet, text, SIGNAL);
      expect(await observed()).to.equal(text);
    }
    await release({ ...kubelet, ...cutOff }, SIGNAL).catch(() => {});
    expect(await observed()).to.equal("");
  });
});

describe("slurm: what the kubelet withholds from pods", () => {
  const of = (...args: Parameters<typeof kubeletReservation>): unknown =>
    JSON.parse(kubeletReservation(...args));
  const type = { apiVersion: "kubelet.config.k8s.io/v1beta1", kind: "KubeletConfiguration" };

  it("is the jobs' share alone if the operator names nothing else", () => {
    expect(of({ cpus: 3, memoryMib: 6144 }, 4)).to.deep.equal({
      ...type,
      systemReserved: { cpu: "3", memory: "6144Mi" },
    });
  });

  it("includes the host's daemons in the automatic split", () => {
    expect(of({ cpus: 2, memoryMib: 3136, reserved: { milliCpus: 2400, memoryMib: 4608 } }, 4)).to.deep.equal(
      {
        ...type,
        systemReserved: { cpu: "2400m", memory: "3136Mi" },
        kubeReserved: { memory: "1472Mi" },
      },
    );
  });

  it("is only the jobs' memory on the smallest node", () => {
    expect(of({ cpus: 1, memoryMib: 512, reserved: { milliCpus: 0, memoryMib: 512 } }, 1)).to.deep.equal({
      ...type,
      systemReserved: { memory: "512Mi" },
    });
  });
});
