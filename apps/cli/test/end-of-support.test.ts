import { expect } from "chai";
import { readRunningVersions } from "../src/cluster/end-of-support.ts";
import type { Captured } from "../src/cluster/hosts.ts";
import { clusterStatus, FakeLab, FakeMachine, type } from "./support.ts";

const NODE = "/usr/lib/cluster-os/bin/node";
const KUBEADM = "/usr/lib/cluster-os/kubernetes/running/version";
const K3S_RUNNING = "/var/lib/cluster-os/kubernetes/k3s/running-version";
const K3S_PACKAGED = "/usr/lib/cluster-os/k3s/version";
const DEBIAN = { "/etc/os-release": 'NAME="Debian GNU/Linux"\nVERSION_ID="13"\nID=debian\n' };

/** A node whose `cat` reads these files. */
function node(files: Readonly<Record<string, string>>): FakeMachine {
  const machine = new FakeMachine(1);
  machine.cluster = clusterStatus();
  machine.outputs.set(`${NODE} --version`, "v24.21.0\n");
  const { capture } = machine;
  machine.capture = async (argv): Promise<Captured> => {
    if (argv[0] !== "cat") return capture(argv);
    const contents = argv.slice(1).map((path) => files[path]);
    return { exitCode: Number(contents.includes(undefined)), stdout: contents.join(""), stderr: "" };
  };
  return machine;
}

describe("the versions that a node runs", () => {
  it("are not those of a Kubernetes package that is only installed", async () => {
    const files = {
      ...DEBIAN,
      [KUBEADM]: "v1.34.4\n",
      "/usr/lib/cluster-os/kubernetes/version": "v1.35.12\n",
    };
    expect(await readRunningVersions(node(files))).to.deep.equal({
      kubernetes: "v1.34.4",
      node: "v24.21.0",
      debian: "13",
    });
  });

  it("are k3s's recorded version, or its packaged one if the record is unreadable", async () => {
    const packaged = { [K3S_PACKAGED]: "v1.35.1+k3s1\n" };
    const recorded = { ...packaged, [K3S_RUNNING]: "v1.34.9+k3s1\n" };
    expect(await readRunningVersions(node(recorded))).to.include({ kubernetes: "v1.34.9+k3s1" });
    expect(await readRunningVersions(node(packaged))).to.include({ kubernetes: "v1.35.1+k3s1" });
  });

  it("include no Debian on a system that is derived from it", async () => {
    const files = { "/etc/os-release": 'ID=other\nID_LIKE=debian\nVERSION_ID="13"\n' };
    expect(await readRunningVersions(node(files))).to.include({ debian: undefined });
  });

  it("are unknown on a host without the package", async () => {
    const host = node(DEBIAN);
    host.outputs.clear();
    expect(await readRunningVersions(host)).to.deep.equal({});
  });
});

describe("status near an end of support", () => {
  const localHost = node({ ...DEBIAN, [KUBEADM]: "v1.35.12\n" });
  const [early, late] = [Date.parse("2026-12-01"), Date.parse("2027-02-01")];

  it("adds one line, and succeeds", async () => {
    const before = await type("status", { localHost, nowMs: early });
    expect(before.stdout).not.to.include("support");
    const { exitCode, stdout } = await type("status", { localHost, nowMs: late });
    expect(exitCode).to.equal(0);
    expect(stdout.split("\n").filter((line) => line.includes("support"))).to.deep.equal([
      "Warning: support for Kubernetes 1.35 and its etcd ends on 2027-02-28; run `cluster-os upgrade kubernetes FILE.deb` with the package of the next minor version",
    ]);
  });

  it("lists it in JSON as a notice, and not as a problem", async () => {
    const { stdout } = await type("status -o json", { localHost, nowMs: late });
    expect(JSON.parse(stdout))
      .to.deep.include({ ...clusterStatus(), problems: [] })
      .and.have.nested.property("notices[0].kind", "end-of-support");
  });

  it("in a lab, reports the lab's versions and not the host's", async () => {
    const lab = new FakeLab(node({ [KUBEADM]: "v1.34.4\n" }));
    const { stdout } = await type("status", { lab, localHost, nowMs: late });
    expect(stdout).to.include("Kubernetes 1.34").and.not.include("Kubernetes 1.35");
  });
});
