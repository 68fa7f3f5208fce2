import { parseWords } from "../arguments.ts";
import type { Command } from "../command.ts";
import { requireLab } from "../site.ts";

export const down: Command = {
  name: "down",
  usage: "",
  summary: "stop the lab and delete its machines",
  details: ["It also cleans up after an interrupted `up`, and succeeds if no lab is running."],
  async run(args, context) {
    const { lab, stdout } = context;
    parseWords(args, {});
    requireLab(context);
    const wasThere = await lab.down();
    stdout.write(wasThere ? "the lab is down and its machines are deleted\n" : "the lab was down already\n");
    return 0;
  },
};
