import { fileSnapshotEntry, MAX_MANUAL_SNAPSHOTS, parseFileSnapshots } from "@cluster-os/api";
import { installedSnapshotProgram, takeSnapshot, type SnapshotProgram } from "@cluster-os/backup";
import { CommandError, UsageError } from "@cluster-os/std";
import type { Context } from "../../cluster/context.ts";
import { command, OUTPUT, type Command, type Input, type Values } from "../../command-line/command.ts";

const FLAGS = { "--list": "list the snapshots instead", "--remove NAME": "remove one instead", ...OUTPUT };

export const snapshot: Command = command({
  summary: "take a snapshot of /home, /shared and the volumes; it needs no target",
  flags: FLAGS,
  run: runSnapshot,
});

/** It does not need the Kubernetes API. */
export async function runSnapshot(
  { flags: { list, remove }, print }: Pick<Input<Values<typeof FLAGS>>, "flags" | "print">,
  context: Context,
  run: SnapshotProgram = installedSnapshotProgram,
): Promise<void> {
  if (list && remove !== undefined) throw new UsageError("use either --list or --remove");
  if (list) {
    const snapshots = parseFileSnapshots(await run("list"));
    print(snapshots, snapshots.map(({ name }) => name).join("\n") || "There are no snapshots.");
  } else if (remove === undefined) {
    const { name, removed } = await takeSnapshot(
      run,
      "manual",
      MAX_MANUAL_SNAPSHOTS,
      context.clock.wallTime(),
    );
    const directory = `.snap/${fileSnapshotEntry(name)}`;
    const notes = removed.map((old) => `Removed ${old}: ${MAX_MANUAL_SNAPSHOTS} manual snapshots are kept.`);
    print(
      { name, directory, removed },
      [`Took ${name}. Each directory has its files in ${directory}`, ...notes].join("\n"),
    );
  } else {
    const found = parseFileSnapshots(await run("list")).find(({ name }) =>
      [name, fileSnapshotEntry(name)].includes(remove),
    );
    if (!found)
      throw new CommandError(`there is no snapshot ${JSON.stringify(remove)}`, {
        hint: "cluster-os backup snapshot --list",
      });
    await run("remove", found.name);
    print({ removed: [found.name] }, `Removed ${found.name}.`);
  }
}
