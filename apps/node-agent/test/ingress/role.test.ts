import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { FRONT_DOOR_UNIT, INGRESS_ROUTES, INGRESS_UNIT, type FrontDoorSpec } from "@cluster-os/api";
import type { Trigger } from "@cluster-os/reconcile";
import { silentLogger, Timeouts } from "@cluster-os/std";
import { expect } from "chai";
import { IngressRole } from "../../src/roles/ingress/role.ts";
import { Door } from "../../src/roles/jupyter/door.ts";
import type { DoorUnit, JupyterHost } from "../../src/roles/jupyter/host.ts";
import type { RoleContext } from "../../src/roles/role.ts";

const NEVER: Trigger = () => ({ [Symbol.dispose]: () => {} });
const HUB: FrontDoorSpec = {
  version: 1,
  url: "https://hub",
  site: { certificate: "C", key: "K" },
  announcers: [],
};

function node(unit: DoorUnit) {
  const world = {
    hosts: [] as string[],
    hasSynced: true,
    isDenied: false,
    foreign: [] as number[],
    fails: false,
    isActive: false,
  };
  const [files, calls] = [new Map<string, string>(), [] as string[]];
  const watched = {
    changed: NEVER,
    get hasSynced() {
      return world.hasSynced;
    },
    get isDenied() {
      return world.isDenied;
    },
    get value() {
      const routes = JSON.stringify({ address: "10.96.0.9", hosts: world.hosts, reserved: ["localhost"] });
      return world.hosts.length > 0 ? { data: { [INGRESS_ROUTES.key]: routes } } : undefined;
    },
  };
  const host: Partial<JupyterHost> = {
    unitChanged: () => NEVER,
    fileChanged: () => NEVER,
    unitState: () => Promise.resolve(world.isActive ? "active" : "inactive"),
    controlUnit: (verb, name) => {
      if (world.fails) return Promise.reject(new Error("refused"));
      calls.push(`${verb} ${name}`);
      return Promise.resolve(void (world.isActive = verb !== "stop"));
    },
    listeningPorts: () => Promise.resolve(world.foreign),
    read: (name) => Promise.resolve(files.get(name)),
    write: (name, content) => Promise.resolve(void files.set(name, content)),
    remove: (name) => Promise.resolve(void files.delete(name)),
  };
  const context = {
    watch: () => watched,
    clock: { now: () => 0 },
    logger: silentLogger,
    timeouts: Timeouts.DEFAULT,
  };
  const door = new Door(context as unknown as RoleContext, host as JupyterHost, unit);
  const role = new IngressRole(door, { hasHub: unit === FRONT_DOOR_UNIT, hasTraefik: true });
  const pass = async (changes: Partial<typeof world>, hub?: FrontDoorSpec) => {
    Object.assign(world, changes);
    const { signal } = new AbortController();
    if (unit === FRONT_DOOR_UNIT) await door.reconcile(hub, signal);
    for (const loop of role.loops()) await loop.round(signal);
    return role.status()?.ingress;
  };
  return { door, files, calls, pass };
}

describe("the ingress role", () => {
  it("runs haproxy without the hub only while there is an Ingress", async () => {
    const { files, calls, pass } = node(INGRESS_UNIT);
    expect(await pass({})).to.deep.equal({ state: "Off", hasTraefik: true });
    expect(await pass({ hosts: ["a.example"] })).to.include({ state: "Serving" });
    expect(files.get("running.json")).to.contain('"ports":["443/tcp","80/tcp"]');
    await pass({});
    await pass({ hosts: ["b.example"] });
    expect(files.get("ingress-hosts")).to.equal("b.example\n");
    expect(await pass({ hosts: [] })).to.include({ state: "Off" });
    expect(calls).to.deep.equal(["start", "reload", "stop"].map((verb) => `${verb} ${INGRESS_UNIT}`));
    expect(files.size).to.equal(0);
  });

  it("shares the hub's haproxy, and each keeps its own state", async () => {
    const { door, files, calls, pass } = node(FRONT_DOOR_UNIT);
    expect(await pass({}, HUB)).to.include({ state: "Off" });
    const before = new Map(files);
    expect(await pass({ hosts: ["a.example"] }, HUB)).to.include({ state: "Serving" });
    expect(await pass({})).to.include({ state: "Serving" });
    expect(door.status).to.deep.equal({ frontDoor: "Off" });
    await pass({ hosts: [] }, HUB);
    expect(files).to.deep.equal(before);
    expect(calls.map((call) => call.split(" ")[0])).to.deep.equal(["start", "reload", "reload", "reload"]);
  });

  it("waits for the routes at a start, but not if an older cluster denies them", async () => {
    const { door, calls, pass } = node(FRONT_DOOR_UNIT);
    expect(await pass({ hasSynced: false }, HUB)).to.equal(undefined);
    expect(calls).to.deep.equal([]);
    await pass({ isDenied: true }, HUB);
    expect(door.status).to.deep.equal({ frontDoor: "Serving" });
  });

  it("reports a port in use and a failed reload", async () => {
    const { pass } = node(INGRESS_UNIT);
    for (const port of [443, 80]) {
      const status = await pass({ hosts: ["a.example"], foreign: [port] });
      expect(status?.state).to.equal("PortInUse");
      expect(status?.message).to.contain(`port ${port}`);
    }
    expect(await pass({ foreign: [], fails: true })).to.include({ state: "Failed" });
  });

  it("has a unit with the same settings as the hub's", async () => {
    const settings = async (unit: string): Promise<string[] | null> =>
      (await readFile(join(import.meta.dirname, "../../../../infra/systemd", unit), "utf8")).match(
        /^(?!#|Description).+/gm,
      );
    expect(await settings(INGRESS_UNIT)).to.deep.equal(await settings(FRONT_DOOR_UNIT));
  });
});
