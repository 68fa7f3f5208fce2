import { isDeepStrictEqual } from "node:util";
import { SLURM_CONTROLLER_ALIAS, type SlurmClusterSpec, type SlurmNodeSettings } from "@cluster-os/api";
import { slurmdVariables } from "@cluster-os/slurm";

const MARK = "# cluster-os: slurm";

/** The keys of auth/slurm. Only SLURM's daemons read them; users' commands go through sackd's socket. */
export const JWKS_PATH = "/etc/slurm/slurm.jwks";

export type Signer = SlurmClusterSpec["auth"];

/**
 * Points a daemon at the keys of auth/slurm, which it would otherwise expect beside slurm.conf. It is empty for munge, because
 * SLURM uses auth/slurm whenever the variable is set, regardless of slurm.conf (seen with 24.11.5).
 */
export const signerEnvironment = (auth: Signer): Readonly<Record<string, string>> =>
  auth === "slurm" ? { SLURM_SACK_JWKS: JWKS_PATH } : {};

const environmentOf = (auth: Signer, lines: readonly string[] = []): string => {
  const ofSigner = Object.entries(signerEnvironment(auth)).map(([name, value]) => `${name}=${value}`);
  return ["# Written by node-agent; a change here is lost.", ...lines, ...ofSigner, ""].join("\n");
};

/** The environment of the units of slurmctld and slurmdbd. */
export function daemonEnvironment(auth: Signer): string {
  return environmentOf(auth);
}

/**
 * /etc/hosts with the controller's name, and a name for 0.0.0.0: slurmd looks that up at startup, and waits ten seconds
 * if no name server responds. Without an address, as during an election, the controller's line is kept.
 *
 * A correct file is returned unchanged, wherever the lines are, because bootstrap maintains lines in it too.
 */
export function withSlurmNames(hosts: string, controllerAddress: string | undefined): string {
  const lines = hosts.split("\n");
  const own = lines.filter((line) => line.endsWith(MARK));
  const address = controllerAddress ?? controllerAddressIn(hosts);
  const controller = address === undefined ? [] : [`${address} ${SLURM_CONTROLLER_ALIAS} ${MARK}`];
  const desired = [...controller, `0.0.0.0 anyaddr ${MARK}`];
  const others = lines.filter((line) => !line.endsWith(MARK));
  const kept = address === undefined ? others : others.flatMap(withoutControllerName);
  if (isDeepStrictEqual(own, desired) && isDeepStrictEqual(kept, others)) return hosts;
  while (kept.at(-1) === "") kept.pop();
  return [...kept, ...desired, ""].join("\n");
}

/** The controller's address in the line that {@link withSlurmNames} wrote. */
export function controllerAddressIn(hosts: string): string | undefined {
  const line = hosts.split("\n").find((one) => one.endsWith(` ${SLURM_CONTROLLER_ALIAS} ${MARK}`));
  return line?.split(" ")[0];
}

/** Another line with the controller's name, such as ours without its comment, would still be used after a failover. */
function withoutControllerName(line: string): readonly string[] {
  const [entry = "", ...comment] = line.split("#");
  const words = entry.trim().split(/\s+/);
  if (!words.includes(SLURM_CONTROLLER_ALIAS)) return [line];
  const rest = words.filter((word) => word !== SLURM_CONTROLLER_ALIAS);
  return rest.length > 1
    ? [[...rest, ...(comment.length > 0 ? [`#${comment.join("#")}`] : [])].join(" ")]
    : [];
}

/** The environment of slurmd's unit. slurmd registers itself under the node's name, whatever the host name is. */
export function slurmdEnvironment(nodeName: string, settings: SlurmNodeSettings, auth: Signer): string {
  return environmentOf(auth, slurmdVariables(nodeName, settings));
}
