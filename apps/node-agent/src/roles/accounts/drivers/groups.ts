import { runProgram } from "@cluster-os/host";
import { readFileIfExists, writeFileIfChanged } from "@cluster-os/std/drivers";
import type { GroupAction } from "../groups.ts";

/** A line `name:gid` for each group that node-agent created. It changes no other group. libexec/slurm-accounting reads it too. */
const RECORD = "/etc/cluster-os-groups";

export async function readManagedGroups(): Promise<ReadonlySet<string>> {
  const lines = (await readFileIfExists(RECORD))?.toString("utf8").split("\n");
  return new Set(lines?.filter((line) => line !== ""));
}

export async function changeGroup(action: GroupAction, timeoutMs: number): Promise<unknown> {
  const { name } = action;
  switch (action.kind) {
    case "add-group": {
      // First, so that an interruption leaves no group that looks local.
      const lines = new Set(await readManagedGroups()).add(`${name}:${action.gid}`);
      await writeFileIfChanged(RECORD, `${[...lines].join("\n")}\n`, { mode: 0o644 });
      return runProgram("groupadd", ["--gid", String(action.gid), "--", name], { timeoutMs });
    }
    case "set-members":
      // Unlike groupmod, gpasswd also replaces the list in /etc/gshadow, which newgrp trusts.
      return runProgram("gpasswd", ["--members", action.members.join(), "--", name], { timeoutMs });
    case "remove-group":
      return runProgram("groupdel", ["--", name], { timeoutMs });
    default:
      return action satisfies never;
  }
}
