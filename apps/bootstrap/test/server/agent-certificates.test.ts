import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { AGENTS_GROUP, agentUser } from "@cluster-os/api";
import { generateIdentity, nodeName } from "@cluster-os/identity";
import { seededRng } from "@cluster-os/std";
import { checkAgentRequest } from "../../src/server/certificates/agent-certificates.ts";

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
