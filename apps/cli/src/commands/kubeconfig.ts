import { API_LAN_PORT, ApiAccess, userNamespace } from "@cluster-os/api";
import { UsageError } from "@cluster-os/std";
import { Server } from "../cluster/server.ts";
import { command, type Command } from "../command-line/command.ts";
import { issueToken, requireEnabledUser, revokeTokens } from "./kubeconfig/credentials.ts";
import { closeApi, openApi, readAuthority } from "./kubeconfig/endpoint.ts";
import { renderKubeconfig } from "./kubeconfig/render.ts";

const SECONDS: Readonly<Record<string, number>> = { m: 60, h: 3600, d: 86_400 };

export const kubeconfig: Command = command({
  summary: "print a user's kubeconfig, for kubectl and helm on another computer",
  details: [
    "Run it as root on a server. Administrators get the whole cluster, other users the namespace user-NAME.",
    `The first kubeconfig opens port ${API_LAN_PORT} to the LAN, at a floating address that moves if its server fails.`,
  ],
  flags: {
    "--user NAME": "the user; required except with --close",
    "--expires-in TIME": "from 10m to 365d, in m, h or d (default: 90d)",
    "--address ADDRESS":
      "set the floating address for all users: an unused IPv4 address, dhcp (the initial default) or none",
    "--revoke": "revoke all of the user's kubeconfigs",
    "--close": "close the port and give up the address, until the next kubeconfig",
  },
  example: "--user ada --expires-in 30d",
  async run({ flags }, context) {
    const { user, address, revoke, close } = flags;
    const count = Object.keys(flags).length;
    if (close) {
      if (count > 1) throw new UsageError("--close takes no other option");
      await closeApi(await Server.find(context));
      context.stdout.write(`Port ${API_LAN_PORT} closes within seconds\n`);
      return;
    }
    if (user === undefined) throw new UsageError("--user NAME is missing");
    if (revoke) {
      if (count > 2) throw new UsageError("--revoke takes only --user");
      await revokeTokens(await Server.find(context), user);
      context.stdout.write(`The kubeconfigs of ${user} stop working within ten seconds\n`);
      return;
    }
    if (address !== "dhcp" && address !== "none" && !ApiAccess.safeParse({ address }).success)
      throw new UsageError(`--address must be an IPv4 address, dhcp or none, not "${address}"`);
    const seconds = parseLifetime(flags["expires-in"] ?? "90d");
    await issue(await Server.find(context), user, seconds, address);
  },
});

/** The port opens last, so a rejected request opens nothing. */
async function issue(
  server: Server,
  name: string,
  seconds: number,
  address: string | undefined,
): Promise<void> {
  const { stdout, stderr } = server.context;
  const user = await requireEnabledUser(server, name);
  const namespace = user.spec?.admin === true ? undefined : userNamespace(name);
  const { token, expirationTimestamp: expires } = await issueToken(server, user, namespace, seconds);
  const authority = await readAuthority(server);
  const endpoints = await openApi(server, address);
  stdout.write(renderKubeconfig({ user: name, namespace, token, expires, authority, endpoints }));
  const scope = namespace === undefined ? "the whole cluster" : `the namespace ${namespace}`;
  stderr.write(`This kubeconfig gives ${name} ${scope} until ${expires}. Keep it as secret as a password.\n`);
}

/** Kubernetes issues no token for less than ten minutes. */
function parseLifetime(text: string): number {
  const [, count, unit = ""] = /^([0-9]{1,6})([mhd])$/.exec(text) ?? [];
  const seconds = Number(count) * (SECONDS[unit] ?? 0);
  if (seconds >= 600 && seconds <= 365 * 86_400) return seconds;
  throw new UsageError(`--expires-in must be from 10m to 365d, for example 8h or 30d, not "${text}"`);
}
