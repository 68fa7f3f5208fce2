/** The steps of `drain` that concern etcd. */
import type { Observation } from "../../cluster/hosts.ts";
import { findSite, observe } from "../../cluster/site.ts";
import type { DrainCluster } from "./cluster.ts";
import { hasSpareWorker, otherDrainedVoter } from "./safety.ts";
import { DrainRefusal, type Obstacle } from "./waiting.ts";

/** After a role change, no worker is a candidate until it reports again. So a lack of candidates counts only after this time. */
const HELD_MS = 15_000;

/** Follows a server until it is demoted, or until it is clear that it stays and that etcd can do without it. */
export class HandOver {
  /** etcd's voters at the last successful {@link check}. */
  voters: readonly string[] = [];
  readonly #cluster: DrainCluster;
  readonly #isForced: boolean;
  #heldSince: number | undefined;

  constructor(cluster: DrainCluster, isForced: boolean) {
    this.#cluster = cluster;
    this.#isForced = isForced;
  }

  /** Refuses a second drained voter, and returns whether autopilot may demote the node. It changes nothing. */
  async prepare(): Promise<boolean> {
    const { node } = this.#cluster;
    const voters = await this.#cluster.voters();
    if (!voters.includes(node)) return false;
    const nodes = await this.#cluster.nodes();
    if (this.#isForced || hasSpareWorker(voters, nodes)) return true;
    this.#refuseBeside(otherDrainedVoter(node, voters, nodes), "was not drained");
    return false;
  }

  readonly check = async (): Promise<Obstacle | undefined> => {
    const { node, context } = this.#cluster;
    const seen = await observe((await findSite(context)).hosts);
    if (isOut(node, seen)) return void (this.voters = votersOf(seen));
    const planes = seen.flatMap(({ status }) => (status?.controlPlane.autopilot ? status.controlPlane : []));
    const { autopilot, voters = [] } = planes.find((plane) => plane.autopilot?.isLeader) ?? planes[0] ?? {};
    const reason = autopilot?.reason ?? "no server reported a reason";
    const now = context.clock.now();
    this.#heldSince = autopilot?.held === undefined ? undefined : (this.#heldSince ?? now);
    const waiting = { reason: `it is still a control-plane node: ${reason}` };
    if (now - (this.#heldSince ?? now) < HELD_MS) return waiting;

    const names = voters.map(({ name }) => name);
    if (this.#isForced || voters.length < 3)
      throw new DrainRefusal(`${node} cannot be demoted: ${reason}`, {
        hint: `${context.program} drain ${node} --anyway, which leaves fewer etcd voters; or cancel with ${context.program} uncordon ${node}`,
      });
    this.#refuseBeside(
      otherDrainedVoter(node, names, await this.#cluster.nodes()),
      "is cordoned, but must not be powered off",
    );
    if (autopilot?.held !== node) return waiting;
    const unhealthy = voters.find(({ name, healthy }) => name !== node && !healthy);
    if (unhealthy) return { reason: `etcd needs it, because ${unhealthy.name} is not healthy` };
    return void (this.voters = names);
  };

  /** In a cluster of three, two voters are only a step: autopilot demotes a second server after the command has exited. */
  warnOfFewVoters(): void {
    const { voters } = this;
    const { stderr } = this.#cluster.context;
    if (voters.length === 1)
      stderr.write(
        `Warning: ${voters.join()} is the only etcd voter. The Kubernetes API stops if that node is powered off.\n`,
      );
    if (voters.length === 2)
      stderr.write(
        `Warning: ${voters.join(" and ")} are the remaining etcd voters, and a cluster of three demotes one of them too. ` +
          "The Kubernetes API can stop if either is powered off.\n",
      );
  }

  #refuseBeside(other: string | undefined, outcome: string): void {
    if (other === undefined) return;
    const { node, context } = this.#cluster;
    throw new DrainRefusal(
      `${node} ${outcome}: the server ${other} is drained already and no worker can replace it, so etcd could lose its quorum`,
      { hint: `add a node, or when ${other} is back, run: ${context.program} uncordon ${other}` },
    );
  }
}

/** The shortest list of voters that a node reports, because a longer one may be from before the last demotion. */
function votersOf(seen: readonly Observation[]): readonly string[] {
  const lists = seen
    .map(({ status }) => status?.controlPlane.voters ?? [])
    .filter(({ length }) => length > 0);
  return (lists.toSorted((one, other) => one.length - other.length)[0] ?? []).map(({ name }) => name);
}

/**
 * Checks the member list of every node that has one. The node's own role is not enough: it reports being a worker as soon as that is
 * decided, while it is still a voter.
 */
function isOut(node: string, seen: readonly Observation[]): boolean {
  const planes = seen.flatMap(({ status }) => status?.controlPlane ?? []);
  const informed = planes.filter(({ voters }) => voters.length > 0);
  return (
    informed.length > 0 &&
    informed.every(({ voters }) => !voters.some(({ name }) => name === node)) &&
    planes.every(({ autopilot }) => !autopilot?.servers.includes(node))
  );
}
