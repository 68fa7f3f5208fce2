import { once } from "node:events";
import { mkdtempDisposable } from "node:fs/promises";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LOCAL_API } from "@cluster-os/api";
import { LocalApiClient } from "@cluster-os/api/drivers";
import { expect } from "chai";
import { localHost } from "../src/drivers/local-host.ts";
import { nodeStatus } from "./support.ts";

describe("a command on a node with a timeoutScale", () => {
  it("waits long for the first status, and then applies the scale that it names", async function () {
    this.timeout(30_000);
    await using directory = await mkdtempDisposable(join(tmpdir(), "local-api-"));
    const socketPath = join(directory.path, "bootstrap.sock");
    await using server = createServer((request, response) => {
      if (request.url !== LOCAL_API.status.path) return;
      setTimeout(() => response.end(JSON.stringify(nodeStatus(1, { patience: 2 }))), 200);
    }).listen(socketPath);
    await once(server, "listening");
    const client = new LocalApiClient({ socketPath, timeoutMs: 50, firstStatusTimeoutMs: 25_000 });
    await client.status();
    expect(await client.cluster().catch(String)).to.include("within 0.1 s");
  });

  it("keeps the client that has learned the scale", async () => {
    expect(await localHost.api()).to.equal(await localHost.api());
  });
});
