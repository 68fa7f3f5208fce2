import { CommandError } from "@cluster-os/std";
import { findHost } from "../cluster/site.ts";
import { command, type Command } from "../command-line/command.ts";

/** Exists while a node has left its cluster. bootstrap's unit starts only if it is absent. */
const DEPARTURE = "/var/lib/cluster-os/left";

export const join: Command = command({
  summary: "rejoin the cluster after `leave`",
  details: [
    "A node that never left joins automatically and does not need this command.",
    "On a node, omit N. In a lab, N is the machine, for example m2.",
  ],
  args: "[N]",
  async run({ args: [machine] }, context) {
    const host = await findHost(machine, context);
    const isOut = (await host.capture(["test", "-e", DEPARTURE])).exitCode === 0;
    if (!isOut) {
      context.stdout.write(`${host.name} has not left its cluster, so there is nothing to do\n`);
      return;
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
  },
});
