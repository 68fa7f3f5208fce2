import { createGenesis, verifyAudit, type AuditEvent, type JoinKeyDecision } from "@cluster-os/admission";
import { auditName, joinKeyObject, NAMESPACE, PENDING_LABEL, readJoinKeyObject } from "@cluster-os/api";
import { joinKeyId, type RingKeyStatus } from "@cluster-os/formation";
import { generateAgreementKey, generateIdentity, generateSigningKey, nodeName } from "@cluster-os/identity";
import { KubeClient, RESOURCES } from "@cluster-os/kube";
import { FakeApiServer } from "@cluster-os/kube/testing";
import { seededRng, silentLogger } from "@cluster-os/std";
import { expect } from "chai";
import type { AuditNote } from "../../src/server/audit/log.ts";
import { AdmissionService, type Trust } from "../../src/server/admission/admission-service.ts";
import { CLUSTER_NODES } from "../../src/server/kube.ts";

const NOW = 1_700_000_000_000;
const rng = seededRng(80);
const authority = generateSigningKey(rng);
const self = generateIdentity(rng).nodeId;
const newcomer = generateIdentity(rng).nodeId;
const sealingKey = generateAgreementKey(rng).publicKey;
const genesis = createGenesis({
  founders: [{ nodeId: self, index: 1, sealingKey, wireguardKey: sealingKey }],
  servers: [self],
  addressPlan: { mesh: "10.86.0.0/16", pods: "10.112.0.0/12", services: "10.87.0.0/16" },
  authority,
  ringKey: { id: 1, key: new Uint8Array(32).fill(7) },
  createdAt: NOW,
  rng,
});

