import { nodeName } from "@cluster-os/identity";
import { lanAlias } from "@cluster-os/mesh";
import { readGateways, readHostNetworks } from "@cluster-os/mesh/drivers";
import { distinct } from "@cluster-os/reconcile";
import type { FirewallModule } from "../firewall/module.ts";
import { readUnderlayLinks } from "../host/inventory.ts";
import type { Module, ModuleContext } from "../module.ts";
import { delayed, ipv4Changed, recording } from "../triggers.ts";
import {
  checkClaims,
  ownAddresses,
  withPreviousAddress,
  type Claim,
  type HostLan,
  type LanMember,
} from "./addresses.ts";
import { FailureGrace } from "./failure-grace.ts";
import { planTranslation } from "./plan.ts";
import { LanTable } from "./table.ts";

/** Merges the changes of many members, as when a cluster boots, into one run of nft. */
const MERGE_MS = 1_000;
/** Long enough for systemd to restart a member's bootstrap. */
const FAILURE_GRACE_MS = 30_000;

export interface LanModule extends Module {
  /** Removes the rules. Stop the loops first. */
  readonly remove: () => Promise<void>;
}

/** Sends users' connections to other members' LAN addresses through the mesh (ADR 66). */
export function lanModule(
  context: ModuleContext,
  { firewall }: { readonly firewall: FirewallModule },
): LanModule {
  const { view, viewChanged, description, config, clock, timeouts } = context;
  const { lanDriver, events } = context.firewall;
  if (!lanDriver) return { remove: () => Promise.resolve() };
  const logger = context.logger.child({ part: "lan" });
  const table = new LanTable(lanDriver, logger);
  const grace = new FailureGrace(timeouts.ms(FAILURE_GRACE_MS));
  let logged = new Set<string | undefined>();
  const logRejected = (claims: readonly Claim[]): void => {
    for (const [problem, rejected] of Map.groupBy(claims, (claim) => claim.problem)) {
      if (problem === undefined || logged.has(problem)) continue;
      const nodes = rejected.map(({ name }) => name);
      logger.warn("programs must use these nodes' names, because the LAN address was rejected", {
        nodes,
        problem,
      });
    }
    logged = new Set(claims.map(({ problem }) => problem));
  };
  const round = async (): Promise<number | undefined> => {
    // Until then a member looks like a new node, and removing its rules would interrupt connections.
    if (!view.isLoaded) return undefined;
    const host = readHostLan();
    const addresses = ownAddresses(host);
    const [address] = addresses;
    const claims = checkClaims(host, otherMembers(context, await table.peers(), grace));
    logRejected(claims);
    try {
      const desired = planTranslation({
        config,
        addressPlan: view.addressPlan,
        selfIndex: view.selfIndex,
        address,
        indexes: view.roster().map(({ index }) => index),
        claims,
        openPorts: firewall.openPorts(),
        sshPorts: (await firewall.controller.hostPorts()).sshPorts,
      });
      await table.reconcile(desired);
    } finally {
      description.update({
        lan: { addresses, isTranslated: address !== undefined && address === table.address },
      });
    }
    return grace.remainingMs(clock.now());
  };
  const members = () =>
    view.members().map(({ member }) => [member.status, member.address, member.description?.lan]);
  const triggers = [
    distinct(delayed(viewChanged, MERGE_MS), () => [view.isLoaded, view.rosterRevision, members()]),
    ipv4Changed,
    firewall.openPortsChanged,
    ...(events ? [recording(events.lanTableDamaged, table.invalidate)] : []),
  ];
  return { loops: [{ name: "lan", triggers, round }], remove: () => table.remove() };
}

function otherMembers(
  { self, view, clock }: ModuleContext,
  previous: ReadonlyMap<string, string>,
  grace: FailureGrace,
): readonly LanMember[] {
  const { addressPlan } = view;
  const translated = (index: number): string | undefined =>
    addressPlan && previous.get(lanAlias(addressPlan, index));
  const members = new Map(view.members().map(({ member }) => [member.nodeId, member]));
  const others = view.roster().flatMap(({ nodeId, index }) => {
    if (!addressPlan || nodeId === self) return [];
    const member = withPreviousAddress(nodeName(nodeId), members.get(nodeId), translated(index));
    return member ? [{ index, member }] : [];
  });
  return grace.apply(others, translated, clock.now());
}

function readHostLan(): HostLan {
  const nameServers = readHostNetworks()
    .filter(({ kind }) => kind === "name-server")
    .map(({ cidr }) => cidr.replace("/32", ""));
  return { links: readUnderlayLinks(), gateways: readGateways(), nameServers };
}
