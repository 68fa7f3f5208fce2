import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { StorageNodeStatus } from "@cluster-os/api";
import { silentLogger, Timeouts } from "@cluster-os/std";
import { systemClock, systemRng, waitFor } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { runAgent } from "../../src/agent.ts";
import { FSID, KEY, TestNode } from "./node.ts";

async function firstReport(test: TestNode): Promise<StorageNodeStatus> {
  const component = () => ({ triggers: [], reconcile: async () => 60_000, status: () => undefined });
  const stopping = new AbortController();
  const running = runAgent(
    {
      roots: test.roots,
      mountPoint: `${test.directory}/mount`,
      limitBytes: undefined,
      host: { ...test.node.host, hasAddress: () => false },
      queryTimeouts: async () => Timeouts.DEFAULT,
      openHome: component,
      openDirectories: component,
      clock: systemClock,
      rng: systemRng,
      logger: silentLogger,
    },
    stopping.signal,
  );
  try {
    const read = () => readFileSync(`${test.roots.run}/report.json`, "utf8");
    return StorageNodeStatus.parse(
      JSON.parse(await waitFor(read, { what: "the report", timeoutMs: 60_000 })),
    );
  } finally {
    stopping.abort();
    await running;
  }
}

describe("the agent's first report", () => {
  it("shows Ceph data and free space without a desired state", async () => {
    using test = new TestNode();
    mkdirSync(test.layout.data("mon"));
    expect(await firstReport(test)).to.deep.equal({
      fsid: FSID,
      availableBytes: 70 * 2 ** 30,
      mount: { state: "Starting" },
    });
  });

  it("reports that the mesh address is missing, and nothing has started", async () => {
    using test = new TestNode();
    writeFileSync(`${test.roots.state}/desired.json`, JSON.stringify(test.spec));
    expect((await firstReport(test)).mount.message).to.include("waiting for the mesh address");
    expect(test.count(/systemctl/)).to.equal(0);
  });

  it("names a damaged desired state without quoting it", async () => {
    using test = new TestNode();
    writeFileSync(`${test.roots.state}/desired.json`, `{"clientKey": ${KEY}`);
    expect((await firstReport(test)).message)
      .to.include("desired.json is not valid JSON")
      .and.not.include("SSSS");
  });
});