describe("the admission service", () => {
  let fake: FakeApiServer;
  let kube: KubeClient;
  const configuredKeyId = "b".repeat(16);

  beforeEach(async () => {
    fake = await FakeApiServer.start([...Object.values(RESOURCES), CLUSTER_NODES]);
    kube = new KubeClient(fake.connection, { userAgent: "test" });
  });
  afterEach(async () => {
    kube[Symbol.dispose]();
    await fake[Symbol.asyncDispose]();
  });

  function open(revoked: readonly string[] = [], ringKey?: RingKeyStatus) {
    const admitted = new Map<string, number>();
    const keys: JoinKeyDecision[] = [];
    const heads: Uint8Array[] = [];
    const trust: Trust = {
      genesis: () => genesis,
      authoritySeed: () => authority.seed,
      dissolutions: () => [],
      admissions: () =>
        [...admitted].map(([nodeId, index]) => ({
          clusterId: genesis.clusterId,
          nodeId: nodeId as typeof self,
          index,
          admittedAt: NOW + 1,
        })),
      ringKey: () => ringKey,
      activeJoinKey: () => keys.at(-1),
      isMember: (nodeId) => nodeId === self || admitted.has(nodeId),
      admit: (nodeId, index) => Promise.resolve(void admitted.set(nodeId, index)),
      revoke: () => Promise.resolve(),
      setJoinKey: (decision) => Promise.resolve(void keys.push(decision)),
      publish: (_, bytes) => Promise.resolve(void heads.push(bytes)),
    };
    const service = new AdmissionService({
      kube,
      trust,
      view: {
        roster: () => [],
        isServer: (nodeId) => nodeId === self,
        revocations: () => [],
        isRevoked: (nodeId) => revoked.includes(nodeId),
        joinKeyIds: [configuredKeyId],
      },
      self,
      events: { emit: () => Promise.resolve() },
      etcdMembers: () => Promise.resolve([]),
      removeMember: () => Promise.resolve(),
      removeVoter: () => Promise.resolve(),
      rng: seededRng(81),
      logger: silentLogger,
    });
    return { service, admitted, keys, heads };
  }

  it("admits a node once an administrator has approved it, and logs the admission", async () => {
    const { service, admitted, heads } = open();
    service.pendingNodes.enqueue(newcomer);
    await service.pendingNodes.publish(NOW);
    const [waiting] = await service.pendingNodes.list();
    expect(waiting).to.deep.include({ name: nodeName(newcomer), nodeId: newcomer, isApproved: false });
    await service.round(NOW);
    expect(admitted.size).to.equal(0);
    await service.pendingNodes.approve(nodeName(newcomer), NOW);
    await service.round(NOW);
    expect([...admitted.keys()]).to.deep.equal([newcomer]);
    await service.round(NOW);
    expect(await service.pendingNodes.list()).to.deep.equal([]);
    const node = await kube.find(CLUSTER_NODES, { name: nodeName(newcomer) });
    expect(node?.metadata.labels?.[PENDING_LABEL]).to.equal(undefined);
    const { entries } = await service.audit();
    const result = verifyAudit(genesis, entries, heads.at(-1));
    expect(result.isWhole).to.equal(true);
    expect(result.entries.map(({ event }) => event.kind)).to.deep.equal(["genesis", "admission"]);
  });

  const replaced: AuditEvent = { kind: "roles", epoch: 2, servers: [self] };
  const cases: readonly (readonly [string, readonly AuditEvent[], boolean])[] = [
    ["was never a server", [replaced], false],
    [
      "was a server and was replaced",
      [{ kind: "roles", epoch: 1, servers: [self, newcomer] }, replaced],
      true,
    ],
    ["received the cluster signing key", [{ kind: "authority", nodeId: newcomer, epoch: 1 }, replaced], true],
  ];
  for (const [description, events, isExposed] of cases) {
    it(`a revoked worker that ${description} exposes ${isExposed ? "the" : "no"} root keys`, async () => {
      const { service } = open();
      await service.appendAudit(events.map((event) => ({ event, at: NOW, by: "a test" })));
      await service.revocations.revoke(newcomer, "a test", NOW);
      await service.round(NOW);
      expect(service.revocations.exposedBy).to.deep.equal(isExposed ? [nodeName(newcomer)] : []);
    });
  }

  it("accepts an approval in advance, by public key only", async () => {
    const { service, admitted } = open();
    const failure = await service.pendingNodes.approve("n-aaaaaaaaaa", NOW).catch((error: unknown) => error);
    expect(failure).to.be.instanceOf(Error).with.property("message").that.includes("no node named");
    await service.pendingNodes.approve(newcomer, NOW);
    await service.round(NOW);
    expect(admitted.has(newcomer)).to.equal(true);
  });

  it("does not approve a revoked node", async () => {
    const { service, admitted } = open([newcomer]);
    const failure = await service.pendingNodes.approve(newcomer, NOW).catch((error: unknown) => error);
    expect(failure).to.have.property("status", 409);
    expect(failure).to.have.property("message").that.includes("needs a new identity");
    await open().service.pendingNodes.approve(newcomer, NOW);
    await service.round(NOW);
    expect(admitted.size).to.equal(0);
    expect(await service.pendingNodes.list()).to.deep.equal([]);
  });

  it("keeps admitting nodes while the audit log has a gap, and appends nothing to the log", async () => {
    const { service, admitted } = open();
    await service.joinKey.rotate(NOW);
    await service.round(NOW);
    await kube.delete(RESOURCES.configMap, { name: auditName(1), namespace: NAMESPACE });
    const next = open();
    await next.service.pendingNodes.approve(newcomer, NOW);
    expect(await next.service.round(NOW)).to.equal(true);
    expect([...next.admitted.keys()]).to.deep.equal([newcomer]);
    expect(admitted.size).to.equal(0);
    const { entries } = await next.service.audit();
    expect(verifyAudit(genesis, entries)).to.include({ isWhole: false, brokenAt: 1 });
  });

  it("expires old join requests, and limits how many are stored in the API", async () => {
    const { service } = open();
    for (let number = 0; number < 200; number += 1) {
      service.pendingNodes.enqueue(generateIdentity(seededRng(900 + number)).nodeId);
      if (number % 50 === 49) await service.pendingNodes.publish(NOW);
    }
    expect(await service.pendingNodes.list()).to.have.length(64);
    await service.round(NOW + 3_600_001);
    expect(await service.pendingNodes.list()).to.have.length(0);
  }).timeout(20_000);

  it("rotates the join key: each key retires all earlier ones, and the leader applies the stored decision", async () => {
    const { service, keys } = open();
    const first = await service.joinKey.rotate(NOW);
    const second = await service.joinKey.rotate(NOW + 1);
    expect([first.sequence, second.sequence]).to.deep.equal([1, 2]);
    expect(first.retired).to.deep.equal([configuredKeyId]);
    expect(second.retired).to.have.members([configuredKeyId, joinKeyId(first.key)]);
    expect(keys.at(-1)).to.deep.equal(second);
    const next = open();
    await next.service.round(NOW);
    expect(next.keys).to.deep.equal([second]);
    expect(readJoinKeyObject(joinKeyObject(second))).to.deep.equal(second);
  });

  it("replaces a join key that only the members know, after a recovery from an older snapshot", async () => {
    const { service } = open();
    const first = await service.joinKey.rotate(NOW);
    await kube.delete(RESOURCES.secret, joinKeyObject(first).metadata);
    const second = await service.joinKey.rotate(NOW + 1);
    expect(second.sequence).to.equal(2);
    expect(second.retired).to.have.members([configuredKeyId, joinKeyId(first.key)]);
  });

  it("writes each event to the audit log once, whichever server leads", async () => {
    const one = open();
    const other = open();
    await one.service.joinKey.rotate(NOW);
    await one.service.round(NOW);
    await other.service.round(NOW);
    await one.service.round(NOW);
    const { entries } = await other.service.audit();
    expect(verifyAudit(genesis, entries).isWhole).to.equal(true);
    expect(entries).to.have.length(2);
    expect(await kube.find(RESOURCES.configMap, { name: auditName(2), namespace: NAMESPACE })).to.not.equal(
      undefined,
    );
  });

  it("logs other events once each, and a gossip encryption key only when it is active", async () => {
    const staged = { newest: 300, held: 300, sealing: 1, madeAt: NOW, stage: "staged" } as const;
    const first = open([], staged);
    await first.service.round(NOW);
    const step: AuditNote = {
      event: { kind: "step-down", nodeId: newcomer, epoch: 2, wish: "set-aside" },
      at: NOW,
      by: "a test",
    };
    // Concurrent calls, as when several nodes send requests.
    await Promise.all([
      first.service.appendAudit([step]),
      first.service.appendAudit([step]),
      open().service.appendAudit([step]),
    ]);
    const next = open([], { ...staged, stage: "active" });
    await next.service.round(NOW);
    await next.service.appendAudit([step]);
    const { entries } = await next.service.audit();
    const result = verifyAudit(genesis, entries, next.heads.at(-1));
    expect(result.isWhole).to.equal(true);
    expect(result.entries.map(({ event }) => event.kind)).to.deep.equal(["genesis", "step-down", "ring-key"]);
  });
});
