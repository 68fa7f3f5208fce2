import { parseWords } from "../arguments.ts";
import { CommandError, type Command } from "../command.ts";
import { findHost } from "../site.ts";

/** Exists while a node has left its cluster. bootstrap's unit starts only if it is absent. */
const DEPARTURE = "/var/lib/cluster-os/left";

export const join: Command = {
  name: "join",
  usage: "[N]",
  summary: "rejoin the cluster after `leave`",
  details: [
    "A node that never left joins automatically and does not need this command.",
    "On a node, omit N. In a lab, N is the machine, for example m2.",
  ],
  async run(args, context) {
    const { positionals } = parseWords(args, {}, { names: ["N"], optional: 1 });
    const host = await findHost(positionals[0], context);
    const isOut = (await host.capture(["test", "-e", DEPARTURE])).exitCode === 0;
    if (!isOut) {
      context.stdout.write(`${host.name} has not left its cluster, so there is nothing to do\n`);
      return 0;
    }
    for (const argv of [
      ["rm", DEPARTURE],
      ["systemctl", "start", "cluster-os-bootstrap.service"],
    ]) {
      const { exitCode, stderr } = await host.capture(argv);
      if (exitCode !== 0)
        throw new CommandError(`${argv.join(" ")} failed on ${host.name}: ${stderr.trim()}`);
    }
    context.stdout.write(`${host.name} is rejoining its cluster\n`);
    return 0;
  },
};
