import {
  encodeSecretJson,
  FRONT_DOOR_KEY,
  FRONT_DOOR_SECRET,
  FRONT_DOOR_UNIT,
  MDNS_UNIT,
  SETUP_CODE_SECRET,
  setupCodeData,
} from "@cluster-os/api";
import { silentLogger, Timeouts } from "@cluster-os/std";
import { expect } from "chai";
import type { JupyterHost } from "../../src/roles/jupyter/host.ts";
import { JupyterRole } from "../../src/roles/jupyter/role.ts";
import type { RoleContext } from "../../src/roles/role.ts";
import { NEVER } from "../triggers.ts";

const NAMES = ["a", "b", "c"];
const SPEC = {
  version: 1,
  url: "https://cluster-os.local",
  backend: { address: "10.96.0.9", port: 80 },
  cluster: { certificate: "CERT", key: "KEY", ca: "CA", caFingerprint: "AB:CD" },
  announcers: NAMES.map((name, index) => ({ name, address: `10.86.0.${index}` })),
};

describe("the jupyter role", () => {
  let now: number;
  let secrets: Map<string, object>;
  let nodes: [Node, Node, Node];

  class Node {
    readonly files = new Map<string, string>();
    readonly active = new Set<string>();
    readonly actions: string[] = [];
    foreignPorts: number[] = [];
    isDead = false;
    isCutOff = false;
    hasSynced = true;
    failsCommands = false;
    mdnsName = "cluster-os.local";
    role: JupyterRole;
    readonly name: string;

    constructor(name: string) {
      this.name = name;
      this.role = this.startAgent();
    }

    get status() {
      const { operatorImage, ...status } = this.role.status()!.jupyter!;
      expect(operatorImage).to.equal("operator:1");
      return status;
    }

    get ports(): unknown {
      return (JSON.parse(this.files.get("running.json") ?? "{}") as { ports?: unknown }).ports;
    }

    startAgent(): JupyterRole {
      const hasSynced = () => this.hasSynced;
      const context = {
        self: () => Promise.resolve({ name: this.name }),
        watch: (_: unknown, name: string) => ({
          changed: NEVER,
          get hasSynced() {
            return hasSynced();
          },
          get value() {
            return hasSynced() ? secrets.get(name) : undefined;
          },
        }),
        clock: { now: () => now },
        logger: silentLogger,
        timeouts: Timeouts.DEFAULT,
      };
      const host: JupyterHost = {
        unitChanged: () => NEVER,
        fileChanged: () => NEVER,
        unitState: (unit) => Promise.resolve(this.active.has(unit) ? "active" : "inactive"),
        controlUnit: (verb, unit) => {
          if (this.failsCommands) return Promise.reject(new Error("refused"));
          if (unit === FRONT_DOOR_UNIT) this.actions.push(verb);
          if (verb === "stop") this.active.delete(unit);
          else this.active.add(unit);
          return Promise.resolve();
        },
        processTitle: () => Promise.resolve(`avahi-daemon: running [${this.mdnsName}]\0\0`),
        listeningPorts: () =>
          Promise.resolve([...this.foreignPorts, ...(this.active.has(FRONT_DOOR_UNIT) ? [443] : [])]),
        canConnect: (address) => {
          const other = nodes[SPEC.announcers.findIndex((announcer) => announcer.address === address)];
          const isUp = !other || (!other.isDead && !other.isCutOff && other.active.has(FRONT_DOOR_UNIT));
          return Promise.resolve(!this.isCutOff && isUp);
        },
        read: (name) => Promise.resolve(this.files.get(name)),
        write: (name, content) => Promise.resolve(void this.files.set(name, content)),
        remove: (name) => Promise.resolve(void this.files.delete(name)),
      };
      return (this.role = new JupyterRole(context as unknown as RoleContext, host, "operator:1"));
    }
  }

  const publish = (spec: object) =>
    secrets.set(FRONT_DOOR_SECRET, { data: { [FRONT_DOOR_KEY]: encodeSecretJson(spec) } });
  const announcing = () =>
    nodes.filter((node) => !node.isDead && node.active.has(MDNS_UNIT)).map(({ name }) => name);

  /** Runs all nodes on a simulated clock. Two never announce at once. */
  async function run(seconds: number): Promise<void> {
    for (const end = now + seconds * 1000; now < end; now += 2000)
      for (const node of nodes.filter(({ isDead }) => !isDead)) {
        for (const loop of node.role.loops()) await loop.round(new AbortController().signal);
        expect(announcing().length).to.be.at.most(1);
      }
  }

  beforeEach(() => {
    now = 0;
    secrets = new Map();
    nodes = [new Node("a"), new Node("b"), new Node("c")];
    publish(SPEC);
  });

  it("opens once, reloads for a new certificate only, and closes without a trace", async () => {
    const [, node] = nodes;
    await run(20);
    expect(node.status).to.deep.equal({ frontDoor: "Serving" });
    expect(node.ports).to.deep.equal(["443/tcp", "80/tcp", "5353/udp"]);
    publish({ ...SPEC, announcers: SPEC.announcers.slice(0, 1) });
    await run(4);
    expect(node.actions).to.deep.equal(["start"]);
    publish({ ...SPEC, cluster: { ...SPEC.cluster, certificate: "NEW" } });
    await run(4);
    secrets.clear();
    await run(2);
    expect(node.actions).to.deep.equal(["start", "reload", "stop"]);
    expect(node.files.size).to.equal(0);
    expect(node.status).to.deep.equal({ frontDoor: "Off" });
    expect(announcing()).to.deep.equal([]);
  });

  it("changes nothing when node-agent restarts while the API is down", async () => {
    const [node] = nodes;
    await run(20);
    const files = new Map(node.files);
    node.hasSynced = false;
    node.startAgent();
    await run(60);
    expect(node.role.status()).to.equal(undefined);
    node.hasSynced = true;
    await run(2);
    expect(node.files).to.deep.equal(files);
    expect(node.actions).to.deep.equal(["start"]);
    expect(node.status).to.deep.equal({ frontDoor: "Serving", mdns: "Announcing" });
  });

  it("keeps serving when the Secret is from a newer version", async () => {
    await run(2);
    publish({ version: 2 });
    expect(await run(2).catch(String)).to.include("stays as it is");
    expect(nodes[0].actions).to.deep.equal(["start"]);
  });

  it("leaves ports to other processes, and takes them once they are free", async () => {
    const [node] = nodes;
    node.foreignPorts = [443, 80];
    await run(20);
    expect(node.status.frontDoor).to.equal("PortInUse");
    expect([node.actions, node.ports]).to.deep.equal([[], undefined]);
    node.foreignPorts = [80];
    await run(20);
    expect(node.status.message).to.include("port 80");
    expect(node.ports).to.deep.equal(["443/tcp", "5353/udp"]);
    node.foreignPorts = [];
    await run(4);
    expect(node.actions).to.deep.equal(["start", "reload"]);
    expect(node.ports).to.include("80/tcp");
  });

  it("opens no port for a haproxy that does not start, and tries again", async () => {
    const [node] = nodes;
    node.failsCommands = true;
    await run(2);
    expect([node.status.frontDoor, node.ports]).to.deep.equal(["Failed", undefined]);
    node.failsCommands = false;
    await run(14);
    expect(node.status.frontDoor, "before the retry is due").to.equal("Failed");
    await run(2);
    expect(node.status).to.deep.equal({ frontDoor: "Serving" });
  });

  for (const fault of ["isDead", "isCutOff"] as const)
    it(`moves the name while the announcer ${fault === "isDead" ? "is dead" : "is cut off from the mesh"}`, async () => {
      await run(14);
      expect(announcing()).to.deep.equal(["a"]);
      nodes[0][fault] = true;
      await run(14);
      expect(announcing()).to.deep.equal(["b"]);
      nodes[0][fault] = false;
      nodes[0].active.clear();
      nodes[0].startAgent();
      await run(14);
      expect(announcing()).to.deep.equal(["a"]);
    });

  it("does not move the name for one lost probe", async () => {
    await run(14);
    nodes[0].isCutOff = true;
    await run(2);
    nodes[0].isCutOff = false;
    await run(2);
    expect(announcing()).to.deep.equal(["a"]);
  });

  it("reports a name that another host has, until it is free", async () => {
    nodes[0].mdnsName = "cluster-os-2.local";
    await run(40);
    expect(nodes[0].status.mdns).to.equal("NameInUse");
    nodes[0].mdnsName = "cluster-os.local";
    await run(4);
    expect(nodes[0].status).to.deep.equal({ frontDoor: "Serving", mdns: "Announcing" });
  });

  it("gives the setup code to the console only, while there is one", async () => {
    const shown = (): unknown => JSON.parse(nodes[0].files.get("console.json") ?? "null");
    const setupCode = "7K2M-Q9XD-04TB-HW5E";
    secrets.set(SETUP_CODE_SECRET, { data: setupCodeData(setupCode) });
    await run(2);
    expect(shown()).to.deep.equal({ url: SPEC.url, caFingerprint: "AB:CD", setupCode });
    expect(JSON.stringify(nodes[0].status)).not.to.include(setupCode);
    secrets.set(SETUP_CODE_SECRET, {});
    await run(2);
    expect(shown()).to.deep.equal({ url: SPEC.url, caFingerprint: "AB:CD" });
  });
});
