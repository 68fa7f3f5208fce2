import { repeat } from "@cluster-os/reconcile/drivers";
import type { AgentCertificateAnswer, NodeStatus } from "@cluster-os/api";
import type { Clock, Logger, Rng } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import { Access, type Credentials } from "./access.ts";
import type { AgentKube } from "./kube.ts";
import { Reporter, type MachineReader } from "./report/reporter.ts";
import type { OpenRole, RoleContext, RoleName } from "./roles/role.ts";
import { Roles } from "./roles/roles.ts";
import { openSlurmRole, type SlurmParts } from "./roles/slurm/index.ts";
import { Watches } from "./roles/watches.ts";

/** This machine's bootstrap, as far as node-agent asks it. */
export interface Bootstrap {
  status(signal: AbortSignal): Promise<NodeStatus>;
  agentCertificate(
    request: { readonly csrPem: string },
    signal: AbortSignal,
  ): Promise<AgentCertificateAnswer>;
}

export interface AgentOptions {
  readonly bootstrap: Bootstrap;
  readonly machine: MachineReader;
  /** SLURM on this machine; absent where it is not installed. */
  readonly slurm?: SlurmParts;
  /** The other roles. */
  readonly roles?: { readonly [Name in RoleName]?: OpenRole };
  readonly openKube: (credentials: Credentials) => AgentKube;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
  readonly pace?: Partial<AgentPace>;
  /** How many times slower than usual the machine is: its Lease lives that much longer. Default 1. */
  readonly patience?: number;
}

/** Milliseconds between the rounds of each loop. */
export interface AgentPace {
  /** Whether the certificate is due. */
  readonly accessMs: number;
  /** Renewal of the Lease: a third of its life, so that two may fail in a row. */
  readonly heartbeatMs: number;
  readonly reportMs: number;
  /**
   * How long the first heartbeat waits for the first report, so that it does not revive conditions from before a reboot.
   * The limit keeps the Lease from expiring when node-agent merely restarts.
   */
  readonly firstReportMs: number;
  /** How often the API is asked whether the ClusterNode is still as it was left. */
  readonly rereadMs: number;
  /** Looks for changes of SLURM, and at the controller's Lease. Not slowed by patience: a switch of keys has its instant. */
  readonly slurmMs: number;
  /** The same while this machine makes SLURM's controller run. */
  readonly takeOverMs: number;
}

const PACE: AgentPace = {
  accessMs: 2000,
  heartbeatMs: 5000,
  reportMs: 5000,
  firstReportMs: 3000,
  rereadMs: 30_000,
  slurmMs: 500,
  takeOverMs: 100,
};

/**
 * Runs three independent loops until `signal` is aborted: keep access to the API, renew the node's Lease, and report its
 * status. The loops of the installed roles run beside them.
 */
export async function runAgent(options: AgentOptions, signal: AbortSignal): Promise<void> {
  const { bootstrap, machine, slurm, clock, rng, logger, patience = 1 } = options;
  const pace = { ...PACE, ...options.pace };
  using access: Access = new Access({
    nodeName: async (until) => (await bootstrap.status(until)).name,
    askForCertificate: (csrPem, until) => bootstrap.agentCertificate({ csrPem }, until),
    openKube: (credentials) => {
      const kube = options.openKube(credentials);
      watches.connect(kube.client);
      return kube;
    },
    clock,
    rng,
    logger,
  });
  using watches = new Watches({ clock, rng, logger });
  const roles = new Roles({ clock, rng, logger });
  const reporter = new Reporter({
    machine,
    bootstrapStatus: (until) => bootstrap.status(until),
    roles: () => roles.reports(),
    rereadMs: pace.rereadMs * patience,
    patience,
    clock,
    logger,
  });
  const context: RoleContext = {
    self: async (until) => {
      const { name, address, mesh } = await reporter.bootstrap(until);
      return { name, address, meshNetwork: mesh?.network };
    },
    watch: (resource, name) => watches.watch(resource, name),
    watchAll: (resource) => watches.watchAll(resource),
    useClient: (act) => access.use((kube) => act(kube.client)),
    clock,
    rng,
    logger,
    patience,
  };
  const openSlurm: OpenRole = async () =>
    slurm &&
    openSlurmRole(context, {
      ...slurm,
      credentials: () => access.credentials,
      meshAddressOf: (name) => reporter.meshAddressOf(name),
      useKube: (act) => access.use((kube) => act(kube.slurm())),
      waitingFor: () => roles.notReadyForJobs(),
      pace,
    });
  const openers = Object.entries({ slurm: openSlurm, ...options.roles }) as [RoleName, OpenRole][];
  await Promise.all(openers.map(([name, open]) => roles.open(name, open, context)));

  const loop = (name: string, everyMs: number, round: (until: AbortSignal) => Promise<void>) =>
    repeat({ name, everyMs: everyMs * patience, round, clock, rng, logger }, signal);
  const heartbeat = (until: AbortSignal) => access.use((kube) => kube.renewLease(clock.wallTime(), until));
  const reported = new AbortController();
  const report = (until: AbortSignal) =>
    access.use(async (kube) => {
      await reporter.round(kube, until);
      reported.abort();
    });
  const firstReport = () =>
    delay(pace.firstReportMs * patience, AbortSignal.any([signal, reported.signal])).catch(() => undefined);
  const keepAccess = loop("access", pace.accessMs, (until) => access.round(until));
  await access.opened(signal);
  await Promise.all([
    keepAccess,
    firstReport().then(() => loop("heartbeat", pace.heartbeatMs, heartbeat)),
    loop("report", pace.reportMs, report),
    roles.run(signal),
  ]);
}
