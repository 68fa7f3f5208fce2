import type { MemberList } from "@cluster-os/api";
import { CommandError } from "@cluster-os/std";
import { pickBestInformed } from "../cluster/best-informed.ts";
import type { Context } from "../cluster/context.ts";
import { findSite, observe } from "../cluster/site.ts";
import { command, OUTPUT, type Command } from "../command-line/command.ts";
import { renderMembers } from "./status/views.ts";

export const members: Command = command({
  summary: "list the nodes with their roles, hardware and health",
  flags: OUTPUT,
  async run({ print }, context) {
    const list = await readMembers(context);
    print(list, renderMembers(list));
  },
});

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
