import { mkdtemp, rm, utimes, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { labOptionsFrom, machineSizeFrom } from "../src/artifacts.ts";
import { treeBuilds } from "../src/table/index.ts";
import { findDebs, findFeatures } from "../src/drivers/artifact-files.ts";
import { chooseFeatures } from "../src/features.ts";

describe("labOptionsFrom", () => {
  it("reads the name and state directory from the environment, and ignores empty values", () => {
    expect(labOptionsFrom({ CLUSTER_OS_LAB: "ci", CLUSTER_OS_LAB_DIR: "/srv/labs" })).to.deep.equal({
      name: "ci",
      stateFolder: "/srv/labs",
    });
    expect(labOptionsFrom({ CLUSTER_OS_LAB: "" })).to.deep.equal({});
  });
});

describe("machineSizeFrom", () => {
  it("emulates unless KVM is requested explicitly", () => {
    expect(machineSizeFrom({})).to.deep.equal({ memoryMib: 2048, processors: 2, accelerator: "tcg" });
    expect(
      machineSizeFrom({ CLUSTER_OS_VM_MEMORY: "4096", CLUSTER_OS_VM_CPUS: "4", CLUSTER_OS_VM_ACCEL: "kvm" }),
    ).to.deep.equal({ memoryMib: 4096, processors: 4, accelerator: "kvm" });
  });
  for (const env of [
    { CLUSTER_OS_VM_MEMORY: "2G" },
    { CLUSTER_OS_VM_CPUS: "0" },
    { CLUSTER_OS_VM_ACCEL: "kvm:tcg" },
  ]) {
    it(`rejects ${JSON.stringify(env)}`, () => {
      expect(() => machineSizeFrom(env)).to.throw(/CLUSTER_OS_VM_/);
    });
  }
});

describe("treeBuilds", () => {
  const argumentsOf = (env: NodeJS.ProcessEnv) => treeBuilds("qemu", env).map(([, ...args]) => args);

  it("builds VMs with SLURM only on request", () => {
    expect(argumentsOf({})).to.deep.equal([["machine"], ["tools"]]);
    expect(argumentsOf({ CLUSTER_OS_VM_SLURM: "1" })).to.deep.equal([["slurm-machine"], ["tools"]]);
  });
});

describe("features", () => {
  const KNOWN = ["storage", "jupyter"];

  it("come from the table of packages", async () => {
    expect(await findFeatures(join(import.meta.dirname, "../../.."))).to.include("storage");
  });

  it("are all installed by default, in the table's order", () => {
    for (const choice of [undefined, "all", "jupyter,storage,storage"])
      expect(chooseFeatures(choice, KNOWN, "nspawn")).to.deep.equal(KNOWN);
    expect(chooseFeatures("storage", KNOWN, "nspawn")).to.deep.equal(["storage"]);
    expect(chooseFeatures("none", KNOWN, "nspawn")).to.deep.equal([]);
  });

  it("bring the features that they depend on", () => {
    expect(chooseFeatures("jupyter", KNOWN, "nspawn")).to.deep.equal(["storage", "jupyter"]);
    const chosen = chooseFeatures("environments", [...KNOWN, "environments"], "nspawn");
    expect(chosen).to.deep.equal(["storage", "environments"]);
  });

  it("reject an unknown name", () => {
    for (const choice of ["", "ceph", "none,storage"])
      expect(() => chooseFeatures(choice, KNOWN, "nspawn")).to.throw(/unknown feature[^]*storage, jupyter/);
  });

  it("are installed under QEMU only on request", () => {
    expect(chooseFeatures(undefined, KNOWN, "qemu")).to.deep.equal([]);
    expect(chooseFeatures("storage", KNOWN, "qemu")).to.deep.equal(["storage"]);
  });
});

describe("findDebs", () => {
  let directory: string;
  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "lab-debs-"));
  });
  afterEach(() => rm(directory, { recursive: true }));

  it("returns the newest build of each package, Kubernetes first", async () => {
    const files = [
      "cluster-os_0.1.0_amd64.deb",
      "cluster-os_0.2.0_amd64.deb",
      "cluster-os-kubernetes_0.1.0_amd64.deb",
      "cluster-os-slurm_0.1.0_amd64.deb",
      "cluster-os-storage_0.1.0_amd64.deb",
    ];
    for (const [index, name] of files.entries()) {
      await writeFile(join(directory, name), "");
      await utimes(join(directory, name), index, index);
    }
    const found = async (withSlurm: boolean, ...features: string[]) =>
      (await findDebs(directory, withSlurm, features)).map((path) => path.slice(directory.length + 1));
    expect(await found(false)).to.deep.equal([files[2], files[1]]);
    expect(await found(true)).to.deep.equal([files[2], files[1], files[3]]);
    expect(await found(true, "storage")).to.deep.equal([files[2], files[1], files[3], files[4]]);
  });

  it("returns k3s instead of kubeadm on request", async () => {
    const files = ["cluster-os-k3s", "cluster-os", "cluster-os-kubernetes"].map((name) =>
      join(directory, `${name}_0.1.0_amd64.deb`),
    );
    for (const file of files) await writeFile(file, "");
    expect(await findDebs(directory, false, [], "k3s")).to.deep.equal(files.slice(0, 2));
  });

  it("reports how to build a missing package", async () => {
    const error = await findDebs(directory, false).catch((caught: unknown) => caught);
    expect(String(error)).to.include("there is no cluster-os-kubernetes package").and.include("make node");
  });
});
