import { command, type Command } from "../command-line/command.ts";
import { enrollKey } from "./gpu/enroll-key.ts";
import { installDriver } from "./gpu/install.ts";
import { parseTimeout } from "./upgrade-release.ts";

const install: Command = command({
  summary: "install the driver on NODE, or on each node that needs it, one at a time",
  details: [
    "Run it as root on a server. It drains the node, installs Debian's NVIDIA driver and pending updates, reboots,",
    "and runs a job on the card. A node whose card does not work afterwards rolls back.",
  ],
  args: "[NODE]",
  flags: {
    "--dry-run": "check the nodes and show the packages",
    "--yes": "accept that a reboot stalls shared storage",
    "--timeout SECONDS": "how long a node has to become healthy with the driver (default 600)",
  },
  example: "--dry-run",
  run({ args: [node], flags: { "dry-run": isDryRun, yes = false, timeout } }, context) {
    return installDriver(node, { confirmed: !isDryRun, acceptStall: yes, ...parseTimeout(timeout) }, context);
  },
});

export const gpu: Command = command({
  summary: "install the NVIDIA driver, so that jobs and pods can use the cards",
  commands: {
    install,
    "enroll-key": {
      summary: "ask the firmware to trust the key that signs the driver",
      details: [
        "Run it as root on a node with Secure Boot, before `gpu install`. You confirm at the node's screen during its next boot.",
      ],
      run: (_, context) => enrollKey(context),
    },
  },
});
