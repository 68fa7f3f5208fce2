import { findCondition, KEYS_REPLACED_ANNOTATION, type ClusterNodeObject } from "@cluster-os/api";
import { Lab } from "@cluster-os/lab";
import { expect } from "chai";
import { clusterOs, LAB, must, namesOf } from "../../support/cluster-os.ts";
import { findParts, type Parts } from "../../support/machines.ts";
import { allReady, clusterNodes, nodeNameOf } from "../../support/nodes.ts";
import { expectNewMungeKey, expectNewRingKey, isMember, isPeer } from "../../support/revocation.ts";
import { bootAnew, endLab, MINUTE_MS, timed } from "../../support/scenario.ts";

const BOOTSTRAP = "cluster-os-bootstrap";

describe("a machine that is revoked", function () {
  this.timeout(5 * MINUTE_MS);
  // What comes later needs what came before.
  this.bail(true);

  const lab = new Lab({ name: LAB });
  let parts: Parts;
  let revoked = "";
  let publicKey = "";

  before("four machines boot", async function () {
    this.timeout(15 * MINUTE_MS);
    await bootAnew(4);
    parts = await findParts(lab);
    revoked = await nodeNameOf(parts.worker.number);
    publicKey = (await parts.worker.run(["wg", "show", "cos0", "public-key"])).trim();
  });

  after(endLab);

  it("refuses to revoke anybody itself, and names who does", async () => {
    const { exitCode, stderr } = await parts.worker.exec(["cluster-os", "revoke", revoked]);
    expect(exitCode).to.equal(1);
    expect(stderr).to.include("only a server can do this");
  });

  it("is out of gossip and of every WireGuard device within seconds", async () => {
    await must(["revoke", revoked]);
    await timed(
      "out everywhere",
      async () =>
        (await isMember(parts.servers, revoked)) === false && !(await isPeer(parts.servers, publicKey)),
      10_000,
    );
  });

  it("has no rights in Kubernetes, no Node and no ClusterNode any more", async () => {
    await timed("no Node", async () => !(await namesOf("nodes")).includes(revoked));
    await timed("no ClusterNode", async () => !(await namesOf("clusternodes")).includes(revoked));
    const bindings = await namesOf("rolebindings.rbac.authorization.k8s.io", "--all-namespaces");
    expect(bindings.filter((name) => name.includes(revoked))).to.deep.equal([]);
  });

  it("knows it, and its work has ended", async () => {
    const says = async () => (await parts.worker.exec(["cluster-os", "status"])).stdout;
    await timed("it knows", async () => (await says()).includes("this node was revoked"));
    await timed("its kubelet is off", async () => {
      return (await parts.worker.exec(["systemctl", "is-active", "kubelet"])).stdout.trim() !== "active";
    });
  });

  it("never holds a later ring key: the others have one", async () => {
    await expectNewRingKey(revoked);
  });

  it("cannot sign SLURM's messages any more: the others have another key", async () => {
    await expectNewMungeKey(parts.servers, parts.worker);
  });

  it("stays out when everything restarts", async () => {
    for (const machine of [...parts.servers, parts.worker])
      await machine.run(["systemctl", "restart", BOOTSTRAP]);
    await timed("the others are one cluster again", async () => {
      const { exitCode, stdout } = await clusterOs(["members", "-o", "json"]);
      if (exitCode !== 0) return false;
      const members = JSON.parse(stdout) as readonly { readonly name: string; readonly status: string }[];
      return members.filter(({ status }) => status === "healthy").length === parts.servers.length;
    });
    expect(await isMember(parts.servers, revoked)).to.equal(false);
    expect(await isPeer(parts.servers, publicKey)).to.equal(false);
  });

  describe("with a fresh identity and the old stick", () => {
    let fresh = "";

    it("waits, and is let in by nobody but a person", async () => {
      const { worker } = parts;
      await worker.run(["systemctl", "stop", BOOTSTRAP]);
      await worker.run([
        "find",
        "/var/lib/cluster-os",
        "-mindepth",
        "1",
        "-maxdepth",
        "1",
        ...WITHOUT_RUNTIME,
      ]);
      await worker.run(["systemctl", "start", BOOTSTRAP]);
      await timed("it has another name", async () => (await nodeNameOf(worker.number)) !== revoked);
      fresh = await nodeNameOf(worker.number);
      await timed("it waits", async () => (await pending()).some(({ name }) => name === fresh));
      expect(await isMember(parts.servers, fresh)).to.equal(false);
    });

    it("is let in when somebody approves it", async () => {
      await must(["approve", fresh]);
      await timed("a member", () => isMember(parts.servers, fresh));
      await timed("Ready", () => allReady(4));
    });

    it("so is a machine that knows no join key, when somebody approves its ClusterNode", async () => {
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

    it("all of it is in the audit log, which is whole", async () => {
      const entries = JSON.parse(await must(["audit", "-o", "json"])) as readonly { readonly kind: string }[];
      expect(entries[0]?.kind).to.equal("genesis");
      expect(entries.map(({ kind }) => kind)).to.include.members(["revocation", "admission"]);
      expect(await must(["audit", "verify"])).to.include("the audit log is intact");
    });
  });

  describe("that was a server", () => {
    let server = "";
    let others: readonly string[] = [];

    before("the last of them is revoked", async () => {
      const names = await Promise.all(parts.servers.map(({ number }) => nodeNameOf(number)));
      server = names.at(-1) ?? "";
      others = names.slice(0, -1);
      await must(["revoke", server]);
    });

    it("is out, and the others say that it had the root keys, and where to read what to do", async () => {
      await timed("no ClusterNode", async () => !(await namesOf("clusternodes")).includes(server));
      // A worker may become a server in the lost one's place meanwhile, and then says the same.
      let said: ReadonlyMap<string, string> = new Map();
      await timed("root keys exposed", async () => {
        said = await exposures();
        return others.every((name) => said.has(name));
      });
      for (const message of said.values())
        expect(message).to.include(server).and.include("docs/guides/revoking-nodes.md");
    });

    it("is a worry until a person says that the keys are others", async () => {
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

/** What a person removes to make it another node; its container images may stay. */
const WITHOUT_RUNTIME = ["-exec", "rm", "-rf", "--one-file-system", "{}", "+"];

/** Names of machines that wait, as kubectl shows them. */
async function pendingClusterNodes(): Promise<readonly string[]> {
  const isPending = ({ status }: ClusterNodeObject): boolean =>
    findCondition(status?.conditions, "Member")?.reason === "Pending";
  return (await clusterNodes()).filter(isPending).map(({ metadata }) => metadata.name);
}

/** What each server that says so says of the root keys. */
async function exposures(): Promise<ReadonlyMap<string, string>> {
  const said = (await clusterNodes()).flatMap(({ metadata, status }) => {
    const condition = findCondition(status?.conditions, "RootKeysExposed");
    return condition?.status === "True" ? [[metadata.name, condition.message] as const] : [];
  });
  return new Map(said);
}

async function pending(): Promise<readonly { readonly name: string }[]> {
  const { exitCode, stdout } = await clusterOs(["pending", "-o", "json"]);
  return exitCode === 0 ? (JSON.parse(stdout) as { name: string }[]) : [];
}
