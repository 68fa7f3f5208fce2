import type { MemberList } from "@cluster-os/api";
import { parseFormat, parseWords } from "../arguments.ts";
import { CommandError, type Command, type Context } from "../command.ts";
import { findSite, observe } from "../site.ts";
import { renderMembers } from "../views.ts";
import { pickBestInformed } from "../best-informed.ts";

export const members: Command = {
  name: "members",
  usage: "[-o json]",
  summary: "list the nodes with their roles, hardware and health",
  details: ["-o, --output json   print JSON"],
  async run(args, context) {
    const { values } = parseWords(args, { output: { type: "string", short: "o" } });
    const format = parseFormat(values.output);
    const list = await readMembers(context);
    context.stdout.write(format === "json" ? `${JSON.stringify(list, undefined, 2)}\n` : renderMembers(list));
    return 0;
  },
};

async function readMembers(context: Context): Promise<MemberList> {
  const { hosts } = await findSite(context);
  const observations = await observe(hosts);
  const host = pickBestInformed(hosts, observations);
  if (host !== undefined) return (await host.api()).members();
  const reason = observations[0]?.statusError ?? "all lab machines are off";
  throw new CommandError(`cannot get the member list from any node: ${reason}`, {
    hint: `${context.program} status`,
  });
}
