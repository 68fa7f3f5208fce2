/** The JupyterHub output of `status`, `up` and `open`. */
import {
  describeUnknown,
  findCondition,
  jupyterHubUrl,
  type JupyterConsole,
  type JupyterHubObject,
} from "@cluster-os/api";
import { waitFor } from "@cluster-os/std/drivers";
import type { Context } from "../../cluster/context.ts";
import type { Host } from "../../cluster/hosts.ts";
import { hasJupyter, readConsole, readJupyterHub } from "../../cluster/jupyter.ts";
import { readOverview } from "../../cluster/overview.ts";

/** The default port of `open` on a lab's host. */
export const OPEN_PORT = 8443;
const FIRST_START_MS = 300_000;

/** Empty if the package is not installed. `doubt` replaces the state that the operator has reported. */
export async function describeJupyter(
  host: Host | undefined,
  nowMs: number,
  doubt?: string,
): Promise<string> {
  if (host === undefined || !(await hasJupyter(host))) return "";
  const [shown, hub] = await Promise.all([readConsole(host), readJupyterHub(host)]);
  return summarize(shown, hub, hub ? stateOf(hub, doubt) : (await readOverview(host, nowMs))?.hub);
}

function stateOf({ status }: JupyterHubObject, doubt: string | undefined): string {
  const ready = findCondition(status?.conditions, "Ready");
  if (ready?.status === "Unknown") return describeUnknown(ready);
  if (doubt !== undefined) return doubt;
  return ready?.status === "True" ? "ready" : `not ready (${ready?.message || "starting"})`;
}

function summarize(
  shown: JupyterConsole | undefined,
  hub: JupyterHubObject | undefined,
  state: string | undefined,
): string {
  const url = shown?.url ?? (hub && jupyterHubUrl(hub.spec));
  if (url === undefined) return "JupyterHub: not set up yet, or this command is not run as root\n";
  return [
    `JupyterHub: ${url}${state ? `, ${state}` : ""}\n`,
    shown?.caFingerprint === undefined ? "" : `  CA SHA-256: ${shown.caFingerprint}\n`,
    shown?.setupCode === undefined
      ? ""
      : `  Setup code: ${shown.setupCode} (creates the first administrator)\n`,
  ].join("");
}

/** For `up` and `open`. Output that is not a terminal is often a log, so it does not get the setup code. */
export async function describeLogin(host: Host, { stdout, program }: Context): Promise<string> {
  const { caFingerprint, setupCode } = (await readConsole(host)) ?? {};
  const login =
    setupCode !== undefined && stdout.isTerminal
      ? `Create the first administrator with the setup code ${setupCode}.\n`
      : `Log in with your password. Until there is an administrator, \`${program} status\` shows a setup code.\n`;
  return caFingerprint === undefined
    ? login
    : `${login}The browser warns until you trust the cluster's CA (/hub/ca.crt). Its SHA-256 fingerprint:\n  ${caFingerprint}\n`;
}

/** The last step of `up`. It waits for the hub only on a terminal, and a slow hub is not a failure. */
export async function showFirstLogin(server: Host, context: Context): Promise<void> {
  if (!(await hasJupyter(server))) return;
  const { stdout, program, pollMs } = context;
  if (stdout.isTerminal) {
    stdout.write("\nWaiting for JupyterHub ...\n");
    const isReady = async (): Promise<boolean> =>
      findCondition((await readJupyterHub(server))?.status?.conditions, "Ready")?.status === "True";
    await waitFor(isReady, { what: "JupyterHub", timeoutMs: FIRST_START_MS, everyMs: 4 * pollMs }).catch(() =>
      stdout.write(`JupyterHub is not ready yet; \`${program} status\` shows why.\n`),
    );
  }
  stdout.write(`\nFor notebooks, run \`${program} open\` and open the address that it prints.\n`);
  stdout.write(await describeLogin(server, context));
}
