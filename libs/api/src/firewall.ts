import { FirewallMode } from "@cluster-os/config";
import { z } from "zod";

const FirewallRule = z.object({
  chain: z
    .enum(["input", "forward"])
    .describe("`input` for traffic to this node, `forward` for traffic through it."),
  rule: z.string().describe("The rule's match and action, in shortened nftables syntax."),
});

/** `GET /v1/firewall`: the traffic that this node accepts from the local network. */
export const FirewallReport = z.object({
  mode: FirewallMode.describe(
    "The mode in the config file: `on`, `off`, or `observe` to count and drop nothing.",
  ),
  isInPlace: z.boolean().describe("Whether the table `inet cluster_os` exists."),
  rules: z
    .array(
      FirewallRule.extend({
        packets: z.int().min(0).optional().describe("Number of matched packets, if the rule has a counter."),
      }),
    )
    .describe("The active rules, in evaluation order."),
  changes: z
    .array(
      FirewallRule.extend({
        change: z.enum(["add", "remove"]).describe("The change that would be made to the rule."),
      }),
    )
    .describe(
      "What would change if bootstrap were restarted with the current config file; empty when nothing would.",
    ),
  sshPorts: z.array(z.int()).describe("The detected SSH ports, which are always open."),
  openPorts: z
    .array(
      z.object({
        port: z.string().describe("A port or port range with its protocol, for example `30080/tcp`."),
        sources: z
          .array(z.enum(["config-file", "cluster-configuration"]))
          .describe(
            "Where it is declared: in this node's config file, in the ClusterConfiguration, or in both.",
          ),
      }),
    )
    .optional()
    .describe("The declared ports that the running bootstrap opens. Older versions omit this field."),
  frontDoorPorts: z
    .array(z.string())
    .optional()
    .describe(
      "The ports that are open for JupyterHub. Absent while its front door does not run on this node.",
    ),
  error: z.string().optional().describe("Why the rules could not be applied, and how to fix it."),
});
export type FirewallReport = z.infer<typeof FirewallReport>;
