import type { AuditEvent } from "@cluster-os/admission";
import { expect } from "chai";
import { generateIdentity, nodeName, type NodeId } from "@cluster-os/identity";
import type { EtcdMemberStatus } from "@cluster-os/kubernetes";
import { seededRng } from "@cluster-os/std";
import { requestJoinCredentials, credentialsHandler } from "../../src/kubernetes/credentials.ts";
import { requestStepDown, stepDownHandler } from "../../src/kubernetes/step-down.ts";
import type { PeerApiClient } from "../../src/peer-api/client.ts";

const [a, b, c, d] = [1, 2, 3, 4].map((seed) => generateIdentity(seededRng(seed)).nodeId) as [
  NodeId,
  NodeId,
  NodeId,
  NodeId,
];
const { signal } = new AbortController();
const COMMON = { token: "abcdef.0123456789abcdef", caCertificate: "-----BEGIN CERTIFICATE-----\n" };
const SEED = new Uint8Array(32).fill(7);

/** A ready server, and another node that sends it requests. */
class Fixture {
  servers = [a, b, d];
  rolesEpoch = 1;
  unresponsive = [nodeName(c)];
  isSlotFree = true;
  readonly calls: string[] = [];
  readonly recorded: AuditEvent[] = [];

  readonly #options = {
    distribution: {
      removeMember: (name: string) => this.#recordCall(`remove ${this.#letter(name)}`),
      removeVoter: (name: string) => this.#recordCall(`no vote for ${this.#letter(name)}`),
      credentials: (role: "server" | "worker") =>
        Promise.resolve(
          role === "worker"
            ? { distribution: "kubeadm" as const, role, ...COMMON }
            : {
                ...{ distribution: "kubeadm" as const, role, ...COMMON },
                ...{ certificateKey: "0".repeat(64), secretsKey: Buffer.alloc(32).toString("base64") },
              },
        ),
    },
    slot: () => ({ tryTake: () => Promise.resolve(this.isSlotFree) }),
    members: () => Promise.resolve([a, b, c].map((nodeId) => this.#member(nodeName(nodeId)))),
    epoch: () => 0,
    rolesEpoch: () => 1,
    servers: () => this.servers,
    authoritySeed: () => SEED,
    record: (event: AuditEvent) => Promise.resolve(void this.recorded.push(event)),
  };

  request(role: "server" | "worker", operation: "join" | "promote") {
    const handle = credentialsHandler(this.#options);
    const peers = { request: ({ body }) => handle(d, body, signal) } as Pick<
      PeerApiClient,
      "request"
    > as PeerApiClient;
    const request = { role, act: operation, epoch: 0, rolesEpoch: this.rolesEpoch };
    return requestJoinCredentials({ peers, from: a, address: "10.86.0.1", request, signal });
  }

  stepDown(from: NodeId, mode: "demote" | "set-aside" = "demote") {
    const handle = stepDownHandler(this.#options);
    const peers = { request: ({ body }) => handle(from, body, signal) } as Pick<PeerApiClient, "request">;
    return requestStepDown({
      peers,
      from: a,
      address: "10.86.0.1",
      rolesEpoch: this.rolesEpoch,
      mode,
      signal,
    });
  }

  #member(name: string): EtcdMemberStatus {
    return { id: name, name, address: "", isLearner: false, healthy: !this.unresponsive.includes(name) };
  }

  #letter(name: string): string {
    return "abcd"[[a, b, c, d].findIndex((nodeId) => nodeName(nodeId) === name)] ?? "?";
  }

  #recordCall(what: string): Promise<void> {
    this.calls.push(what);
    return Promise.resolve();
  }
}

describe("server credentials", () => {
  it("include the cluster signing key and follow the removal of the failed member; the requester's Node stays", async () => {
    const fixture = new Fixture();
    const granted = await fixture.request("server", "promote");
    expect(granted?.credentials.role).to.equal("server");
    expect(granted?.authoritySeed).to.deep.equal(SEED);
    expect(fixture.calls).to.deep.equal(["remove c", "no vote for d"]);
    expect(fixture.recorded).to.deep.equal([
      { kind: "removal", name: nodeName(c), epoch: 1 },
      { kind: "authority", nodeId: d, epoch: 1 },
    ]);
  });

  it("are granted to a rejoining node after its previous membership is removed", async () => {
    const fixture = new Fixture();
    await fixture.request("server", "join");
    expect(fixture.calls).to.deep.equal(["remove c", "remove d"]);
  });

  it("are not given to a worker, which gets no signing key and has only its previous membership removed", async () => {
    const fixture = new Fixture();
    const granted = await fixture.request("worker", "join");
    expect(granted).to.have.all.keys("credentials");
    expect(granted?.credentials.role).to.equal("worker");
    expect(fixture.calls).to.deep.equal(["remove d"]);
    expect(fixture.recorded).to.deep.equal([]);
  });

  const reasons: readonly (readonly [
    string,
    { isSlotFree?: boolean; rolesEpoch?: number; unresponsive?: string[] },
  ])[] = [
    ["while another node changes its role", { isSlotFree: false }],
    ["for a roles epoch that the server does not know", { rolesEpoch: 2 }],
    ["while a remaining server is unresponsive", { unresponsive: [nodeName(b)] }],
  ];
  for (const [what, change] of reasons) {
    it(`are deferred ${what}, and no member is removed`, async () => {
      const fixture = Object.assign(new Fixture(), change);
      expect(await fixture.request("server", "promote")).to.equal(undefined);
      expect(fixture.calls).to.deep.equal([]);
      expect(fixture.recorded).to.deep.equal([]);
    });
  }

  it("are denied to a node that is not elected", async () => {
    const fixture = Object.assign(new Fixture(), { servers: [a, b] });
    const error = await fixture.request("server", "promote").catch((caught: unknown) => caught);
    expect(error).to.include({ name: "PeerApiError", status: 403 });
  });
});

describe("permission to step down", () => {
  it("lets a healthy member hand over normally", async () => {
    const fixture = Object.assign(new Fixture(), { servers: [a, b], unresponsive: [] });
    expect(await fixture.stepDown(c)).to.deep.equal({ isMember: true });
    expect(fixture.calls).to.deep.equal([]);
  });

  it("makes a member that etcd cannot reach archive its state", async () => {
    const fixture = Object.assign(new Fixture(), { servers: [a, b] });
    expect(await fixture.stepDown(c)).to.deep.equal({ isMember: false });
    expect(fixture.calls).to.deep.equal(["no vote for c"]);
  });

  it("needs the slot only if the node is an etcd member", async () => {
    const fixture = Object.assign(new Fixture(), { servers: [a, b], isSlotFree: false });
    expect(await fixture.stepDown(c)).to.equal(undefined);
    expect(await fixture.stepDown(d, "set-aside")).to.deep.equal({ isMember: false });
    expect(fixture.calls).to.deep.equal([]);
  });

  it("is recorded in the audit log, unlike a denied request", async () => {
    const fixture = Object.assign(new Fixture(), { servers: [a, b] });
    await fixture.stepDown(c);
    await fixture.stepDown(c, "set-aside");
    await fixture.stepDown(a).catch(() => {});
    expect(fixture.recorded).to.deep.equal([
      { kind: "step-down", nodeId: c, epoch: 1, wish: "demote" },
      { kind: "step-down", nodeId: c, epoch: 1, wish: "set-aside" },
    ]);
  });

  it("is denied to a server that is still elected", async () => {
    const error = await new Fixture().stepDown(a).catch((caught: unknown) => caught);
    expect(error).to.include({ name: "PeerApiError", status: 409 });
  });
});
