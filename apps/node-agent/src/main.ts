/** node-agent: reports this node as a ClusterNode. systemd unit cluster-os-node-agent. */
import { utimes } from "node:fs/promises";
import { LocalApiClient } from "@cluster-os/api/drivers";
import { readCapabilities, readVersions } from "@cluster-os/hardware";
import { systemUnits } from "@cluster-os/host";
import {
  checkStateDirectory,
  createLogger,
  onShutdown,
  readFileIfExists,
  systemClock,
  systemRng,
  writeFileIfChanged,
} from "@cluster-os/std/drivers";
import { canSetClock, readTracking } from "@cluster-os/time/drivers";
import { runAgent } from "./agent.ts";
import { openKube } from "./drivers/kube.ts";
import { isKubeletHealthy, KUBELET_HEALTH_URL } from "./drivers/kubelet.ts";
import { queryTimeouts } from "./drivers/timeout-scale.ts";
import { openAccountsRole } from "./roles/accounts/index.ts";
import { openEnvironmentsRole } from "./roles/environments/index.ts";
import { frontDoorRoles } from "./roles/ingress/role.ts";
import { openMountsRole } from "./roles/mounts/role.ts";
import { openSlurmRole } from "./roles/slurm/index.ts";
import { openStorageRole } from "./roles/storage/index.ts";

/** Read by cluster-os-console, which takes its age from the modification time. */
const READY_FILE = "/run/cluster-os/ready.json";

const logger = createLogger({ level: process.env["CLUSTER_OS_LOG_LEVEL"] ?? "info" });

const stopping = new AbortController();
const { signal } = stopping;
onShutdown((name) => stopping.abort(new Error(`received ${name}: shutting down`)));
const shared = { clock: systemClock, rng: systemRng, logger };

logger.info("node-agent started", { pid: process.pid });
for (const name of ["cluster-os", "cluster-os-accounts", "cluster-os-storage", "cluster-os-environments"])
  await checkStateDirectory(`/var/lib/${name}`);
const timeouts = await queryTimeouts(shared, signal);
systemUnits.timeouts = timeouts;
// The kubelet reports the content of the same file as the Node's bootID.
const bootId = (await readFileIfExists("/proc/sys/kernel/random/boot_id"))?.toString("utf8").trim();
await runAgent(
  {
    bootstrap: new LocalApiClient({ timeouts }),
    host: {
      capabilities: () => readCapabilities("/"),
      versions: () => readVersions("/"),
      isKubeletHealthy: (until) => isKubeletHealthy(KUBELET_HEALTH_URL, until, timeouts),
      clock: async (until) => ({
        tracking: await readTracking(until, timeouts),
        canSetClock: await canSetClock(),
      }),
      chronyRun: () => systemUnits.invocation("chrony.service"),
      showReady: async (ready) => {
        await writeFileIfChanged(READY_FILE, JSON.stringify(ready ?? {}), { mode: 0o644 });
        const seconds = systemClock.wallTime() / 1000;
        await utimes(READY_FILE, seconds, seconds);
      },
    },
    openKube: (credentials) => openKube(credentials, { timeouts, bootId }),
    roles: {
      slurm: openSlurmRole,
      accounts: openAccountsRole,
      storage: openStorageRole,
      ...frontDoorRoles(),
      environments: openEnvironmentsRole,
      mounts: openMountsRole,
    },
    timeouts,
    ...shared,
  },
  signal,
);
logger.info("node-agent stopped");
