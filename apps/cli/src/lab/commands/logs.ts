import { findLabMachine } from "../../cluster/site.ts";
import { command } from "../../command-line/command.ts";
import { parseWhole } from "../../command-line/parse.ts";
import type { LabCommand } from "../control.ts";

/**
 * A journalctl pattern for all Cluster-OS units, such as bootstrap, node-agent, the balancer and the image
 * import.
 */
const OURS = "cluster-os-*";

export const logs: LabCommand = command({
  summary: "show the logs of machine N, even if it is off",
  args: "N",
  flags: {
    "-f, --follow": "keep printing new lines",
    "-n, --lines LINES": "print only the last lines",
    "--unit UNIT": "show one systemd unit, for example kubelet (default: all Cluster-OS units)",
    "--all": "show the whole journal",
  },
  example: "m1 --unit kubelet -f",
  async run({ args: [word], flags }, context) {
    const lines =
      flags.lines === undefined ? {} : { lines: parseWhole(flags.lines, "--lines", 1, 1_000_000) };
    const unit = flags.all === true ? {} : { unit: flags.unit ?? OURS };
    const machine = await findLabMachine(word, context);
    return machine.logs({ follow: flags.follow === true, ...lines, ...unit });
  },
});
