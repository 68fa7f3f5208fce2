import { fileSnapshotEntry, MAX_MANUAL_SNAPSHOTS, parseFileSnapshots } from "@cluster-os/api";
import { installedSnapshotProgram, takeSnapshot, type SnapshotProgram } from "@cluster-os/backup";
import { parseWords } from "../arguments.ts";
import { CommandError, UsageError, type Context } from "../command.ts";
import { printer } from "../output/printer.ts";

const OPTIONS = {
  list: { type: "boolean" },
  remove: { type: "string" },
  output: { type: "string", short: "o" },
} as const;

/** `cluster-os backup snapshot`. It does not need the Kubernetes API. */
export async function snapshot(
  args: readonly string[],
  context: Context,
  run: SnapshotProgram = installedSnapshotProgram,
): Promise<number> {
  const { list, remove, output } = parseWords(args, OPTIONS).values;
  const print = printer(output, context);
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
  return 0;
}
