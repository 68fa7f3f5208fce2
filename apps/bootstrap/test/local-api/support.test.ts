import { gunzipSync } from "node:zlib";
import { generateIdentity } from "@cluster-os/identity";
import { seededRng, Timeouts } from "@cluster-os/std";
import { expect } from "chai";
import { supportHandler } from "../../src/local-api/support.ts";

describe("a request for this node's support report", function () {
  this.timeout(60_000);
  const { nodeId } = generateIdentity(seededRng(1));
  const request = (isServer: boolean, command: string) =>
    supportHandler({ isServer: () => isServer }, Timeouts.DEFAULT, command)(
      nodeId,
      new Uint8Array(),
      new AbortController().signal,
    ).then((bytes) => gunzipSync(bytes).toString(), String);

  it("gives a server the command's output, or its failure", async () => {
    expect(await request(true, "echo")).to.equal("support-bundle --report\n");
    expect(await request(true, "false")).to.contain("exit code 1");
  });

  it("rejects a worker", async () => {
    expect(await request(false, "echo")).to.contain("only a server");
  });
});
