import { findCondition, KEYS_REPLACED_ANNOTATION, type ClusterNodeObject } from "@cluster-os/api";
import { expect } from "chai";
import { clusterOs, must, namesOf } from "../../support/cluster-os.ts";
import { machinesByRole, type MachinesByRole } from "../../support/machines.ts";
import { allReady, clusterNodes, nodeNameOf } from "../../support/nodes.ts";
import { expectNewMungeKey, expectNewGossipKey, isMember, isPeer } from "../../support/revocation.ts";
import { MINUTE_MS, scenario, tearDownLab, timed } from "../../support/scenario.ts";

const BOOTSTRAP = "cluster-os-bootstrap";

const cluster = scenario({ nodes: 4, minutes: 8, diskGib: 4, group: "lab" });

describe("a revoked node", function () {
  this.timeout(5 * MINUTE_MS);
  // Each test builds on the ones before it.
  this.bail(true);

  const { lab } = cluster;
  let machines: MachinesByRole;
  let revoked = "";
  let publicKey = "";

  before("four machines boot", async function () {
    this.timeout(15 * MINUTE_MS);
    await cluster.boot();
    machines = await machinesByRole(lab);
    revoked = await nodeNameOf(machines.worker.number);
    publicKey = (await machines.worker.run(["wg", "show", "cos0", "public-key"])).trim();
  });

  after(tearDownLab);

  it("a worker cannot revoke nodes, and refers to a server", async () => {
    const { exitCode, stderr } = await machines.worker.exec(["cluster-os", "revoke", revoked]);
    expect(exitCode).to.equal(1);
    expect(stderr).to.include("only a server can do this");
  });

  it("is removed from gossip and from every WireGuard device within seconds", async () => {
    await must(["revoke", revoked]);
    await timed(
      "removed everywhere",
      async () =>
        (await isMember(machines.servers, revoked)) === false && !(await isPeer(machines.servers, publicKey)),
      10_000,
    );
  });

  it("has no RBAC permissions, no Node and no ClusterNode any more", async () => {
    await timed("no Node", async () => !(await namesOf("nodes")).includes(revoked));
    await timed("no ClusterNode", async () => !(await namesOf("clusternodes")).includes(revoked));
    const bindings = await namesOf("rolebindings.rbac.authorization.k8s.io", "--all-namespaces");
    expect(bindings.filter((name) => name.includes(revoked))).to.deep.equal([]);
  });

  it("reports its revocation, and stops its kubelet", async () => {
    const statusText = async () => (await machines.worker.exec(["cluster-os", "status"])).stdout;
    await timed("its status shows the revocation", async () =>
      (await statusText()).includes("this node was revoked"),
    );
    await timed("its kubelet is off", async () => {
      return (await machines.worker.exec(["systemctl", "is-active", "kubelet"])).stdout.trim() !== "active";
    });
  });

  it("does not get the new gossip key that the others use", async () => {
    await expectNewGossipKey(revoked);
  });

  it("cannot sign SLURM's messages any more, because the others have a new key", async () => {
    await expectNewMungeKey(machines.servers, machines.worker);
  });

  it("stays out when everything restarts", async () => {
    for (const machine of [...machines.servers, machines.worker])
      await machine.run(["systemctl", "restart", BOOTSTRAP]);
    await timed("the others are one cluster again", async () => {
      const { exitCode, stdout } = await clusterOs(["members", "-o", "json"]);
      if (exitCode !== 0) return false;
      const members = JSON.parse(stdout) as readonly { readonly name: string; readonly status: string }[];
      return members.filter(({ status }) => status === "healthy").length === machines.servers.length;
    });
    expect(await isMember(machines.servers, revoked)).to.equal(false);
    expect(await isPeer(machines.servers, publicKey)).to.equal(false);
  });

  describe("with a new identity and the old join key", () => {
    let fresh = "";

    it("waits for an administrator's approval", async () => {
      const { worker } = machines;
      await worker.run(["systemctl", "stop", BOOTSTRAP]);
      await worker.run(["find", "/var/lib/cluster-os", "-mindepth", "1", "-maxdepth", "1", ...DELETE_ACTION]);
      await worker.run(["systemctl", "start", BOOTSTRAP]);
      await timed("it has another name", async () => (await nodeNameOf(worker.number)) !== revoked);
      fresh = await nodeNameOf(worker.number);
      await timed("it waits", async () => (await pending()).some(({ name }) => name === fresh));
      expect(await isMember(machines.servers, fresh)).to.equal(false);
    });

    it("is admitted once it is approved", async () => {
      await must(["approve", fresh]);
      await timed("a member", () => isMember(machines.servers, fresh));
      await timed("Ready", () => allReady(4));
    });

    it("a host without a join key is also admitted once its ClusterNode is approved", async () => {
      const file = await must(["shell", "m1", "--", "cat", "/etc/cluster-os/cluster-os.yaml"]);
      const { number } = await lab.add(file.replace(/^joinKey: .*$/m, ""));
      let name = "";
      await timed("it waits", async () => {
        name = await nodeNameOf(number).catch(() => "");
        return name.startsWith("n-") && (await pendingClusterNodes()).includes(name);
      });
      const patch = JSON.stringify({ spec: { admission: "Approved" } });
      await must(["kubectl", "patch", "clusternode", name, "--type=merge", `--patch=${patch}`]);
      await timed("Ready", () => allReady(5));
    });

    it("the audit log records all of this, and verifies", async () => {
      const entries = JSON.parse(await must(["audit", "-o", "json"])) as readonly { readonly kind: string }[];
      expect(entries[0]?.kind).to.equal("genesis");
      expect(entries.map(({ kind }) => kind)).to.include.members(["revocation", "admission"]);
      expect(await must(["audit", "verify"])).to.include("the audit log is intact");
    });
  });

  describe("that was a server", () => {
    let server = "";
    let others: readonly string[] = [];

    before("the last server is revoked", async () => {
      const names = await Promise.all(machines.servers.map(({ number }) => nodeNameOf(number)));
      server = names.at(-1) ?? "";
      others = names.slice(0, -1);
      await must(["revoke", server]);
    });

    it("is removed, and the others report that it had the root keys and link to the guide", async () => {
      await timed("no ClusterNode", async () => !(await namesOf("clusternodes")).includes(server));
      // A worker may replace the revoked server meanwhile, and then reports the same condition.
      let messages: ReadonlyMap<string, string> = new Map();
      await timed("root keys exposed", async () => {
        messages = await exposures();
        return others.every((name) => messages.has(name));
      });
      for (const message of messages.values())
        expect(message).to.include(server).and.include("docs/guides/revoking-nodes.md");
    });

    it("the warning stays until an administrator confirms that the keys were replaced", async () => {
      const replaced = `${KEYS_REPLACED_ANNOTATION}=${new Date().toISOString()}`;
      await must([
        "kubectl",
        "annotate",
        "configmap",
        `node-revoked-${server}`,
        "-n",
        "cluster-os",
        replaced,
      ]);
      await timed("no exposure", async () => (await exposures()).size === 0);
    });
  });
});

/** The `find` action that wipes a node's state, which gives it a new identity. Its container images may stay. */
const DELETE_ACTION = ["-exec", "rm", "-rf", "--one-file-system", "{}", "+"];

/** Returns the names of the ClusterNodes that wait for approval. */
async function pendingClusterNodes(): Promise<readonly string[]> {
  const isPending = ({ status }: ClusterNodeObject): boolean =>
    findCondition(status?.conditions, "Member")?.reason === "Pending";
  return (await clusterNodes()).filter(isPending).map(({ metadata }) => metadata.name);
}

/** Returns the RootKeysExposed message of each node that has the condition. */
async function exposures(): Promise<ReadonlyMap<string, string>> {
  const messages = (await clusterNodes()).flatMap(({ metadata, status }) => {
    const condition = findCondition(status?.conditions, "RootKeysExposed");
    return condition?.status === "True" ? [[metadata.name, condition.message] as const] : [];
  });
  return new Map(messages);
}

async function pending(): Promise<readonly { readonly name: string }[]> {
  const { exitCode, stdout } = await clusterOs(["pending", "-o", "json"]);
  return exitCode === 0 ? (JSON.parse(stdout) as { name: string }[]) : [];
}
