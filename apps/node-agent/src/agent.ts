import { distinct } from "@cluster-os/reconcile";
import { repeat, type LoopSpec } from "@cluster-os/reconcile/drivers";
import type { AgentCertificateResponse, NodeStatus } from "@cluster-os/api";
import { Timeouts, type Clock, type Logger, type Rng } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import { Access, type Credentials } from "./access.ts";
import type { AgentKube } from "./kube.ts";
import { Reporter, selfOf, type HostReader } from "./report/reporter.ts";
import type { OpenRole, RoleContext, RoleName } from "./roles/role.ts";
import { Roles } from "./roles/roles.ts";
import { Watches } from "./roles/watches.ts";
import { throttled } from "./throttled.ts";

/** The part of bootstrap's local API that node-agent uses. */
export interface Bootstrap {
  status(signal: AbortSignal): Promise<NodeStatus>;
  agentCertificate(
    request: { readonly csrPem: string },
    signal: AbortSignal,
  ): Promise<AgentCertificateResponse>;
}

export interface AgentOptions {
  readonly bootstrap: Bootstrap;
  readonly host: HostReader;
  readonly roles?: { readonly [Name in RoleName]?: OpenRole };
  readonly openKube: (credentials: Credentials) => AgentKube;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
  readonly pace?: Partial<AgentPace>;
  readonly timeouts?: Timeouts;
}

/** Milliseconds between the passes of each loop. */
export interface AgentPace {
  /** The shortest time between two requests for a certificate. */
  readonly accessMs: number;
  /** A third of the Lease's duration, so that two may fail in a row. */
  readonly heartbeatMs: number;
  /** How often bootstrap and the kubelet are queried. A change in a role is reported without waiting for that. */
  readonly reportMs: number;
  /**
   * How long the first heartbeat waits for the first report, so that it does not revive conditions from before a reboot.
   * The limit keeps the Lease from expiring when node-agent merely restarts.
   */
  readonly firstReportMs: number;
  /** How often the ClusterNode is read again. */
  readonly rereadMs: number;
}

const PACE: AgentPace = {
  accessMs: 2000,
  heartbeatMs: 5000,
  reportMs: 5000,
  firstReportMs: 3000,
  rereadMs: 30_000,
};

/** Limits the writes of a role whose status changes all the time. */
const ROLE_REPORT_MS = 2000;

/**
 * Runs three independent loops until `signal` is aborted: renew the client certificate, renew the node's Lease, and report its
 * status. The loops of the installed roles run beside them.
 */
export async function runAgent(options: AgentOptions, signal: AbortSignal): Promise<void> {
  const { bootstrap, host, clock, rng, logger, timeouts = Timeouts.DEFAULT } = options;
  const pace = { ...PACE, ...options.pace };
  using access: Access = new Access({
    nodeName: async (until) => (await bootstrap.status(until)).name,
    issueCertificate: (csrPem, until) => bootstrap.agentCertificate({ csrPem }, until),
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
    host,
    bootstrapStatus: (until) => bootstrap.status(until),
    roles: () => roles.reports(),
    pollMs: timeouts.ms(pace.reportMs),
    rereadMs: timeouts.ms(pace.rereadMs),
    timeouts,
    clock,
    logger,
  });
  const context: RoleContext = {
    self: async (until) => selfOf(await reporter.bootstrap(until)),
    selfChanged: distinct(reporter.bootstrapQueried, () => reporter.self),
    meshAddressOf: (name) => reporter.meshAddressOf(name),
    credentials: () => access.credentials,
    notReadyForJobs: () => roles.notReadyForJobs(),
    readinessChanged: roles.readinessChanged,
    watch: (resource, name) => watches.watch(resource, name),
    watchAll: (resource) => watches.watchAll(resource),
    useClient: (action) => access.use((kube) => action(kube.client)),
    clock,
    rng,
    logger,
    timeouts,
  };
  const openers = Object.entries(options.roles ?? {}) as [RoleName, OpenRole][];
  await Promise.all(openers.map(([name, open]) => roles.open(name, open, context)));

  const loop = (name: string, everyMs: number, spec: Pick<LoopSpec, "round" | "triggers">) =>
    repeat({ name, everyMs: timeouts.ms(everyMs), ...spec, clock, rng, logger }, signal);
  const heartbeat = (until: AbortSignal) => access.use((kube) => kube.renewLease(clock.wallTime(), until));
  const reported = new AbortController();
  const report = (until: AbortSignal) =>
    access.use(async (kube) => {
      const nextMs = await reporter.reconcile(kube, until);
      reported.abort();
      return nextMs;
    });
  const firstReport = () =>
    delay(timeouts.ms(pace.firstReportMs), AbortSignal.any([signal, reported.signal])).catch(() => undefined);
  const accessLoop = loop("access", pace.accessMs, {
    triggers: [throttled(access.rejected, timeouts.ms(pace.accessMs))],
    round: async (until) => Math.max(await access.reconcile(until), timeouts.ms(pace.accessMs)),
  });
  await access.opened(signal);
  await Promise.all([
    accessLoop,
    firstReport().then(() => loop("heartbeat", pace.heartbeatMs, { round: heartbeat })),
    loop("report", pace.reportMs, {
      triggers: [
        throttled(roles.reportsChanged, timeouts.ms(ROLE_REPORT_MS)),
        // A pod waits for this report.
        distinct(roles.reportsChanged, () => grantedLoans(roles)),
      ],
      round: report,
    }),
    roles.run(signal),
  ]);
}

function grantedLoans(roles: Roles): readonly string[] {
  const loans = roles.reports().flatMap(({ status }) => status?.slurm?.pool?.loans ?? []);
  return loans.filter(({ granted }) => granted).map(({ id }) => id);
}
