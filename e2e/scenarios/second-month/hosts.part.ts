import { mkdir, mkdtempDisposable, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { findCondition, type ClusterNodeObject, type HostEntry } from "@cluster-os/api";
import type { LabNode } from "@cluster-os/lab-cluster";
import { expect } from "chai";
import { execa } from "execa";
import { buildRepository, serveRepository } from "../../support/apt-mirror.ts";
import { patch } from "../../support/cluster-os.ts";
import { repackInstalled, versionFileOf } from "../../support/repack.ts";
import { MINUTE_MS } from "../../support/scenario.ts";
import type { SecondMonth } from "./cluster.ts";

const PACKAGE = "site-hello";
/** An installed package whose update needs no reboot. */
const UPDATED = "less";
const SECRET = "sesame-4711";
const SITE = {
  name: "site",
  files: [
    { path: "/etc/site/greeting", content: "good morning\n" },
    { path: "/etc/site/licence", content: SECRET, mode: "0600" },
  ],
  script: `echo ${SECRET}\necho ran >>/etc/site/runs\n`,
};
const USE = `${PACKAGE}; cat /etc/site/greeting /etc/site/runs; test -r /etc/site/licence || echo private`;
const USED = "hello\ngood morning\nran\nprivate";

async function buildPackage(directory: string): Promise<string> {
  const stage = join(directory, PACKAGE);
  for (const name of ["DEBIAN", "usr/bin"]) await mkdir(join(stage, name), { recursive: true });
  const control = `Package: ${PACKAGE}\nVersion: 1\nArchitecture: all\nMaintainer: Test\nDescription: greets\n`;
  await writeFile(join(stage, "DEBIAN/control"), control);
  await writeFile(join(stage, "usr/bin", PACKAGE), "#!/bin/sh\necho hello\n");
  await execa`chmod --recursive 755 ${stage}`;
  await execa`dpkg-deb --root-owner-group --build ${stage} ${stage}.deb`;
  return `${stage}.deb`;
}

async function declared(cluster: SecondMonth): Promise<HostEntry[]> {
  type Configuration = { spec: { hosts?: HostEntry[] } };
  return (
    (await cluster.kubectlJson<Configuration>("get", "clusterconfiguration", "cluster")).spec.hosts ?? []
  );
}

const declare = (hosts: readonly HostEntry[]): Promise<void> =>
  patch("clusterconfiguration", "cluster", { spec: { hosts } });

/** Waits until the rollout has this state, and the ClusterNodes have these reasons, in any order. */
function awaitRollout(
  cluster: SecondMonth,
  state: string,
  reasons = cluster.nodes.map(() => "Applied"),
): Promise<void> {
  const check = async (): Promise<void> => {
    const list = await cluster.first.machine.run(["cluster-os", "package", "list", "--output=json"]);
    expect(JSON.parse(list), list).to.include({ state });
    const { items } = await cluster.kubectlJson<{ items: ClusterNodeObject[] }>("get", "clusternodes");
    const found = items.map(({ status }) => findCondition(status?.conditions, "HostConfigured")?.reason);
    expect(found, list).to.have.members(reasons);
  };
  return cluster.eventually(`spec.hosts is ${state}`, check, 4 * MINUTE_MS);
}

/** Leaves its entries, the mirror and a finished Debian update in place, for {@link expectCaughtUp}. */
export function hostsTests(cluster: SecondMonth): void {
  describe("spec.hosts", function () {
    this.timeout(10 * MINUTE_MS * cluster.slowness);
    const onServer = (...args: string[]) => cluster.first.machine.exec(["cluster-os", ...args]);

    before(async () => {
      await using scratch = await mkdtempDisposable(join(tmpdir(), "hosts-mirror-"));
      const updates = await repackInstalled(cluster.first.machine, [UPDATED], scratch.path);
      const debs = [await buildPackage(scratch.path), ...updates.map(({ deb }) => deb)];
      const repository = await buildRepository(scratch.path, debs);
      const mirror = await serveRepository(cluster.lab.router(), repository);
      await patch("clusterconfiguration", "cluster", { spec: { debianUpdates: { mirror } } });
      const key = { path: "/etc/apt/trusted.gpg.d/site.asc", content: repository.publicKey };
      await declare([{ name: "mirror", files: [key] }, SITE]);
      await awaitRollout(cluster, "done");
    });

    it("reports a misspelled package, and changes nothing", async () => {
      const before = await declared(cluster);
      const { exitCode, stderr } = await onServer("package", "add", PACKAGE, "site-helo");
      expect(exitCode, stderr).to.equal(1);
      expect(stderr).to.contain("no package site-helo");
      expect(await declared(cluster)).to.deep.equal(before);
    });

    it("installs a package beside running jobs, and a user's job finds it, the files and the script's result", async () => {
      const jobs: string[] = [];
      for (const node of cluster.nodes) jobs.push(await cluster.submit(node, "sleep 3600"));
      try {
        for (const job of jobs) await cluster.awaitState(job, "RUNNING");
        const { exitCode, stdout, stderr } = await onServer("package", "add", PACKAGE);
        expect(exitCode, stdout + stderr).to.equal(0);
        for (const job of jobs) expect(await cluster.jobField(job, "State")).to.equal("RUNNING");
      } finally {
        await cluster.asUser(cluster.first, "scancel", ...jobs);
      }
      for (const node of cluster.nodes) expect(await cluster.inJob(node, USE)).to.equal(USED);
    });

    it("stops a failing script after one node, and restores that node's file when the entry goes", async () => {
      const before = await declared(cluster);
      const issues = () =>
        Promise.all(cluster.machines.map((machine) => machine.run(["cat", "/etc/issue.net"])));
      const originals = await issues();
      const files = [{ path: "/etc/issue.net", content: "changed" }];
      await declare([...before, { name: "broken", files, script: `echo ${SECRET}; exit 3` }]);
      try {
        await awaitRollout(cluster, "stopped", ["Failed", ...cluster.nodes.slice(1).map(() => "Pending")]);
        await cluster.eventually("the problem in the status", async () =>
          expect((await onServer("status")).stdout).to.contain("entry broken exited with code 3"),
        );
        expect((await issues()).filter((text) => text.trim() === "changed")).to.have.length(1);
        expect(await cluster.first.machine.run(["sinfo", "--noheader", "--format=%T"])).not.to.contain(
          "drain",
        );
      } finally {
        await declare(before);
      }
      await awaitRollout(cluster, "done");
      expect(await issues()).to.deep.equal(originals);
    });

    it("keeps the files and the scripts' output out of the logs", async () => {
      for (const machine of cluster.machines) {
        expect(await machine.run(["cat", "/var/lib/cluster-os/hosts/script-site.log"])).to.contain(SECRET);
        const journal = await machine.run(["journalctl", "--no-pager", "--unit=cluster-os-*"]);
        expect(journal.includes(SECRET), machine.name).to.equal(false);
      }
    });

    it("installs Debian's updates, which later nodes get too", async () => {
      const { exitCode, stdout, stderr } = await onServer("upgrade", "--debian", "--yes");
      expect(exitCode, stdout + stderr).to.equal(0);
      for (const machine of cluster.machines) await machine.run(["test", "-e", versionFileOf(UPDATED)]);
    });
  });
}

/** For a node that was added after {@link hostsTests}. Its first job must find everything, and Debian's update follows. */
export async function expectCaughtUp(cluster: SecondMonth, node: LabNode): Promise<void> {
  expect(await cluster.inJob(node, USE)).to.equal(USED);
  await awaitRollout(cluster, "done");
  const check = async (): Promise<void> => {
    await node.machine.run(["test", "-e", versionFileOf(UPDATED)]);
    const status = await cluster.first.machine.run(["cluster-os", "upgrade", "status"]);
    expect(status).to.contain("Debian update (done, 3 of 3 nodes)");
  };
  await cluster.eventually("Debian's update on the late node", check, 8 * MINUTE_MS);
}
