import { compareText } from "@cluster-os/std";
import type { BalancerPlacement, ServerAddress } from "../../distribution.ts";
import { StoredServers } from "../../placement.ts";
import { parseServersState, planServers } from "../../plan/balancer.ts";
import {
  balancedServers,
  renderBalancer,
  renderBalancerScript,
  withoutServers,
} from "../../render/haproxy.ts";
import { PATHS, UNITS } from "../../settings.ts";
import { systemctl } from "../host/programs.ts";
import type { Host } from "../host/host.ts";

/** The local balancer in front of the API servers. */
export class Balancer {
  readonly #host: Host;
  /** What it was last pointed at by this process, successfully. */
  #pointedAt: string | undefined;

  constructor(host: Host) {
    this.#host = host;
  }

  /**
   * Points it at these servers, and has it running. Told the same again it does nothing at all; told others it drops only connections
   * to those that are none any more.
   */
  async point(placement: BalancerPlacement, signal: AbortSignal): Promise<void> {
    const host = this.#host;
    const configuration = renderBalancer(placement, host.patience);
    if (configuration === this.#pointedAt) return;
    this.#pointedAt = undefined;
    const sorted = [...placement.servers].sort((left, right) => compareText(left.nodeName, right.nodeName));
    const list = `${JSON.stringify(sorted, undefined, 2)}\n`;
    const script = renderBalancerScript(host.patience);
    const [present, presentScript, presentList] = await Promise.all(
      [PATHS.balancerConfig, PATHS.balancerScript, PATHS.servers].map((path) => host.readFile(path)),
    );
    if (presentList === list && present === configuration && presentScript === script) {
      await systemctl({ host }, "start", UNITS.balancer, signal);
    } else {
      // The list is what says that haproxy has taken the file: until then it must not be there.
      await host.remove(PATHS.servers);
      // First what the configuration names: haproxy may be started at any time.
      await host.writeFile(PATHS.balancerScript, script, 0o644);
      await host.writeFile(PATHS.balancerConfig, configuration, 0o644);
      const isSameBesides =
        presentList !== undefined &&
        presentScript === script &&
        withoutServers(present ?? "") === withoutServers(configuration);
      // A reload keeps the listening socket, so that nobody is refused meanwhile, but ends every connection.
      if (!(isSameBesides && (await this.#change(placement.servers))))
        await systemctl({ host }, "reload-or-restart", UNITS.balancer, signal);
      await host.writeFile(PATHS.servers, list, 0o644);
    }
    this.#pointedAt = configuration;
  }

  /** Has the running haproxy lead to other servers; false if it does not in the end. */
  async #change(servers: readonly ServerAddress[]): Promise<boolean> {
    const { patience } = this.#host;
    const look = async (): Promise<readonly string[] | undefined> => {
      const state = await this.#host.converse(PATHS.balancerSocket, "show servers state");
      if (state === undefined) return undefined;
      return planServers(parseServersState(state), balancedServers(servers), patience);
    };
    const commands = await look();
    if (!commands) return false;
    if (commands.length > 0) await this.#host.converse(PATHS.balancerSocket, commands.join("; "));
    return (await look())?.length === 0;
  }

  /** The servers it was last pointed at, by an earlier process too. */
  async servers(): Promise<readonly ServerAddress[]> {
    const content = await this.#host.readFile(PATHS.servers);
    return content === undefined ? [] : StoredServers.parse(JSON.parse(content));
  }
}
