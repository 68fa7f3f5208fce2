/** `status` and `doctor` on a server tell which PC is dead, and why a node cannot join. */
import { expect } from "chai";
import { MINUTE_MS, scenario, SLOW_NODES, tearDownLab } from "../../support/scenario.ts";
import { readStatus } from "../../support/status.ts";
import { ServerCluster } from "./servers.ts";

const cluster = scenario(
  { nodes: 3, features: "all", capabilities: ["own-kernel"], minutes: 30, diskGib: 16, ...SLOW_NODES },
  ServerCluster,
);

const DESCRIPTION = "room 2, left";
const ETCD_MANIFEST = "/etc/kubernetes/manifests/etcd.yaml";
const OPERATION_RECORD = "/var/lib/cluster-os/kubernetes/act.json";
/** kubeadm's preflight requires this program. */
const LOSETUP = "/usr/sbin/losetup";

describe("status on a server", function () {
  this.timeout(25 * MINUTE_MS);
  before(() => cluster.form());
  afterEach(() => cluster.recover());
  after(tearDownLab);

  it("shows the description of a dead node", async () => {
    const [{ machine: server }, , victim] = cluster.three();
    await server.run(["cluster-os", "describe", victim.name, DESCRIPTION]);
    const saved = ["grep", "--quiet", DESCRIPTION, "/var/lib/cluster-os/state/nodes.json"];
    await cluster.eventually("the server has stored the description", () => server.run(saved));
    try {
      await victim.machine.kill();
      const check = async (): Promise<void> => {
        const { problems = [] } = await readStatus(server);
        const down = problems.find(({ kind, node }) => kind === "node-down" && node === victim.name);
        expect(down?.message, JSON.stringify(problems)).to.include(`[${DESCRIPTION}`);
      };
      await cluster.eventually("the dead node", check, 2 * MINUTE_MS);
      expect(await server.run(["cluster-os", "status"])).to.match(
        new RegExp(`^${victim.name} .* ${DESCRIPTION}$`, "m"),
      );
    } finally {
      await victim.machine.start();
    }
  });

  it("and doctor name a node that cannot join, with its error", async () => {
    const [{ machine: server }, second, third] = cluster.three();
    // The server that created the cluster cannot withdraw from etcd.
    const hasJoined = ["grep", "--quiet", "initial-cluster-state=existing", ETCD_MANIFEST];
    const { machine, name } = (await third.machine.exec(hasJoined)).exitCode === 0 ? third : second;
    await machine.run(["mount", "--bind", "/dev/null", LOSETUP]);
    try {
      // After an interrupted join, the node leaves etcd, resets Kubernetes and joins again.
      const record = JSON.parse(await machine.run(["cat", OPERATION_RECORD])) as object;
      const stdin = Buffer.from(JSON.stringify({ ...record, act: "join-server", isComplete: false }));
      await machine.run(["tee", `${OPERATION_RECORD}.test`], { stdin });
      await machine.run(["mv", `${OPERATION_RECORD}.test`, OPERATION_RECORD]);
      const check = async (): Promise<void> => {
        const { problems = [] } = await readStatus(server);
        const error = problems.find(({ kind, node }) => kind === "cannot-join" && node === name);
        expect(error?.message, JSON.stringify(problems)).to.include("losetup");
      };
      await cluster.eventually("the node's error", check, 5 * MINUTE_MS);
      const { exitCode, stdout } = await server.exec(["cluster-os", "doctor"]);
      expect(stdout).to.match(new RegExp(`${name}.*losetup`));
      expect(exitCode).to.equal(1);
    } finally {
      await machine.run(["umount", LOSETUP]);
    }
  });
});
