import { MPI_PORTS, type FirewallReport } from "@cluster-os/api";
import type { ClusterConfigFile } from "@cluster-os/config";
import {
  countOf,
  describeRule,
  differences,
  isSameOutline,
  isSameRuleset,
  parsePortRange,
  planFirewall,
  sshPorts,
  type Ruleset,
} from "@cluster-os/firewall";
import type { FirewallDriver } from "@cluster-os/firewall/drivers";
import type { AddressPlan } from "@cluster-os/mesh";
import { CHANGE_FIELD, describeError, type Logger } from "@cluster-os/std";
import { desiredFirewall, type FirewallFacts } from "./desired-firewall.ts";

export interface FirewallControllerOptions {
  readonly driver: FirewallDriver;
  /** Reads the host's current state. */
  readonly readFacts: () => Promise<FirewallFacts>;
  /** The config file as it was when bootstrap started. */
  readonly config: ClusterConfigFile;
  /** Reads the current config file, against which a report compares the rules. */
  readonly readConfig: () => Promise<ClusterConfigFile>;
  /** Undefined until this node is a member. */
  readonly addressPlan: () => AddressPlan | undefined;
  /** `spec.openPorts` of the ClusterConfiguration, as last known. */
  readonly clusterPorts: () => readonly string[];
  /** The ports of JupyterHub's front door; none while it is closed. */
  readonly frontDoorPorts?: () => readonly string[];
  /** The addresses that may connect to the MPI ports; none while MPI uses the mesh. */
  readonly mpiPeers?: () => readonly string[];
  readonly loadBalancerPorts?: () => readonly string[];
  /** The ports of network boot; none while it is off. */
  readonly netbootPorts?: () => readonly string[];
  readonly logger: Logger;
}

/** Reconciles bootstrap's nftables table with the configuration, and reverts changes by other processes. */
export class FirewallController {
  readonly #options: FirewallControllerOptions;
  /** The last applied ruleset, and how nft listed it afterwards. Versions of nft can format the same rule differently. */
  #applied: { readonly plan: Ruleset; readonly listed: Ruleset | undefined } | undefined;
  #error: string | undefined;
  #facts: FirewallFacts | undefined;

  constructor(options: FirewallControllerOptions) {
    this.#options = options;
  }

  /** The error of the last attempt to apply the rules, if it failed. */
  get error(): string | undefined {
    return this.#error;
  }

  async round(): Promise<void> {
    try {
      await this.#converge();
      this.#error = undefined;
    } catch (error) {
      this.#error = describeError(error);
      throw error;
    }
  }

  /** Removes the table when this node leaves the cluster. */
  async remove(): Promise<void> {
    await this.#options.driver.remove();
    this.#applied = undefined;
  }

  /** Ports that no LoadBalancer Service may take from this node, as of the last pass. */
  async hostPorts(): Promise<{ sshPorts: readonly number[]; clusterPorts: readonly string[] }> {
    const { ssh } = this.#facts ?? (await this.#options.readFacts());
    return { sshPorts: sshPorts(ssh), clusterPorts: this.#options.clusterPorts() };
  }

  async report(): Promise<FirewallReport> {
    const { driver, readConfig, readFacts } = this.#options;
    const [config, facts] = [await readConfig(), await readFacts()];
    const plan = this.#plan(config, facts);
    const observed = await driver.observe();
    const frontDoorPorts = [...(this.#options.frontDoorPorts?.() ?? [])];
    return {
      mode: config.firewall ?? "on",
      isInPlace: observed !== undefined,
      rules: (observed?.chains ?? []).flatMap(({ name, rules }) =>
        rules.map((rule) => ({ chain: chainOf(name), rule: describeRule(rule), ...countOf(rule) })),
      ),
      changes: this.#isUpToDate(observed, plan)
        ? []
        : differences(observed, plan).map((one) => ({ ...one, chain: chainOf(one.chain) })),
      sshPorts: [...sshPorts(facts.ssh)],
      openPorts: this.#openPorts(),
      ...(frontDoorPorts.length > 0 && { frontDoorPorts }),
      ...(this.#error !== undefined && { error: this.#error }),
    };
  }

  async #converge(): Promise<void> {
    const { driver, config, readFacts, logger } = this.#options;
    this.#facts = await readFacts();
    const plan = this.#plan(config, this.#facts);
    const observed = await driver.observe();
    if (this.#isUpToDate(observed, plan)) return;
    const changes = differences(observed, plan).map(
      ({ change, chain, rule }) => `${change} ${chain}: ${rule}`,
    );
    if (plan) await driver.replace(plan);
    else await driver.remove();
    const listed = await driver.observe();
    // Another process may have changed the table since it was written. That must not be mistaken for different formatting.
    this.#applied = plan && isSameOutline(listed, plan) ? { plan, listed } : undefined;
    logger.info("firewall changed", { [CHANGE_FIELD]: "firewall", mode: config.firewall ?? "on", changes });
  }

  #plan(config: ClusterConfigFile, facts: FirewallFacts): Ruleset | undefined {
    const { clusterPorts, frontDoorPorts, addressPlan } = this.#options;
    const openPorts = [...(config.openPorts ?? []), ...clusterPorts()];
    const desired = desiredFirewall({ ...config, openPorts }, facts, addressPlan(), frontDoorPorts?.());
    const peers = (addressPlan() && this.#options.mpiPeers?.()) ?? [];
    const balanced = this.#options.loadBalancerPorts?.() ?? [];
    const loadBalancerPorts = balanced.flatMap((text) => parsePortRange(text) ?? []);
    const netbootPorts = (this.#options.netbootPorts?.() ?? []).flatMap((text) => parsePortRange(text) ?? []);
    return (
      desired &&
      planFirewall({ ...desired, loadBalancerPorts, netbootPorts, mpi: { ports: MPI_PORTS, peers } })
    );
  }

  #openPorts(): NonNullable<FirewallReport["openPorts"]> {
    const [own, shared] = [this.#options.config.openPorts ?? [], this.#options.clusterPorts()];
    return [...new Set([...own, ...shared])].map((port) => ({
      port,
      sources: [
        ...(own.includes(port) ? ["config-file" as const] : []),
        ...(shared.includes(port) ? ["cluster-configuration" as const] : []),
      ],
    }));
  }

  #isUpToDate(observed: Ruleset | undefined, plan: Ruleset | undefined): boolean {
    if (isSameRuleset(observed, plan)) return true;
    return (
      this.#applied !== undefined &&
      isSameRuleset(this.#applied.plan, plan) &&
      isSameRuleset(this.#applied.listed, observed)
    );
  }
}

function chainOf(name: string): "input" | "forward" {
  return name === "forward" ? "forward" : "input";
}
