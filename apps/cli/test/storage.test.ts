import { DoctorReport, OVERVIEW_PATH } from "@cluster-os/api";
import { expect } from "chai";
import { filesystem, MOUNTED, SLOW_DISK, withSlowDisk } from "./storage-fixtures.ts";
import { clusterNodes, FakeLab, FakeMachine, NAMES, nodeStatus, type } from "./support.ts";

const [FIRST, SECOND] = NAMES;

/** A lab of one server with the storage package. The second node is not a voter. */
function cluster(...filesystems: (object | Error)[]) {
  const controlPlane = { voters: [{ index: 1, name: FIRST, healthy: true }], learners: [] };
  const machine = new FakeMachine(1, nodeStatus(1, { controlPlane }));
  machine.storageReport = MOUNTED;
  machine.filesystems = filesystems;
  return { machine, lab: new FakeLab(machine) };
}

describe("drain with shared storage", () => {
  const BUSY = filesystem(3, { okToStop: false });

  it("waits until Ceph can do without the node, also through an API outage", async () => {
    const { lab, machine } = cluster(BUSY, BUSY, new Error("connection refused"), BUSY, filesystem(3));
    const { exitCode, stdout } = await type(`drain ${SECOND}`, { lab });
    expect(exitCode).to.equal(0);
    expect(machine.filesystems).to.have.length(1);
    expect(stdout).to.match(/waiting for shared storage[^]*can be powered off/);
  });

  it("finishes on a server that the command demotes, with the kubelet's credentials", async () => {
    const { machine } = cluster(filesystem(3));
    const controlPlane = { voters: [{ index: 2, name: SECOND, healthy: true }], learners: [] };
    const { respond } = machine;
    machine.respond = (call) => {
      if (JSON.stringify(call.body ?? "").includes("anyway"))
        machine.response = nodeStatus(1, { role: "worker", controlPlane });
      return respond(call);
    };
    const connect = machine.kubernetes;
    const accesses: unknown[] = [];
    machine.kubernetes = (access) => (accesses.push(access), connect(access));
    const { stdout } = await type(`drain ${FIRST} --anyway`, { localHost: machine, secondsPerClockRead: 30 });
    expect(stdout).to.include(`${FIRST} can be powered off`);
    expect(JSON.stringify(accesses.at(-1))).to.include("kubelet");
  });

  it("never calls the node safe to power off while Ceph needs it, even with --yes", async () => {
    const { exitCode, stdout, stderr } = await type(`drain ${SECOND} --yes`, {
      ...cluster(BUSY),
      secondsPerClockRead: 200,
    });
    expect(exitCode).to.equal(1);
    expect(stdout).not.to.include("can be powered off");
    expect(stderr).to.include("must not be powered off yet").and.include("uncordon");
  });

  it("changes nothing in a cluster of two without confirmation", async () => {
    const { lab, machine } = cluster(filesystem(2));
    const { exitCode, stderr } = await type(`drain ${SECOND}`, { lab });
    expect(exitCode).to.equal(1);
    expect(stderr).to.include("was not drained").and.include("--yes");
    expect(machine.ran).to.deep.equal([]);
  });

  for (const [flag, questions] of [
    ["", 1],
    ["--yes", 0],
  ] as const) {
    it(`drains one of two nodes after ${flag || "one confirmation"}`, async () => {
      let prompts = 0;
      const confirm = () => Promise.resolve((prompts += 1) > 0);
      const { exitCode } = await type(`drain ${SECOND} ${flag}`, { ...cluster(filesystem(2)), confirm });
      expect({ exitCode, prompts }).to.deep.equal({ exitCode: 0, prompts: questions });
    });
  }
});

describe("leave with shared storage", () => {
  it("proceeds if other nodes have replicas", async () => {
    const { lab, machine } = cluster(filesystem(3));
    expect((await type("leave m1", { lab })).exitCode).to.equal(0);
    expect(machine.ran).to.deep.equal(["leave {}"]);
  });

  for (const path of ["/etc/kubernetes/kubelet.conf", "/var/lib/rancher/k3s/agent/kubelet.kubeconfig"]) {
    it(`proceeds on a worker whose only kubeconfig is ${path}`, async () => {
      const { lab, machine } = cluster(filesystem(3));
      machine.response = nodeStatus(1, { role: "worker" });
      machine.outputs.set(`ls ${path}`, `${path}\n`);
      const connect = machine.kubernetes;
      machine.kubernetes = (access) =>
        access.kubeconfig === path ? connect(access) : Promise.reject(new Error("no such file"));
      const { exitCode, stderr } = await type("leave m1", { lab, secondsPerClockRead: 30 });
      expect(exitCode, stderr).to.equal(0);
      expect(machine.ran).to.include("leave {}");
    });
  }

  for (const [when, filesystems, message] of [
    ["the node has the last copy", [filesystem(1)], "last copy"],
    ["the API is down", [new Error("connection refused")], "connection refused"],
    ["the SharedFilesystem is missing", [], "the node has Ceph data"],
  ] as const) {
    it(`is rejected if ${when}`, async () => {
      const { lab, machine } = cluster(...filesystems);
      const { exitCode, stderr } = await type("leave m1 --anyway", { lab, secondsPerClockRead: 30 });
      expect(exitCode).to.equal(1);
      expect(stderr).to.include(message);
      expect(machine.ran).to.deep.equal([]);
    });
  }
});

