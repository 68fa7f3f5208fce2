import { existsSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { UNDONE_NETWORK_PATH } from "@cluster-os/config";
import { Timeouts } from "@cluster-os/std";
import { expect } from "chai";
import { applyConfigFile } from "../src/setup/apply.ts";
import type { SetupHost } from "../src/setup/host.ts";
import { watchTrial } from "../src/setup/network.ts";
import type { ApplyMode } from "../src/setup/trial.ts";
import { CONFIG, KEY, NodeTree } from "./node-tree.ts";
import { idleHost } from "./setup-host.ts";

const [GATEWAY, PEER] = ["192.168.1.1", "10.86.0.2"];

describe("setup: the trial of a network change", () => {
  let tree: NodeTree;
  let host: SetupHost;
  /** The addresses that respond, at a time since the trial started. */
  let responding: (nowMs: number) => readonly string[];
  let now: number;
  let isTrialRunning: boolean;
  let removed: string[];

  function addNic(name: string, mac: string, ...entries: readonly string[]): void {
    for (const entry of ["device", "type", ...entries]) tree.write(`sys/class/net/${name}/${entry}`, "1\n");
    tree.write(`sys/class/net/${name}/address`, `${mac}\n`);
  }

  async function save(config: object, mode?: ApplyMode): Promise<void> {
    tree.write(CONFIG, JSON.stringify(config));
    await applyConfigFile(host, mode);
  }

  /** Does what the trial's service does. */
  async function finishTrial(respond: typeof responding, timeouts = Timeouts.DEFAULT): Promise<void> {
    expect(isTrialRunning, "a trial is running").to.equal(true);
    [responding, now] = [respond, 0];
    const isUndone = await watchTrial(host, timeouts, { now: () => now, delay: async (ms) => (now += ms) });
    isTrialRunning = false;
    if (isUndone) await applyConfigFile(host);
  }

  const files = (): string[] => readdirSync(join(tree.root, "etc/systemd/network")).sort();
  const vlans = (): string[] => files().flatMap((name) => /-(vlan.*)\.netdev$/.exec(name)?.[1] ?? []);
  const isReported = (): boolean => existsSync(join(tree.root, UNDONE_NETWORK_PATH));

  beforeEach(async () => {
    tree = new NodeTree();
    [responding, now, isTrialRunning, removed] = [() => [GATEWAY, PEER], 0, false, []];
    host = {
      ...idleHost(tree.root),
      probe: async () => responding(now),
      baseline: async () => responding(now),
      startTrial: async () => (isTrialRunning = true),
      stopTrial: async () => (isTrialRunning = false),
      removeLink: async (name) => removed.push(name),
    };
    addNic("eth0", "02:00:00:00:00:01");
    await save({ vlan: 20 });
  });
  afterEach(() => tree[Symbol.dispose]());

  it("does not apply to the first settings", () => {
    expect({ isTrialRunning, vlans: vlans() }).to.deep.equal({
      isTrialRunning: false,
      vlans: ["vlan20-000001"],
    });
  });

  it("does not apply to a node that reached nothing before", async () => {
    responding = () => [];
    await save({ vlan: 30 });
    expect({ isTrialRunning, vlans: vlans() }).to.deep.equal({
      isTrialRunning: false,
      vlans: ["vlan30-000001"],
    });
  });

  it("does not apply to other settings or to new NICs", async () => {
    addNic("eth1", "02:00:00:00:00:02");
    addNic("wlan0", "02:00:00:00:00:03", "phy80211");
    await save({ vlan: 20, staticRoutes: [], sshKeys: [KEY] });
    expect(isTrialRunning).to.equal(false);
    expect(vlans()).to.deep.equal(["vlan20-000001", "vlan20-000002"]);
  });

  it("keeps a change once anything responds, and goes back to that change later", async () => {
    await save({ vlan: 30 });
    await finishTrial((ms) => (ms >= 115_000 ? ["192.168.30.1"] : []));
    expect(isReported()).to.equal(false);
    await save({ vlan: 40 });
    await finishTrial(() => []);
    expect(vlans()).to.deep.equal(["vlan30-000001"]);
  });

  it("undoes a change after two minutes, although the old settings worked a little longer", async () => {
    await save({ vlan: 21 });
    expect(vlans()).to.deep.equal(["vlan21-000001"]);
    await finishTrial((ms) => (ms < 45_000 ? [GATEWAY] : []));
    expect({ now, vlans: vlans() }).to.deep.equal({ now: 120_000, vlans: ["vlan20-000001"] });
    expect(tree.read(UNDONE_NETWORK_PATH)).to.match(/^the change of vlan was undone.*--retry.*--force/);
  });

  it("waits longer with timeoutScale", async () => {
    await save({ vlan: 21 });
    await finishTrial(() => [], new Timeouts(3));
    expect(now).to.equal(360_000);
  });

  it("undoes a static address", async () => {
    await save({ staticAddresses: [{ address: "192.168.1.5/24" }] }, "force");
    await save({ staticAddresses: [{ address: "192.168.2.5/24" }] });
    await finishTrial(() => []);
    expect(tree.read(`etc/systemd/network/${files().join()}`)).to.include("Address=192.168.1.5/24");
  });

  it("continues after a power cut, when nothing responds yet", async () => {
    await save({ vlan: 21 });
    [responding, isTrialRunning] = [() => [], false];
    await applyConfigFile(host);
    await finishTrial(() => []);
    expect(vlans()).to.deep.equal(["vlan20-000001"]);
  });

  it("goes back to the working settings after a second wrong change", async () => {
    await save({ vlan: 21 });
    responding = () => [];
    await save({ vlan: 22 });
    await finishTrial(() => []);
    expect(vlans()).to.deep.equal(["vlan20-000001"]);
  });

  it("ends if the administrator takes the change back", async () => {
    await save({ vlan: 21 });
    await save({ vlan: 20 });
    expect({ isTrialRunning, vlans: vlans() }).to.deep.equal({
      isTrialRunning: false,
      vlans: ["vlan20-000001"],
    });
  });

  for (const [what, damage] of [
    ["invalid", () => tree.write(CONFIG, "vlan: many")],
    ["missing", () => rmSync(join(tree.root, CONFIG))],
  ] as const) {
    it(`undoes a change although the config file is ${what} by then`, async () => {
      await save({ vlan: 21 });
      damage();
      await finishTrial(() => []).catch((error: Error) => expect(error.name).to.equal("ConfigFileError"));
      expect(vlans()).to.deep.equal(["vlan20-000001"]);
    });
  }

  it("removes only its own VLAN interfaces that are no longer wanted", async () => {
    for (const name of ["vlan20-000001", "vlan30-000001", "vlan20", "eth0.20"])
      tree.write(`sys/class/net/${name}/type`, "1");
    await save({ vlan: 30 });
    expect(removed).to.deep.equal(["vlan20-000001"]);
  });

  it("accepts the config file if its own state is damaged", async () => {
    tree.write("var/lib/cluster-os-image/network.json", "{");
    await save({ vlan: 30 });
    expect(vlans()).to.deep.equal(["vlan30-000001"]);
  });

  describe("after a change was undone", () => {
    const outcome = () => [
      vlans().join(),
      isTrialRunning ? "trial" : "settled",
      isReported() ? "reported" : "quiet",
    ];

    beforeEach(async () => {
      await save({ vlan: 21 });
      await finishTrial(() => []);
    });

    for (const [what, config, mode, expected] of [
      [
        "does not apply it again",
        { vlan: 21, sshKeys: [KEY] },
        "normal",
        ["vlan20-000001", "settled", "reported"],
      ],
      [
        "stops reporting once the file is corrected",
        { vlan: 20 },
        "normal",
        ["vlan20-000001", "settled", "quiet"],
      ],
      [
        "tries another change before the peers are back",
        { vlan: 22 },
        "normal",
        ["vlan22-000001", "trial", "quiet"],
      ],
      ["tries it again with --retry", { vlan: 21 }, "retry", ["vlan21-000001", "trial", "quiet"]],
      ["keeps it with --force", { vlan: 21 }, "force", ["vlan21-000001", "settled", "quiet"]],
    ] as const) {
      it(what, async () => {
        await save(config, mode);
        expect(outcome()).to.deep.equal(expected);
      });
    }
  });
});
