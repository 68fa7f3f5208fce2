import { isDeepStrictEqual } from "node:util";
import { describeError } from "@cluster-os/std";
import type { BasePlacement, OpenPorts } from "../../distribution.ts";
import { renderCniConfig } from "../../render/cni.ts";
import { PATHS } from "../../settings.ts";
import { attempt, type Context } from "../context.ts";
import { execute } from "../host/programs.ts";
import { readPlacement } from "../kubeadm/host-setup.ts";
import { repairPodRules, restoreProxyRules, setNodePorts } from "./packet-rules.ts";
import { timeoutsOf } from "../host/timeouts.ts";

/** Files and /proc are cheap to read. Packet rules need a process for each chain, so they are checked less often. */
const CHECK_MS = 8_000;
/** After `iptables -F`, kube-proxy needs up to 30 s more to write its rules, and Services must return within a minute. */
const RULES_MS = 25_000;

/** systemd keeps a link here for each service that is neither inactive nor failed. */
const UNIT_LINKS = "/run/systemd/units";

const POD_BRIDGE = "cni0";
const BRIDGE_FILTER = "net.bridge.bridge-nf-call-iptables";

/** IFF_UP in /sys/class/net/NAME/flags. */
const IS_UP = 1;

/** What differs between the distributions. */
export interface RepairTargets {
  /** The units that must run on this node. */
  readonly units: () => Promise<readonly string[]>;
  /** Additional files to maintain, as content by path. */
  readonly files: (placement: BasePlacement) => Promise<Readonly<Record<string, string>>>;
}

/** Restores the host state that Kubernetes depends on after another program changed it. See `Distribution.repair`. */
export class HostRepair {
  readonly #context: Context;
  readonly #targets: RepairTargets;
  /** The last error of each failing check, so that it is logged once. */
  readonly #errors = new Map<string, string>();
  #checkedAt = -Infinity;
  #rulesCheckedAt = -Infinity;
  #openPorts: readonly OpenPorts[] = [];
  #stoppedUnits: readonly string[] = [];
  #hadBridgeFilter = false;
  #awaitsProxyRules = false;
  /** True at first, because an earlier process may have left rules. */
  #mayHavePortRules = true;

  constructor(context: Context, targets: RepairTargets) {
    this.#context = context;
    this.#targets = targets;
  }

