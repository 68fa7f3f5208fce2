import { z } from "zod";

/** The `firewall` field of the config file. */
export const FirewallMode = z.enum(["on", "off", "observe"]);
export type FirewallMode = z.infer<typeof FirewallMode>;

const FirewallRule = z.object({
  chain: z
    .enum(["input", "forward"])
    .describe("`input`: what is for this machine; `forward`: what goes through it."),
  rule: z.string().describe("What it looks at and does, in nftables' words, shortened."),
});

/** `GET /v1/firewall`: what comes into this machine from the local network. */
export const FirewallReport = z.object({
  mode: FirewallMode.describe(
    "The mode in the config file: `on`, `off`, or `observe` to count and drop nothing.",
  ),
  isInPlace: z.boolean().describe("Whether the table `inet cluster_os` is there."),
  rules: z
    .array(
      FirewallRule.extend({
        packets: z.int().min(0).optional().describe("How many packets it met, where that is counted."),
      }),
    )
    .describe("The rules that are there, in the order in which they are tried."),
  changes: z
    .array(FirewallRule.extend({ change: z.enum(["add", "remove"]).describe("What would be done with it.") }))
    .describe(
      "What would change if bootstrap were restarted with the current config file; empty when nothing would.",
    ),
  sshPorts: z.array(z.int()).describe("Where SSH listens, as far as can be found out: always open."),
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
  error: z.string().optional().describe("Why the rules could not be put in place, and the way out."),
});
export type FirewallReport = z.infer<typeof FirewallReport>;
