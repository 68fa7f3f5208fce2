/** run.sh runs this. */
import { findCondition } from "@cluster-os/api";
import { runProgram } from "@cluster-os/host";
import { expect } from "chai";
import { Cluster } from "./cluster.ts";

/** What dpkg does with a new revision of the same release. */
const REPLACE = `for type in mon mgr osd mds; do cp -p /usr/bin/ceph-$type /usr/bin/new; mv /usr/bin/new /usr/bin/ceph-$type; done
  cd /var/lib/dpkg; cp status status-new; mv status-new status`;

for (const names of [["a"], ["b", "c", "d"]])
  describe(`replaced binaries on ${names.length} of the nodes`, function () {
    this.timeout(1_500_000);
    let cluster: Cluster;
    after(() => cluster.destroy());

    it("restart in order, with the active metadata server last, while a file stays open", async () => {
      cluster = new Cluster();
      const nodes = names.map((name) => cluster.add(name));
      const first = nodes[0] ?? expect.fail("no node");
      const reason = (): unknown => findCondition(cluster.status?.conditions, "DaemonsCurrent")?.reason;
      await cluster.settle(names.length, names.length);
      await cluster.until("all reports", () => reason() === "Current");
      const restarts: string[] = [];
      for (const node of nodes) node.onRestart = (unit) => void restarts.push(`${unit} ${node.name}`);
      const dump = await first.admin("ceph", "fs", "dump");
      const active = /\[mds\.node-(\w)\{0:/.exec(dump)?.[1] ?? expect.fail(dump);
      const writer = first.shell(
        "n=0; until [ -e stop ]; do n=$((n + 1)); echo $n >&3; sleep 1; done 3>lines; echo $n",
      );

      await runProgram("sh", ["-ec", REPLACE]);
      await cluster.until("the first restart", () => restarts.length > 0);
      await cluster.until("the metadata servers' restart", () => restarts.length > 3 * names.length);
      await cluster.until("the end", () => reason() === "Current");

      const on = (type: string, some: string[]): string[] =>
        some.map((name) => `cluster-os-ceph-${type}.service ${name}`);
      expect(restarts).to.deep.equal([
        ...["mon", "mgr", "osd"].flatMap((type) => on(type, names)),
        ...on("mds", [...names.filter((name) => name !== active), active]),
      ]);
      await first.shell("touch stop");
      expect(Number(await writer)).to.equal(Number(await first.shell("wc -l <lines")));
    });
  });
