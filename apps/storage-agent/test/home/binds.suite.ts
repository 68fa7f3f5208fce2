import { existsSync, readdirSync, writeFileSync } from "node:fs";
import { RESYNC_MS } from "@cluster-os/reconcile/drivers";
import { expect } from "chai";
import { execa } from "execa";
import { openHome } from "../../src/home/index.ts";
import { ANN, newFilesystem, Node, read, sh, signal, useWorld, write } from "./nodes.ts";

for (const hasUnmanaged of [false, true]) {
  describe(`the shared /home on a node ${hasUnmanaged ? "with" : "without"} an unmanaged account`, () => {
    // Registered first, so that it runs before the mounts are removed.
    afterEach(() => {
      if (!hasUnmanaged) return;
      expect(read(node.at("home/admin/.ssh/authorized_keys"))).to.equal("key\n");
      writeFileSync(node.at("home/admin/new"), "");
      expect(existsSync(`${world.filesystem}/home/admin`)).to.equal(false);
    });
    const world = useWorld();
    let node: Node;
    beforeEach(async () => {
      node = new Node(world.base, "n1");
      node.addLocalHome({ a: "a" });
      if (hasUnmanaged) node.addUnmanagedAccount();
      await node.mountFilesystem(world.filesystem);
      expect(await node.reconcile()).to.eql({ state: "Shared" });
    });

    function expectReadOnly(...paths: string[]) {
      for (const path of paths)
        expect(() => writeFileSync(node.at(`${path}/file`), ""), path).to.throw("EROFS");
      expect(existsSync(node.at("home/ann/a"))).to.equal(false);
    }

    it("shows the home of a new user", async () => {
      await node.want({ homes: [{ name: "bob", uid: ANN + 1 }] });
      await node.reconcile();
      expect(readdirSync(node.at("home/bob"))).to.eql([".bashrc"]);
    });

    it("pauses for long when idle, and briefly while a new user's home may appear", async () => {
      await node.reconcile();
      expect(await node.home.reconcile(signal)).to.be.at.least(30_000);
      await node.want({ homes: [{ name: "bob", uid: ANN + 1 }] });
      expect(await node.home.reconcile(signal)).to.equal(hasUnmanaged ? 1_000 : RESYNC_MS);
    });

    it("is read-only after a boot, until the file system is mounted", async () => {
      node.reboot();
      expectReadOnly("home", "shared", "srv/cluster-os");
      expect(await node.reconcile()).to.eql({ state: "Unmounted" });
      await node.mountFilesystem(world.filesystem, "second");
      expect(await node.reconcile()).to.eql({ state: "Shared" });
      expect(read(node.at("home/ann/a"))).to.equal("a");
    });

    it("is read-only once it was released for an unmount", async () => {
      await node.home.beforeUnmount?.();
      expectReadOnly("home", "shared");
      expect(node.home.status()).to.eql({ state: "Unmounted" });
    });

    it("stays bound during an outage and a restart of the agent", async () => {
      const before = read("/proc/self/mountinfo");
      node.mount = { state: "Unavailable", id: "first" };
      node.home = openHome(node.context, node.paths);
      expect(await node.reconcile()).to.eql({ state: "Shared" });
      node.mount = { state: "Mounted", id: "first" };
      expect(await node.reconcile()).to.eql({ state: "Shared" });
      expect(read("/proc/self/mountinfo")).to.equal(before);
    });

    it("binds a new mount, also in the namespace of a sandboxed service", async () => {
      const script = `echo started; read line; cat ${node.at("home/ann/a")}`;
      const service = execa("unshare", ["--mount", "--propagation", "slave", "sh", "-c", script]);
      await new Promise((resolve) => service.stdout.once("data", resolve));
      const next = newFilesystem(world.base, "next");
      write(`${next}/home/ann/a`, "next");
      node.unmountFilesystem();
      await node.mountFilesystem(next, "second");
      const status = await node.reconcile();
      service.stdin.end("\n");
      expect(status).to.eql({ state: "Shared", remountedAt: new Date(node.now).toISOString() });
      expect(read(node.at("home/ann/a"))).to.equal("next");
      expect((await service).stdout).to.equal("started\nnext");
    });

    it("does not bring back the local home of a removed account", () => {
      write(node.paths.group, "cluster-os-users:x:999:\n");
      node.reboot();
      expectReadOnly("home");
    });

    if (hasUnmanaged) {
      it("does not hide the local home of an account that becomes managed", async () => {
        write(node.paths.group, "cluster-os-users:x:999:ann,admin\n");
        node.reboot();
        await node.mountFilesystem(world.filesystem);
        expect((await node.reconcile())?.message).to.include("hides the shared one of: admin");
      });
    }

    it("returns to the local homes when storage is disabled", async () => {
      write(node.at("home/ann/a"), "shared");
      node.isDisabled = true;
      expect(await node.reconcile()).to.eql({ state: "Local" });
      expect([node.at("home/ann/a"), `${world.filesystem}/home/ann/a`].map(read)).to.eql(["a", "shared"]);
      expect(sh("findmnt", "--list")).not.to.include(node.paths.originals);
    });
  });
}
