import { differences, planFirewall, type Ruleset } from "@cluster-os/firewall";
import { silentLogger } from "@cluster-os/std";
import type { ClusterConfigFile } from "@cluster-os/config";
import { chooseAddressPlan } from "@cluster-os/mesh";
import { expect } from "chai";
import { FirewallController } from "../src/firewall/firewall-controller.ts";
import { desiredFirewall, type FirewallFacts } from "../src/firewall/desired-firewall.ts";

const FACTS: FirewallFacts = {
  ssh: { effective: "port 2222\n", configuration: undefined, sockets: undefined, waiting: undefined },
  insideInterfaces: ["cni0", "docker0", "lxdbr0"],
};
const PLAN = chooseAddressPlan([]);

/** A packet filter that stores the ruleset. `normalize` rewrites it as another version of nft might. */
class FakeDriver {
  table: Ruleset | undefined;
  writes = 0;
  failure: Error | undefined;
  normalize = (ruleset: Ruleset): Ruleset => ruleset;

  observe = () => Promise.resolve(this.table);
  replace = (ruleset: Ruleset) => this.#write(() => (this.table = this.normalize(ruleset)));
  remove = () => this.#write(() => (this.table = undefined));

  #write(change: () => void): Promise<void> {
    if (this.failure) return Promise.reject(this.failure);
    this.writes += 1;
    return Promise.resolve(change());
  }
}

function controller(
  driver: FakeDriver,
  config: ClusterConfigFile = {},
  currentConfig: ClusterConfigFile = config,
  clusterPorts: readonly string[] = [],
) {
  return new FirewallController({
    driver,
    readFacts: () => Promise.resolve(FACTS),
    config,
    readConfig: () => Promise.resolve(currentConfig),
    addressPlan: () => PLAN,
    clusterPorts: () => clusterPorts,
    logger: silentLogger,
  });
}

const rulesOf = (ruleset: Ruleset | undefined) => JSON.stringify(ruleset);

describe("a node's firewall", () => {
  it("is on by default, with the configured SSH port open and the cluster's networks closed", () => {
    const desired = desiredFirewall({ openPorts: ["443/tcp", "9000-9010/udp"] }, FACTS, PLAN);
    expect(desired).to.deep.include({
      mode: "on",
      sshPorts: [2222],
      gossipPort: 8686,
      wireguardPort: 51_820,
    });
    expect(desired?.innerInterfaces, "the pods' bridge is the cluster's").to.deep.equal([
      "docker0",
      "lxdbr0",
    ]);
    expect(desired?.clusterNetworks).to.deep.equal([PLAN.mesh, PLAN.pods, PLAN.services]);
    expect(desired?.openPorts).to.deep.equal([
      { protocol: "tcp", first: 443, last: 443 },
      { protocol: "udp", first: 9000, last: 9010 },
    ]);
    expect(desiredFirewall({ firewall: "off" }, FACTS, PLAN)).to.equal(undefined);
  });

  it("is written once, and then only checked", async () => {
    const driver = new FakeDriver();
    const firewall = controller(driver);
    for (let pass = 0; pass < 3; pass += 1) await firewall.round();
    expect(driver.writes).to.equal(1);
  });

  it("is not rewritten when nft normalizes the rules", async () => {
    const driver = new FakeDriver();
    driver.normalize = ({ chains }) => ({
      chains: chains.map((chain) => ({
        ...chain,
        rules: chain.rules.map((rule) => ({ ...rule, comment: `${rule.comment}!` })),
      })),
    });
    const firewall = controller(driver);
    for (let pass = 0; pass < 3; pass += 1) await firewall.round();
    expect(driver.writes).to.equal(1);
    expect((await firewall.report()).changes).to.deep.equal([]);
  });

  it("is restored after the table or one of its chains was removed", async () => {
    const driver = new FakeDriver();
    const firewall = controller(driver);
    await firewall.round();
    const complete = rulesOf(driver.table);
    for (const change of [undefined, { chains: [] }, { chains: (driver.table?.chains ?? []).slice(1) }]) {
      driver.table = change;
      await firewall.round();
      expect(rulesOf(driver.table)).to.equal(complete);
    }
  });

  it("is restored when another process flushed it right after it was written", async () => {
    const driver = new FakeDriver();
    const firewall = controller(driver);
    driver.normalize = ({ chains }) => ({ chains: chains.map((chain) => ({ ...chain, rules: [] })) });
    await firewall.round();
    driver.normalize = (ruleset) => ruleset;
    await firewall.round();
    expect(driver.table?.chains[0]?.rules).to.not.be.empty;
  });

  it("opens the ports of the config file and of the cluster, and reports the source of each", async () => {
    const driver = new FakeDriver();
    const config = { openPorts: ["80/tcp", "443/tcp"] };
    const shared = ["443/tcp", "30080/tcp"];
    const firewall = controller(driver, config, config, shared);
    await firewall.round();
    const report = await firewall.report();
    expect(report.changes).to.deep.equal([]);
    expect(report.rules.map(({ rule }) => rule).join()).to.contain("tcp dport { 80, 443, 30080 } accept");
    expect(report.openPorts).to.deep.equal([
      { port: "80/tcp", sources: ["config-file"] },
      { port: "443/tcp", sources: ["config-file", "cluster-configuration"] },
      { port: "30080/tcp", sources: ["cluster-configuration"] },
    ]);
    shared.length = 0;
    await firewall.round();
    expect(rulesOf(driver.table)).to.contain("443").and.not.contain("30080");
  });

  it("is removed when it is turned off, and when the node leaves", async () => {
    const driver = new FakeDriver();
    await controller(driver).round();
    await controller(driver, { firewall: "off" }).round();
    expect(driver.table).to.equal(undefined);
    const firewall = controller(driver);
    await firewall.round();
    await firewall.remove();
    expect(driver.table).to.equal(undefined);
  });

  it("reports what the edited config file would change, without applying it", async () => {
    const driver = new FakeDriver();
    const firewall = controller(driver, {}, { openPorts: ["443/tcp"] });
    await firewall.round();
    const report = await firewall.report();
    expect(report).to.deep.include({ mode: "on", isInPlace: true, sshPorts: [2222] });
    expect(report.changes.map(({ change, chain, rule }) => `${change} ${chain} ${rule}`)).to.deep.equal([
      "add input tcp dport 443 accept  # declared in openPorts",
      "add input ct status dnat protocol tcp ct original proto-dst 443 ct original ip daddr != { 127.0.0.0/8, 10.86.0.0/16, 10.112.0.0/12, 10.87.0.0/16 } accept  # declared in openPorts",
      "add forward ct status dnat protocol tcp ct original proto-dst 443 accept  # declared in openPorts",
    ]);
    expect(report.rules.filter(({ packets }) => packets !== undefined)).to.have.length(3);
    expect(driver.writes).to.equal(1);
  });

  it("reports the error until the rules are applied", async () => {
    const driver = new FakeDriver();
    const firewall = controller(driver);
    driver.failure = new Error("there is no nft");
    const failure = await firewall.round().catch((error: unknown) => error);
    expect(failure).to.equal(driver.failure);
    expect(firewall.error).to.include("there is no nft");
    expect((await firewall.report()).error).to.include("there is no nft");
    driver.failure = undefined;
    await firewall.round();
    expect(firewall.error).to.equal(undefined);
    const desired = desiredFirewall({}, FACTS, PLAN);
    expect(differences(driver.table, desired && planFirewall(desired))).to.deep.equal([]);
  });
});
