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
import { timeoutsOf } from "../host/timeouts.ts";

/** The local balancer in front of the API servers. */
export class Balancer {
  readonly #host: Host;
  /** The last configuration that this process applied successfully. */
  #appliedConfiguration: string | undefined;

  constructor(host: Host) {
    this.#host = host;
  }

  /**
   * Sets the balancer's servers and starts it if necessary. An unchanged configuration has no effect. A changed server list
   * closes only the connections to removed servers.
   */
  async configure(placement: BalancerPlacement, signal: AbortSignal): Promise<void> {
    const host = this.#host;
    const configuration = renderBalancer(placement, timeoutsOf(host));
    if (configuration === this.#appliedConfiguration) return;
    this.#appliedConfiguration = undefined;
    const sorted = [...placement.servers].sort((left, right) => compareText(left.nodeName, right.nodeName));
    const list = `${JSON.stringify(sorted, undefined, 2)}\n`;
    const script = renderBalancerScript(timeoutsOf(host));
    const [present, presentScript, presentList] = await Promise.all(
      [PATHS.balancerConfig, PATHS.balancerScript, PATHS.servers].map((path) => host.readFile(path)),
    );
    if (presentList === list && present === configuration && presentScript === script) {
      await systemctl({ host }, "start", UNITS.balancer, signal);
    } else {
      // The list file marks that HAProxy has loaded the configuration, so it must not exist until then.
      await host.remove(PATHS.servers);
      // Write the script before the configuration that loads it, because HAProxy may start at any time.
      await host.writeFile(PATHS.balancerScript, script, 0o644);
      await host.writeFile(PATHS.balancerConfig, configuration, 0o644);
      const isSameExceptServers =
        presentList !== undefined &&
        presentScript === script &&
        withoutServers(present ?? "") === withoutServers(configuration);
      // A reload keeps the listening socket, so no new connection is rejected, but it closes all existing ones.
      if (!(isSameExceptServers && (await this.#change(placement.servers))))
        await systemctl({ host }, "reload-or-restart", UNITS.balancer, signal);
      await host.writeFile(PATHS.servers, list, 0o644);
    }
    this.#appliedConfiguration = configuration;
  }

  /** Changes the running HAProxy's servers through its runtime API. Returns false if they still differ afterwards. */
  async #change(servers: readonly ServerAddress[]): Promise<boolean> {
    const timeouts = timeoutsOf(this.#host);
    const pendingCommands = async (): Promise<readonly string[] | undefined> => {
      const state = await this.#host.converse(PATHS.balancerSocket, "show servers state");
      if (state === undefined) return undefined;
      return planServers(parseServersState(state), balancedServers(servers), timeouts);
    };
    const commands = await pendingCommands();
    if (!commands) return false;
    if (commands.length > 0) await this.#host.converse(PATHS.balancerSocket, commands.join("; "));
    return (await pendingCommands())?.length === 0;
  }

  /** Returns the last configured servers, even if an earlier process set them. */
  async servers(): Promise<readonly ServerAddress[]> {
    const content = await this.#host.readFile(PATHS.servers);
    return content === undefined ? [] : StoredServers.parse(JSON.parse(content));
  }
}
