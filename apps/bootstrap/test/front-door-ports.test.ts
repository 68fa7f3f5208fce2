import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { desiredFirewall } from "../src/firewall/desired-firewall.ts";
import { readFrontDoorPorts } from "../src/firewall/front-door.ts";

describe("the ports of JupyterHub's front door", () => {
  let directory: string;
  before(async () => (directory = await mkdtemp(join(tmpdir(), "front-door-ports-"))));
  after(() => rm(directory, { recursive: true }));

  async function portsOf(content: string) {
    await writeFile(join(directory, "running.json"), content);
    return readFrontDoorPorts(join(directory, "running.json"));
  }

  it("come from node-agent's file", async () => {
    const ports = await portsOf(JSON.stringify({ digest: "", ports: ["443/tcp"] }));
    const ssh = { effective: undefined, configuration: undefined, sockets: undefined, waiting: undefined };
    expect(desiredFirewall({}, { ssh, insideInterfaces: [] }, undefined, ports)).to.deep.include({
      openPorts: [],
      frontDoorPorts: [{ protocol: "tcp", first: 443, last: 443 }],
    });
  });

  it("are closed if the file is missing or damaged, or names another port", async () => {
    expect(await readFrontDoorPorts(join(directory, "missing"))).to.deep.equal([]);
    expect(await portsOf("{")).to.deep.equal([]);
    expect(await portsOf(JSON.stringify({ digest: "", ports: ["6443/tcp"] }))).to.deep.equal([]);
  });
});
