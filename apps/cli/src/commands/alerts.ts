import { ALERT_RECEIVERS } from "@cluster-os/api";
import { CommandError } from "@cluster-os/std";
import type { Context } from "../cluster/context.ts";
import { Server } from "../cluster/server.ts";
import { waitForServer } from "../cluster/site.ts";
import { command, OUTPUT, type Command } from "../command-line/command.ts";
import type { Print } from "../output/printer.ts";
import { readSecret } from "./alerts/read-secret.ts";
import { MAIL_FLAGS, parseRemoval, parseSetup } from "./alerts/receiver.ts";
import { storeReceiver } from "./alerts/store.ts";

const setup: Command = command({
  summary: "add or replace a receiver, turn monitoring on, and run the test",
  details: ["A URL or password is read from a prompt or from standard input. The options are for email."],
  args: "RECEIVER",
  choices: ALERT_RECEIVERS,
  excessError:
    "name only the receiver: other users can see arguments, so enter the URL at the prompt or pipe it in",
  flags: MAIL_FLAGS,
  example: "email --to admin@example.org --smtp mail.example.org",
  async run({ args: [receiver], flags, print }, context) {
    const change = await parseSetup(receiver, flags, (what) =>
      readSecret(what, context.stdin(), context.stderr),
    );
    await storeReceiver(await Server.find(context), change);
    context.stdout.write(`Saved the receiver ${receiver}\n`);
    return test(print, context);
  },
});

const remove: Command = command({
  summary: "stop sending to a receiver, and delete its credentials",
  args: "RECEIVER",
  choices: ALERT_RECEIVERS,
  example: "slack",
  async run({ args: [receiver] }, context) {
    const change = parseRemoval(receiver);
    await storeReceiver(await Server.find(context), change);
    context.stdout.write(`Removed the receiver ${receiver}\n`);
  },
});

export const alerts: Command = command({
  summary: "send alerts by e-mail, ntfy, Slack or webhook",
  details: [
    "Run it as root on a server. RECEIVER is email, ntfy, slack, webhook or heartbeat; you can set up one of each.",
  ],
  commands: {
    setup,
    test: {
      summary: "send a message to every receiver; exit code 1 if one fails or a rule is invalid",
      flags: OUTPUT,
      run: ({ print }, context) => test(print, context),
    },
    remove,
  },
});

async function test(print: Print, context: Context): Promise<number> {
  const api = await waitForServer(context);
  context.stderr.write("Sending a test alert; this can take a minute\n");
  const report = await api.testAlerts();
  const { server, deliveries, problems } = report;
  const lines = [
    ...deliveries.map(
      ({ receiver, error }) =>
        `${receiver}: ${error === undefined ? `delivered from ${server}` : `failed: ${error}`}`,
    ),
    ...problems.map((problem) => `problem: ${problem}`),
  ];
  print(report, lines.join("\n"));
  const failed = deliveries.find(({ error }) => error !== undefined);
  if (failed)
    throw new CommandError(`${server} could not deliver the test alert`, {
      hint: `${context.program} alerts setup ${failed.receiver}, with corrected settings`,
    });
  return problems.length === 0 ? 0 : 1;
}
