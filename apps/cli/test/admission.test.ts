import { auditHash, createGenesis, signAuditEntry } from "@cluster-os/admission";
import { generateAgreementKey, generateIdentity, generateSigningKey } from "@cluster-os/identity";
import { seededRng, toBase64 } from "@cluster-os/std";
import { expect } from "chai";
import { FakeLab, FakeMachine, nodeStatus, type, WAITING } from "./support.ts";

const rng = seededRng(5);
const authority = generateSigningKey(rng);
const initialMember = generateIdentity(rng).nodeId;
const sealingKey = generateAgreementKey(rng).publicKey;
const genesis = createGenesis({
  founders: [{ nodeId: initialMember, index: 1, sealingKey, wireguardKey: sealingKey }],
  servers: [initialMember],
  addressPlan: { mesh: "10.86.0.0/16", pods: "10.112.0.0/12", services: "10.87.0.0/16" },
  authority,
  ringKey: { id: 1, key: new Uint8Array(32) },
  createdAt: 0,
  rng,
});
const { clusterId } = genesis;
const entry = signAuditEntry(
  {
    clusterId,
    sequence: 1,
    previous: auditHash(genesis.bytes),
    at: 0,
    by: "the founders",
    event: { kind: "genesis", founders: [initialMember], servers: [initialMember] },
  },
  authority,
);

function server(): FakeMachine {
  const status = { ...nodeStatus(1), role: "server" as const, clusterId };
  const machine = new FakeMachine(1, { ...status, kubernetes: { state: "ready", epoch: 0 } });
  machine.log = { genesis: toBase64(genesis.bytes), entries: [toBase64(entry)] };
  return machine;
}
const onLab = (line: string, machine: FakeMachine) => type(line, { lab: new FakeLab(machine) });

describe("cluster-os pending and approve", () => {
  it("list the waiting nodes and approve one", async () => {
    const machine = server();
    expect((await onLab("pending", machine)).stdout).to.equal("no nodes are waiting for approval\n");
    machine.waiting = [WAITING];
    expect((await onLab("pending", machine)).stdout).to.match(/n-dddddddddd +pending +2026.* +ed25519:dddd/);
    expect(JSON.parse((await onLab("pending -o json", machine)).stdout)).to.deep.equal([WAITING]);
    const { stdout } = await onLab("approve n-dddddddddd", machine);
    expect(machine.ran).to.deep.equal(["approve n-dddddddddd"]);
    expect(stdout).to.include(WAITING.nodeId);
  });

  it("approve several nodes once each, and continue after one is rejected", async () => {
    const machine = server();
    const api = await machine.api();
    const approve = (node: string) =>
      node === "n-b" ? Promise.reject(new Error("no node named n-b is waiting")) : api.approve(node);
    machine.api = () => Promise.resolve({ ...api, approve });
    const { stdout, stderr, exitCode } = await onLab("approve n-a n-b n-c n-a", machine);
    expect(machine.ran).to.deep.equal(["approve n-a", "approve n-c"]);
    expect(stdout.match(/is approved/g)).to.have.length(2);
    expect([stderr, exitCode]).to.deep.equal([
      "cluster-os: cannot approve n-b: no node named n-b is waiting\n",
      1,
    ]);
    expect((await onLab("approve", machine)).exitCode).to.equal(2);
  });
});

describe("cluster-os join-key", () => {
  it("shows and rotates the cluster's keys", async () => {
    for (const word of ["show", "rotate"]) {
      const { stdout } = await onLab(`join-key ${word}`, server());
      expect(stdout)
        .to.match(/aaaa +active +cluster +bmV3\n/)
        .and.match(/bbbb +retired +config file +b2xk\n/);
    }
    expect((await onLab("join-key burn", server())).stderr).to.include("expected show, rotate");
  });
});

describe("cluster-os audit", () => {
  it("shows the log and reports that it is intact", async () => {
    expect((await onLab("audit", server())).stdout).to.match(
      /1 +1970-01-01.* +created by n-.* +the founders/,
    );
    const { stdout, exitCode } = await onLab("audit verify", server());
    expect([stdout, exitCode]).to.deep.equal([
      "the audit log is intact: 1 entry, back to the genesis record\n",
      0,
    ]);
  });

  it("names the first broken entry and exits with 1", async () => {
    const machine = server();
    machine.log = { ...machine.log, entries: [toBase64(entry), null, toBase64(entry)] };
    const { stderr, exitCode } = await onLab("audit verify", machine);
    expect(stderr).to.include("entry 2 is broken: it is missing");
    expect(exitCode).to.equal(1);
  });

  it("rejects another cluster's log", async () => {
    const machine = server();
    machine.response = {
      ...nodeStatus(1),
      role: "server",
      clusterId: "0".repeat(32),
      kubernetes: { state: "ready", epoch: 0 },
    };
    expect((await onLab("audit verify", machine)).stderr).to.include("the audit log belongs to cluster");
  });
});
