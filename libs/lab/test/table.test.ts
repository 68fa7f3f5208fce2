import { mkdtempDisposable, readFile, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { loadModules } from "../src/drivers/host.ts";
import { chooseDriver, DRIVERS, treeBuilds } from "../src/table/index.ts";

describe("the table of drivers", () => {
  it("gives the fastest driver that has the capabilities", () => {
    expect(chooseDriver([], {})).to.equal("nspawn");
    expect(chooseDriver(["own-kernel"], {})).to.equal("uml");
    expect(chooseDriver(["own-kernel"], { CLUSTER_OS_VM_ACCEL: "kvm" })).to.equal("qemu");
    expect(chooseDriver(["shipped-kernel"], {})).to.equal("qemu");
  });

  it("gives a requested driver only if it has them", () => {
    expect(chooseDriver([], {}, "uml")).to.equal("uml");
    expect(() => chooseDriver(["own-kernel"], {}, "nspawn")).to.throw(
      /nspawn does not support own-kernel[^]*uml or qemu/,
    );
    expect(() => chooseDriver(["own-kernel", "host-files"], {})).to.throw("no driver");
  });

  it("builds no kernel for containers", () => {
    expect(treeBuilds("nspawn", {})).to.deep.equal([["tools/root-tree/build.sh"]]);
  });

  it("gives guests with features SLURM and more memory", () => {
    for (const driver of [DRIVERS.uml, DRIVERS.qemu]) {
      expect(driver.hasSlurm({}, ["storage"])).to.equal(true);
      expect(driver.memoryMib({}, ["storage"])).to.be.greaterThan(driver.memoryMib({}, []));
      expect(driver.memoryMib({ CLUSTER_OS_VM_MEMORY: "3000" }, ["storage"])).to.equal(3000);
    }
  });

  it("loads br_netfilter for containers, and reports a module that does not load", async () => {
    await using host = await mkdtempDisposable(join(tmpdir(), "lab-modules-"));
    const at = (name: string) => join(host.path, name);
    const paths = {
      overlay: at("overlay"),
      tun: at("tun"),
      fuse: at("fuse"),
      br_netfilter: at("br_netfilter"),
    };
    await writeFile(paths.tun, "built in");
    await writeFile(at("modprobe"), `#!/bin/sh\n[ $1 != fuse ] && printf loaded >${host.path}/$1\n`, {
      mode: 0o755,
    });
    const path = process.env["PATH"];
    process.env["PATH"] = host.path;
    const missing = await loadModules(DRIVERS.nspawn.needs.modules, paths).finally(
      () => (process.env["PATH"] = path),
    );
    expect(missing).to.deep.equal(["fuse"]);
    expect(await readFile(paths.br_netfilter, "utf8")).to.equal("loaded");
    expect(await readFile(paths.tun, "utf8")).to.equal("built in");
  });
});
