import { LAN_TABLE, TABLE } from "@cluster-os/firewall";
import { directoryChanged, programLines, systemUnits, type LineTriggers } from "@cluster-os/host";
import { anyOf, type Trigger } from "@cluster-os/reconcile";
import { delayed } from "../triggers.ts";

/** Lets another process finish its change, and limits the rate if it keeps undoing ours. */
const SETTLE_MS = 2_000;

/**
 * Only tables are monitored, because nft would decode every rule that kube-proxy rewrites. `nft monitor destroy` is a syntax
 * error in nft 1.1.3.
 */
export const NFT_MONITOR = ["monitor", "tables"] as const;

/** The host's changes that affect its packet rules. Changes within a table and iptables-legacy cause no event. */
export interface FirewallEvents {
  /** Fires after our nftables table was deleted. */
  readonly tableDamaged: Trigger;
  /** Fires after iptables' `nat` table was deleted. `filter` does not count, because kube-router may replace it at each sync. */
  readonly podRulesDamaged: Trigger;
  /** Fires after the table that translates LAN addresses was deleted. */
  readonly lanTableDamaged: Trigger;
  /** Fires after SSH's configuration has changed or its service has started. */
  readonly sshChanged: Trigger;
}

export function firewallEvents(tables: LineTriggers = programLines("nft", NFT_MONITOR)): FirewallEvents {
  const ssh = anyOf(
    directoryChanged("/etc/ssh"),
    directoryChanged("/etc/ssh/sshd_config.d"),
    systemUnits.changed("ssh.service", "sshd.service"),
  );
  const deleted = (table: string): Trigger =>
    tables((line) => `${line} `.startsWith(`delete table ${table} `));
  return {
    tableDamaged: delayed(deleted(`${TABLE.family} ${TABLE.name}`), SETTLE_MS),
    podRulesDamaged: delayed(deleted("ip nat"), SETTLE_MS),
    lanTableDamaged: delayed(deleted(`${LAN_TABLE.family} ${LAN_TABLE.name}`), SETTLE_MS),
    sshChanged: delayed(ssh, SETTLE_MS),
  };
}
