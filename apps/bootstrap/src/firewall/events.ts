import { TABLE } from "@cluster-os/firewall";
import { directoryChanged, programLines, systemUnits, type LineTriggers } from "@cluster-os/host";
import { anyOf, type Trigger } from "@cluster-os/reconcile";
import { delayed } from "../triggers.ts";

/** Lets another program finish its change, and limits the rate if it keeps undoing ours. */
const SETTLE_MS = 2_000;

/** iptables' built-in chains that hold our rules for pods. kube-proxy rewrites its own chains often, and they do not count. */
const POD_RULES =
  /^delete (table ip (filter|nat)\b|(chain|rule) ip (filter FORWARD|nat (PREROUTING|POSTROUTING|OUTPUT))( |$))/;

/** The host's changes that affect its packet rules. Added rules and iptables-legacy cause no event. */
export interface FirewallEvents {
  /** Fires after all or part of our nftables table was deleted. */
  readonly tableDamaged: Trigger;
  /** Fires after iptables rules that pods may need were deleted. */
  readonly podRulesDamaged: Trigger;
  /** Fires after SSH's configuration has changed or its service has started. */
  readonly sshChanged: Trigger;
}

export function firewallEvents(
  deletions: LineTriggers = programLines("nft", ["monitor", "destroy"]),
): FirewallEvents {
  const ssh = anyOf(
    directoryChanged("/etc/ssh"),
    directoryChanged("/etc/ssh/sshd_config.d"),
    systemUnits.changed("ssh.service", "sshd.service"),
  );
  const isOfTable = (line: string): boolean => `${line} `.includes(` ${TABLE.family} ${TABLE.name} `);
  return {
    tableDamaged: delayed(deletions(isOfTable), SETTLE_MS),
    podRulesDamaged: delayed(
      deletions((line) => POD_RULES.test(line)),
      SETTLE_MS,
    ),
    sshChanged: delayed(ssh, SETTLE_MS),
  };
}
