import { parseWhole, parseWords } from "../../arguments.ts";
import type { LabCommand } from "../control.ts";
import { findLabMachine } from "../../site.ts";

/**
 * A journalctl pattern for all Cluster-OS units, such as bootstrap, node-agent, the balancer and the image
 * import.
 */
const OURS = "cluster-os-*";

export const logs: LabCommand = {
  name: "logs",
  usage: "N [-f] [-n LINES] [--unit UNIT | --all]",
  summary: "show the logs of machine N, even if it is off",
  details: [
    "-f, --follow        keep printing new lines",
    "-n, --lines LINES   print only the last lines",
    "--unit UNIT         show one systemd unit, for example kubelet (default: all Cluster-OS units)",
    "--all               show the whole journal",
  ],
  async run(args, context) {
    const { values, positionals } = parseWords(
      args,
      {
        follow: { type: "boolean", short: "f" },
        lines: { type: "string", short: "n" },
        unit: { type: "string" },
        all: { type: "boolean" },
      },
      { names: ["N"] },
    );
    const lines =
      values.lines === undefined ? {} : { lines: parseWhole(values.lines, "--lines", 1, 1_000_000) };
    const unit = values.all === true ? {} : { unit: values.unit ?? OURS };
    const machine = await findLabMachine(positionals[0] ?? "", context);
    return machine.logs({ follow: values.follow === true, ...lines, ...unit });
  },
};
