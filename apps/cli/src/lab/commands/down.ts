import { command } from "../../command-line/command.ts";
import type { LabCommand } from "../control.ts";

export const down: LabCommand = command({
  summary: "stop the lab and delete its machines",
  details: ["It also cleans up after an interrupted `up`, and succeeds if no lab is running."],
  async run(_, context) {
    const { lab, stdout } = context;
    const wasThere = await lab.down();
    stdout.write(wasThere ? "the lab is down and its machines are deleted\n" : "the lab was down already\n");
  },
});
