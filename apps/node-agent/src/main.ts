/** node-agent: reports this machine as a ClusterNode. systemd unit cluster-os-node-agent. */
import { LocalApiClient } from "@cluster-os/api/drivers";
import { readCapabilities, readVersions } from "@cluster-os/hardware";
import {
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
import { askPatience } from "./drivers/patience.ts";
import { openAccountsRole } from "./roles/accounts/index.ts";
import { openEnvironmentsRole } from "./roles/environments/index.ts";
import { openJupyterRole } from "./roles/jupyter/index.ts";
import { CheckedHost } from "./roles/slurm/checks/host.ts";
import { openSlurmState } from "./roles/slurm/drivers/state.ts";
import { hasSlurm, slurmMachine } from "./roles/slurm/drivers/machine.ts";
import { openStorageRole } from "./roles/storage/index.ts";

/** Read by cluster-os-console. */
const READY_FILE = "/run/cluster-os/ready.json";

const logger = createLogger({ level: process.env["CLUSTER_OS_LOG_LEVEL"] ?? "info" });

const stopping = new AbortController();
const { signal } = stopping;
onShutdown((name) => stopping.abort(new Error(`received ${name}: shutting down`)));
const shared = { clock: systemClock, rng: systemRng, logger };

logger.info("node-agent started", { pid: process.pid });
const patience = await askPatience(shared, signal);
// The kubelet reports the content of the same file as the Node's bootID.
const bootId = (await readFileIfExists("/proc/sys/kernel/random/boot_id"))?.toString("utf8").trim();
await runAgent(
  {
    bootstrap: new LocalApiClient({ patience }),
    machine: {
      capabilities: () => readCapabilities("/"),
      versions: () => readVersions("/"),
      isKubeletHealthy: (until) => isKubeletHealthy(KUBELET_HEALTH_URL, until, patience),
      clock: async (until) => ({ tracking: await readTracking(until), canSetClock: await canSetClock() }),
      showReady: (ready) => writeFileIfChanged(READY_FILE, JSON.stringify(ready ?? {}), { mode: 0o644 }),
    },
    openKube: (credentials) => openKube(credentials, { ...shared, patience, bootId }),
    ...((await hasSlurm()) && {
      slurm: { machine: slurmMachine(logger), host: new CheckedHost(), openState: openSlurmState },
    }),
    roles: {
      accounts: openAccountsRole,
      storage: openStorageRole,
      jupyter: openJupyterRole,
      environments: openEnvironmentsRole,
    },
    patience,
    ...shared,
  },
  signal,
);
logger.info("node-agent stopped");
