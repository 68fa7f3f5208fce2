import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { AGENTS_GROUP, agentUser } from "@cluster-os/api";
import { generateIdentity, nodeName } from "@cluster-os/identity";
import type { KubeClient } from "@cluster-os/kube";
import { seededRng, Timeouts } from "@cluster-os/std";
import {
  checkAgentRequest,
  issueAgentCertificate,
} from "../../src/server/certificates/agent-certificates.ts";

const { nodeId } = generateIdentity(seededRng(1));
const other = generateIdentity(seededRng(2)).nodeId;

/** Creates a certificate request with OpenSSL, so that the requester shares no code with the checker. */
function request(subject: string): string {
  const directory = mkdtempSync(join(tmpdir(), "cluster-os-csr-"));
  try {
    const key = join(directory, "key.pem");
    execFileSync("openssl", ["ecparam", "-name", "prime256v1", "-genkey", "-noout", "-out", key]);
    return execFileSync("openssl", ["req", "-new", "-key", key, "-subj", subject]).toString("utf8");
  } finally {
    rmSync(directory, { recursive: true });
  }
}

describe("checkAgentRequest", () => {
  it("accepts the node's own name", () => {
    checkAgentRequest(request(`/O=${AGENTS_GROUP}/CN=${agentUser(nodeName(nodeId))}`), nodeId);
  });

  const rejected = {
    "another node's name": `/O=${AGENTS_GROUP}/CN=${agentUser(nodeName(other))}`,
    "the administrators' group": `/O=system:masters/CN=${agentUser(nodeName(nodeId))}`,
    "a second group": `/O=${AGENTS_GROUP}/O=system:masters/CN=${agentUser(nodeName(nodeId))}`,
    "no group": `/CN=${agentUser(nodeName(nodeId))}`,
  };
  for (const [name, subject] of Object.entries(rejected)) {
    it(`rejects ${name}`, () => {
      expect(() => checkAgentRequest(request(subject), nodeId)).to.throw(
        "may only request a certificate for",
      );
    });
  }

  it("rejects input that is not a certificate request", () => {
    expect(() => checkAgentRequest("hello", nodeId)).to.throw("not a PKCS#10");
    const pem = "-----BEGIN CERTIFICATE REQUEST-----\nAAAA\n-----END CERTIFICATE REQUEST-----";
    expect(() => checkAgentRequest(pem, nodeId)).to.throw("cannot be parsed");
  });
});

describe("issueAgentCertificate", () => {
  /** Requests a certificate from an API whose signer responds with `sign`. Returns the result and the requests that remain. */
  async function issue(timeouts: Timeouts, sign: (caller: AbortController) => string | undefined) {
    const caller = new AbortController();
    const stored = new Set<string>();
    const kube = {
      create: (_: unknown, object: { metadata: { name: string } }) => {
        stored.add(object.metadata.name);
        return Promise.resolve(object);
      },
      replace: () => Promise.resolve(),
      find: () => Promise.resolve({ status: { certificate: sign(caller) } }),
      delete: (_: unknown, { name }: { name: string }, options?: { signal?: AbortSignal }) =>
        Promise.resolve(options?.signal?.aborted !== true && stored.delete(name)),
    } as unknown as KubeClient;
    const result = await issueAgentCertificate({
      kube,
      rng: seededRng(1),
      timeouts,
      from: nodeId,
      csrPem: request(`/O=${AGENTS_GROUP}/CN=${agentUser(nodeName(nodeId))}`),
      expirationSeconds: 600,
      signal: caller.signal,
    }).catch((error: Error) => error.message);
    return { result, remaining: stored.size };
  }

  it("polls less often on a slow node, and deletes the request", async () => {
    const polledAt: number[] = [];
    const sign = () => (polledAt.push(performance.now()) > 1 ? btoa("certificate") : undefined);
    expect(await issue(new Timeouts(3), sign)).to.deep.equal({ result: "certificate", remaining: 0 });
    expect(Math.max(...polledAt) - Math.min(...polledAt)).to.be.above(550);
  });

  it("deletes the request after the scaled timeout", async () => {
    const { result, remaining } = await issue(new Timeouts(0.005), () => undefined);
    expect(result).to.include("timed out after 0.1 s");
    expect(remaining).to.equal(0);
  });

  it("deletes the request if the caller gives up", async () => {
    const giveUp = (caller: AbortController) => void caller.abort(new Error("cancelled"));
    expect(await issue(Timeouts.DEFAULT, giveUp)).to.deep.equal({ result: "cancelled", remaining: 0 });
  });
});