  /** Returns the milliseconds until the next check is due. */
  async reconcile(
    openPorts: readonly OpenPorts[],
    signal: AbortSignal,
    mayLackRules = false,
  ): Promise<number> {
    const { clock, host } = this.#context;
    const now = clock.now();
    const checkMs = Math.min(timeoutsOf(host).ms(CHECK_MS), RULES_MS);
    if (mayLackRules || !isDeepStrictEqual(openPorts, this.#openPorts)) this.#rulesCheckedAt = -Infinity;
    if (now - this.#checkedAt < checkMs) return this.#checkedAt + checkMs - now;
    this.#checkedAt = now;
    const placement = await readPlacement(this.#context);
    await this.#check("kernel parameters", signal, () => this.#kernelParameters(signal));
    await this.#check("files", signal, () => this.#files(placement));
    await this.#check("pod bridge", signal, () => this.#bridge(signal));
    await this.#check("units", signal, () => this.#units(signal));
    const hasFailed = this.#errors.has("pod rules") || this.#errors.has("node ports");
    // Up to one check early, because the next call that is not skipped would be late.
    if (hasFailed || now - this.#rulesCheckedAt >= RULES_MS - checkMs) {
      this.#openPorts = openPorts;
      this.#rulesCheckedAt = now;
      await this.#check("pod rules", signal, () => this.#podRules(placement, signal));
      await this.#check("node ports", signal, () => this.#nodePorts(openPorts, signal));
    }
    const isPending = this.#stoppedUnits.length > 0 || this.#errors.size > 0;
    return isPending ? checkMs : Math.max(checkMs, this.#rulesCheckedAt + RULES_MS - now);
  }

  /** A check that fails does not keep the others from running. */
  async #check(check: string, signal: AbortSignal, run: () => Promise<void>): Promise<void> {
    try {
      await run();
      this.#errors.delete(check);
    } catch (cause) {
      signal.throwIfAborted();
      const error = describeError(cause);
      if (this.#errors.get(check) !== error)
        this.#context.logger.warn("could not repair the host; trying again", { check, error });
      this.#errors.set(check, error);
    }
  }

  async #kernelParameters(signal: AbortSignal): Promise<void> {
    const { host, logger, meshInterface } = this.#context;
    const read = async (name: string): Promise<string | undefined> =>
      (await host.readFile(`/proc/sys/${name.replaceAll(".", "/")}`))?.trim();
    // Only where the module was loaded before: some kernels do not have it.
    if ((await read(BRIDGE_FILTER)) !== undefined) this.#hadBridgeFilter = true;
    else if (this.#hadBridgeFilter) {
      await execute(this.#context, "modprobe", ["br_netfilter"], signal);
      logger.info("loaded a kernel module that pods need", { module: "br_netfilter" });
    }
    const perInterface = [meshInterface, POD_BRIDGE].map((name) => `net.ipv4.conf.${name}.forwarding`);
    for (const parameter of ["net.ipv4.ip_forward", ...perInterface, BRIDGE_FILTER]) {
      const found = await read(parameter);
      if (found === undefined || found === "1") continue;
      await host.setKernelParameter(parameter, "1");
      logger.info("restored a kernel parameter that pods need", { parameter, found });
    }
  }

  async #files(placement: BasePlacement): Promise<void> {
    const { host, logger } = this.#context;
    const files = {
      [PATHS.cniConfig]: renderCniConfig(placement),
      ...(await this.#targets.files(placement)),
    };
    for (const [path, content] of Object.entries(files)) {
      if (await host.writeFile(path, content, 0o644)) logger.info("rewrote a file that differed", { path });
    }
    // containerd uses the first network configuration in alphabetical order.
    for (const name of await host.list(PATHS.cniDirectory)) {
      const path = `${PATHS.cniDirectory}/${name}`;
      if (path >= PATHS.cniConfig || !/\.(conf|conflist|json)$/.test(name)) continue;
      await host.move(path, `${path}.disabled`);
      logger.warn("disabled a CNI configuration that would replace the pod network", { path });
    }
  }

  async #bridge(signal: AbortSignal): Promise<void> {
    const flags = await this.#context.host.readFile(`/sys/class/net/${POD_BRIDGE}/flags`);
    if (flags === undefined || (Number(flags) & IS_UP) !== 0) return;
    await execute(this.#context, "ip", ["link", "set", POD_BRIDGE, "up"], signal);
    this.#context.logger.info("brought the pod bridge up again", { interface: POD_BRIDGE });
  }

  /** Starts a unit that was stopped at two checks in a row, so that a package upgrade can stop and start it undisturbed. */
  async #units(signal: AbortSignal): Promise<void> {
    const context = this.#context;
    const links = await context.host.list(UNIT_LINKS);
    const stoppedBefore = this.#stoppedUnits;
    this.#stoppedUnits = (await this.#targets.units()).filter(
      (unit) => !links.includes(`invocation:${unit}`),
    );
    for (const unit of this.#stoppedUnits.filter((name) => stoppedBefore.includes(name))) {
      if (await attempt(context, "systemctl", ["is-active", "--quiet", unit], signal)) continue;
      await this.#check(unit, signal, async () => {
        await execute(context, "systemctl", ["--no-block", "start", unit], signal);
        context.logger.info("started a unit that was stopped", { unit });
      });
    }
  }

  async #podRules(placement: BasePlacement, signal: AbortSignal): Promise<void> {
    const { isRepaired, isProxyFlushed } = await repairPodRules(this.#context, placement, signal);
    if (isRepaired) this.#context.logger.info("restored the pods' forwarding and masquerading rules");
    this.#awaitsProxyRules =
      isProxyFlushed || (this.#awaitsProxyRules && !(await restoreProxyRules(this.#context, signal)));
  }

  async #nodePorts(openPorts: readonly OpenPorts[], signal: AbortSignal): Promise<void> {
    if (openPorts.length === 0 && !this.#mayHavePortRules) return;
    this.#mayHavePortRules = true;
    if (await setNodePorts(this.#context, openPorts, signal)) {
      const ports = openPorts.map(({ protocol, first, last }) => `${first}-${last}/${protocol}`);
      this.#context.logger.info("set the rules that forward open ports to NodePort Services", { ports });
    }
    this.#mayHavePortRules = openPorts.length > 0;
  }
}