describe("revoke with shared storage", () => {
  it("does not wait for it", async () => {
    const { lab, machine } = cluster(filesystem(3, { okToStop: false, holdsLastCopy: true }, "Ready"));
    expect((await type(`revoke ${SECOND}`, { lab })).exitCode).to.equal(0);
    expect(machine.ran).to.deep.equal([`revoke ${SECOND}`]);
  });
});

describe("status with shared storage", () => {
  it("shows capacity, usage and redundancy", async () => {
    const { stdout } = await type("status", cluster(filesystem(3)));
    expect(stdout).to.include("\nStorage: available, 12Gi of 100Gi used, 3 copies on 3 nodes, redundant\n");
  });

  it("distinguishes full from nearly full", async () => {
    const { status, ...object } = filesystem(3, {}, "NearFull");
    const nearly = await type("status", cluster({ ...object, status: { ...status } }));
    expect(nearly.stdout).to.include("used, nearly full,").and.not.include("Permission denied");
    const conditions = (status?.conditions ?? []).map((one) =>
      one.type === "NearFull" ? { ...one, reason: "Full" } : one,
    );
    const full = await type("status", cluster({ ...object, status: { ...status, conditions } }));
    expect(full.stdout).to.include("used, full,").and.include('new files get "Permission denied"');
  });

  it("does not show an old report as current", async () => {
    const { status, ...object } = filesystem(3);
    const { stdout } = await type(
      "status",
      cluster({ ...object, status: { ...status, observedAt: "2020-01-02T03:04:05Z" } }),
    );
    expect(stdout).to.include("Storage: unknown since 2020-01-02 03:04 UTC").and.not.include("redundant");
  });

  it("names the recovery while neither Ceph nor the API has a quorum", async () => {
    const { lab, machine } = cluster(new Error("connection refused"));
    machine.storageReport = {
      mount: { state: "Unavailable", message: "no quorum of Ceph's monitors responds" },
    };
    expect((await type("status", { lab })).stdout).to.match(/Storage: not available .*recover --storage/);
  });

  it("names it also where the metadata server survived, but not for a monitor that is only rejoining", async () => {
    const { lab, machine } = cluster(new Error("connection refused"));
    machine.storageReport = { ...MOUNTED, monitor: "OutOfQuorum" };
    expect((await type("status", { lab })).stdout).not.to.include("recover --storage");
    const capture = machine.capture;
    const stdout = JSON.stringify({ at: 0, storage: "unknown since 2020-01-02 03:04 UTC" });
    machine.capture = async (argv) =>
      argv.includes(OVERVIEW_PATH) ? { exitCode: 0, stdout, stderr: "" } : capture(argv);
    expect((await type("status", { lab })).stdout).to.match(/Storage: not available .*recover --storage/);
  });

  it("shows a failed mount while the API is down", async () => {
    const { lab, machine } = cluster(new Error("connection refused"));
    machine.storageReport = { mount: { state: "MountFailed", message: "no /dev/fuse" } };
    const { exitCode, stdout } = await type("status", { lab });
    expect(exitCode).to.equal(0);
    expect(stdout).to.include("state is unknown").and.include("m1: /home is not mounted: no /dev/fuse");
  });
});

describe("up with shared storage", () => {
  it("waits for the shared /home", async () => {
    const machines = [1, 2, 3].map((number) => new FakeMachine(number));
    for (const machine of machines) {
      machine.storageReport = MOUNTED;
      machine.objects.set("/clusternodes", clusterNodes(3));
    }
    const { stdout } = await type("up", { lab: new FakeLab(...machines) });
    expect(stdout).to.include("/home and /shared are mounted on m1, m2, m3");
  });
});

describe("doctor's advice", () => {
  const examine = async (resources: object) => {
    const { lab, machine } = cluster();
    machine.objects.set("/clusternodes", { items: [] });
    machine.objects.set("/slurmclusters/default", { spec: { resources } });
    return DoctorReport.parse(JSON.parse((await type("doctor -o json", { lab })).stdout))[0];
  };

  it("offers the default split to an upgraded cluster, and is not a finding", async () => {
    const [upgraded, fresh] = [await examine({ cpuPercent: 75, memoryPercent: 75 }), await examine({})];
    expect(upgraded?.advice?.map(({ kind }) => kind)).to.deep.equal(["fixed-job-share"]);
    expect(fresh?.advice).to.equal(undefined);
    expect(upgraded?.findings).to.deep.equal(fresh?.findings);
  });
});

describe("status with a slow disk", () => {
  it("names the disk and its node, but not from an old report", async () => {
    const slow = withSlowDisk(filesystem(3));
    expect((await type("status", cluster(slow))).stdout).to.include(`${SLOW_DISK.disk} of ${SECOND} is slow`);
    const old = { ...slow, status: { ...slow.status, observedAt: new Date(0).toISOString() } };
    expect((await type("status", cluster(old))).stdout).not.to.include("is slow");
  });
});
