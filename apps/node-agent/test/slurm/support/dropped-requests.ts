/**
 * Reloads slurmctld and rotates its completion log while some requests are dropped, and prints the result. Run it as root on a
 * disposable system.
 */
import { appendFile, chmod, copyFile, mkdir, readdir, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:net";
import type { SlurmConfig } from "@cluster-os/api";
import { renderConfig } from "@cluster-os/slurm";
import { silentLogger, Timeouts } from "@cluster-os/std";
import { waitFor } from "@cluster-os/std/drivers";
import { execa } from "execa";
import { rotateCompletions } from "../../../src/roles/slurm/drivers/completions.ts";
import { observeConfiguration } from "../../../src/roles/slurm/drivers/configuration.ts";
import { SLURM_PATHS } from "../../../src/roles/slurm/drivers/files.ts";
import { CONTROLLER_ENVIRONMENT, scontrol } from "../../../src/roles/slurm/drivers/programs.ts";
import { slurmDriver } from "../../../src/roles/slurm/drivers/slurm-driver.ts";
import { planConfig } from "../../../src/roles/slurm/configuration.ts";
import { fencer } from "../fixtures.ts";

/** While this file exists, the request that it names does not reach slurmctld. */
const DROP_FILE = "/run/lost";
const PROGRAMS = {
  systemctl: "echo Id=cluster-os-slurmctld.service; echo ActiveState=active",
  scontrol: `if [ "$1" = reconfigure ] && grep -qs reconfigure ${DROP_FILE}; then exit 1; fi; exec /usr/bin/scontrol "$@"`,
  setpriv: `if grep -qs signal ${DROP_FILE}; then exit 1; fi; exec /usr/bin/setpriv "$@"`,
};
const TRIAL = "/usr/lib/cluster-os/libexec/try-slurmctld";
const OWNERS = {
  munge: ["/etc/munge", "/run/munge", "/var/lib/munge", "/var/log/munge"],
  slurm: ["/run/slurmctld", "/var/log/slurm", SLURM_PATHS.state],
};

const signal = AbortSignal.timeout(100_000);
const timeouts = Timeouts.DEFAULT;
const driver = slurmDriver(silentLogger, timeouts);
let pid = 0;

async function prepare(): Promise<void> {
  process.env["PATH"] = "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
  for (const [name, text] of Object.entries(PROGRAMS))
    await writeFile(`/usr/local/bin/${name}`, `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  await mkdir(new URL(".", `file://${TRIAL}`), { recursive: true });
  await copyFile(new URL("../../../../../infra/systemd/libexec/try-slurmctld", import.meta.url), TRIAL);
  await chmod(TRIAL, 0o755);
  for (const directory of [
    ...Object.values(OWNERS).flat(),
    SLURM_PATHS.controller,
    "/run/cluster-os-slurmctld",
  ])
    await mkdir(directory, { recursive: true });
  await writeFile("/etc/munge/munge.key", new Uint8Array(128).fill(7), { mode: 0o400 });
  for (const [user, directories] of Object.entries(OWNERS))
    await execa("chown", ["-R", `${user}:${user}`, ...directories]);
  await execa("setpriv", ["--reuid=munge", "--regid=munge", "--clear-groups", "munged"]);
  createServer((socket) => socket.end(`${JSON.stringify(fencer({ pid }))}\n`)).listen(
    "/run/cluster-os-slurmctld/fence.sock",
  );
}

async function startSlurmctld(): Promise<void> {
  const args = ["--reuid=slurm", "--regid=slurm", "--clear-groups", "slurmctld", "-D"];
  pid = execa("setpriv", args, { reject: false, env: CONTROLLER_ENVIRONMENT }).pid ?? 0;
  const responds = async () => !(await scontrol(["ping"], timeouts, signal)).failed;
  await waitFor(responds, { what: "slurmctld", timeoutMs: 30_000, signal });
}

/** Runs one reconcile pass of node-agent. Resolves with whether it had work to do. */
async function reconcile(desired: SlurmConfig): Promise<boolean> {
  const state = pid === 0 ? "waiting" : "running";
  const observed = { ...(await observeConfiguration()), fencer: fencer({ pid, state }) };
  const [action] = planConfig(observed, desired, "leads");
  if (action) await driver.applyControllerAction(action, signal);
  return action !== undefined;
}

async function settle(desired: SlurmConfig): Promise<void> {
  while (await reconcile(desired)) signal.throwIfAborted();
}

async function dropping(what: "reconfigure" | "signal", action: () => Promise<unknown>): Promise<void> {
  await writeFile(DROP_FILE, what);
  await action().catch(() => undefined);
  await rm(DROP_FILE);
}

async function killWait(): Promise<string | undefined> {
  const { stdout } = await execa("scontrol", ["show", "config"], { env: CONTROLLER_ENVIRONMENT });
  return /^KillWait\s+= (\d+)/m.exec(stdout)?.[1];
}

const [first, second] = ["31", "32"].map((value) =>
  renderConfig("default", { extraConfiguration: [{ name: "KillWait", value }] }, []),
) as [SlurmConfig, SlurmConfig];
await prepare();
await settle(first);
await startSlurmctld();
await settle(first);
// slurmctld loads it late, after the request has timed out.
await dropping("reconfigure", () => reconcile(second));
await scontrol(["reconfigure"], timeouts, signal);
const late = await killWait();
await dropping("reconfigure", () => reconcile(first));
await settle(first);
const afterwards = await killWait();

await appendFile(`${SLURM_PATHS.state}/completions`, "x".repeat(200_000));
await dropping("signal", () => rotateCompletions(timeouts, signal));
const files = await readdir(SLURM_PATHS.state);
await rotateCompletions(timeouts, signal);
const exists = async () => (await readdir(SLURM_PATHS.state)).includes("completions");
const isNew = await waitFor(exists, { what: "a new file", timeoutMs: 5000, signal }).catch(() => false);
console.log(
  JSON.stringify({
    late,
    afterwards,
    rotated: files.filter((name) => name.startsWith("completions")),
    isNew,
  }),
);
process.exit();
