import { MPI_PORTS, type ClusterConfigFile, type FirewallReport } from "@cluster-os/api";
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
import { firewallWish, type FirewallFacts } from "./firewall-wish.ts";

export interface FirewallControllerOptions {
  readonly driver: FirewallDriver;
  /** The machine as it is at this moment. */
  readonly readFacts: () => Promise<FirewallFacts>;
  /** The given file as bootstrap was started with it. */
  readonly config: ClusterConfigFile;
  /** The given file as it is now: what a report compares with. */
  readonly readConfig: () => Promise<ClusterConfigFile>;
  /** Undefined until this machine is a member. */
  readonly addressPlan: () => AddressPlan | undefined;
  /** `spec.openPorts` of the ClusterConfiguration, as last known. */
  readonly clusterPorts: () => readonly string[];
  /** The ports of JupyterHub's front door; none while it is closed. */
  readonly frontDoorPorts?: () => readonly string[];
  /** The addresses that may connect to the MPI ports; none while MPI uses the mesh. */
  readonly mpiPeers?: () => readonly string[];
  readonly loadBalancerPorts?: () => readonly string[];
  readonly logger: Logger;
}

/** Keeps our table of the packet filter as the given file says, whoever else changed it. */
export class FirewallController {
  readonly #options: FirewallControllerOptions;
  /** What was put in place last, and how nft listed it then: another version of nft may spell it in another way. */
  #placed: { readonly plan: Ruleset; readonly listed: Ruleset | undefined } | undefined;
  #error: string | undefined;
  #facts: FirewallFacts | undefined;

  constructor(options: FirewallControllerOptions) {
    this.#options = options;
  }

  /** Why the rules could not be put in place, the last time that it was tried. */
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

  /** Our table goes: this machine is no longer the cluster's. */
  async remove(): Promise<void> {
    await this.#options.driver.remove();
    this.#placed = undefined;
  }

  /** Ports that no LoadBalancer Service may take from this node, as of the last round. */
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
      changes: this.#isInOrder(observed, plan)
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
    if (this.#isInOrder(observed, plan)) return;
    const changes = differences(observed, plan).map(
      ({ change, chain, rule }) => `${change} ${chain}: ${rule}`,
    );
    if (plan) await driver.replace(plan);
    else await driver.remove();
    const listed = await driver.observe();
    // Another program may have changed the table since it was written. That must not pass for a different spelling.
    this.#placed = plan && isSameOutline(listed, plan) ? { plan, listed } : undefined;
    logger.info("firewall changed", { [CHANGE_FIELD]: "firewall", mode: config.firewall ?? "on", changes });
  }

  #plan(config: ClusterConfigFile, facts: FirewallFacts): Ruleset | undefined {
    const { clusterPorts, frontDoorPorts, addressPlan } = this.#options;
    const openPorts = [...(config.openPorts ?? []), ...clusterPorts()];
    const wish = firewallWish({ ...config, openPorts }, facts, addressPlan(), frontDoorPorts?.());
    const peers = (addressPlan() && this.#options.mpiPeers?.()) ?? [];
    const balanced = this.#options.loadBalancerPorts?.() ?? [];
    const loadBalancerPorts = balanced.flatMap((text) => parsePortRange(text) ?? []);
    return wish && planFirewall({ ...wish, loadBalancerPorts, mpi: { ports: MPI_PORTS, peers } });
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

  #isInOrder(observed: Ruleset | undefined, plan: Ruleset | undefined): boolean {
    if (isSameRuleset(observed, plan)) return true;
    return (
      this.#placed !== undefined &&
      isSameRuleset(this.#placed.plan, plan) &&
      isSameRuleset(this.#placed.listed, observed)
    );
  }
}

function chainOf(name: string): "input" | "forward" {
  return name === "forward" ? "forward" : "input";
}
