import { createHash } from "node:crypto";
import { describeError } from "@cluster-os/std";
import { KubernetesError } from "../../errors.ts";
import { K3S, K3S_UNITS } from "../../k3s-settings.ts";
import { attempt, type Context } from "../context.ts";
import { execute, systemctl } from "../host/programs.ts";
import { pollOn } from "../host/timeouts.ts";

type Kind = keyof typeof K3S_UNITS;

/** k3s unpacks itself, imports images and generates certificates before it reports that it is ready. */
const START_TIMEOUT_MS = 180_000;
const STOP_TIMEOUT_MS = 100_000;

/** The files that k3s reads only when it starts. */
const START_FILES = [K3S.config, K3S.kubeletDropIn, K3S.proxyEnvironment];

/** Starts k3s for a join or a role change, and stops it if it does not come up. */
export async function startK3s(context: Context, kind: Kind, signal: AbortSignal): Promise<void> {
  try {
    await startAndWait(context, kind, signal);
  } catch (error) {
    signal.throwIfAborted();
    // It would otherwise keep trying while the action is rolled back.
    await stopK3s(context, kind, signal).catch((cause: unknown) => {
      context.logger.warn("k3s could not be stopped either", { kind, reason: describeError(cause) });
    });
    throw error;
  }
}

/** A blocking `systemctl start` would fail at the first exit, but k3s exits on transient errors and relies on systemd's restarts. */
export async function startAndWait(context: Context, kind: Kind, signal: AbortSignal): Promise<void> {
  const unit = K3S_UNITS[kind];
  await startK3sNoWait(context, kind, "start", signal);
  try {
    const wait = { what: unit, timeoutMs: START_TIMEOUT_MS, everyMs: 500, signal };
    await pollOn(context.host, () => isUp(context, kind, signal), wait);
  } catch (cause) {
    signal.throwIfAborted();
    throw new KubernetesError(`k3s did not become ready; see "journalctl -u ${unit}"`, { cause });
  }
}

/** Starts k3s without waiting. After a power cut, a server becomes ready only once a majority of servers are running. */
export async function startK3sNoWait(
  context: Context,
  kind: Kind,
  verb: "start" | "restart",
  signal: AbortSignal,
): Promise<void> {
  const digest = await configurationDigest(context);
  await execute(context, "systemctl", ["--no-block", verb, K3S_UNITS[kind]], signal);
  await context.host.writeFile(K3S.startedWith, digest, 0o600);
}

/** Stops k3s. Its pods keep running. */
export async function stopK3s(context: Context, kind: Kind, signal: AbortSignal): Promise<void> {
  await systemctl(context, "stop", K3S_UNITS[kind], signal, STOP_TIMEOUT_MS);
}

/** Returns whether the unit is active. Unlike `context.isActive`, it never returns a state cached before a restart. */
export function isUp(context: Context, kind: Kind, signal: AbortSignal): Promise<boolean> {
  return attempt(context, "systemctl", ["is-active", "--quiet", K3S_UNITS[kind]], signal);
}

/** Whether the configuration has changed since this driver last started k3s. */
export async function isRestartPending(context: Context): Promise<boolean> {
  return (await context.host.readFile(K3S.startedWith)) !== (await configurationDigest(context));
}

/** Records that the running k3s needs no restart for the configuration on disk. */
export async function markConfigurationApplied(context: Context): Promise<void> {
  await context.host.writeFile(K3S.startedWith, await configurationDigest(context), 0o600);
}

async function configurationDigest({ host }: Context): Promise<string> {
  const contents = await Promise.all(START_FILES.map((path) => host.readFile(path)));
  return createHash("sha256").update(contents.join("\0")).digest("hex");
}
