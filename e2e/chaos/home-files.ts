/** Finds flushed writes to /home that were lost. */

const MAX_NAMES = 20;

/** A command that prints each line of the named files, or of all files in the directory, as `./NAME:LINE`. */
export function listCommand(directory: string, names?: readonly string[]): readonly [string, ...string[]] {
  const paths = names?.map((name) => `./${name}`) ?? ["."];
  return ["env", `--chdir=${directory}`, "grep", "--recursive", "--text", "--with-filename", "", ...paths];
}

/** The acknowledged files that are absent from the output of {@link listCommand}, or contain anything but their name. */
export function lostFiles(acknowledged: readonly string[], listing: string): readonly string[] {
  const files = Map.groupBy(listing.split("\n"), (line) => line.slice(0, line.indexOf(":")));
  return acknowledged.filter((name) => files.get(`./${name}`)?.join("\n") !== `./${name}:${name}`);
}

export function describeLostFiles(where: string, lost: readonly string[]): readonly string[] {
  if (lost.length === 0) return [];
  const more = lost.length > MAX_NAMES ? ` and ${lost.length - MAX_NAMES} more` : "";
  const names = lost.slice(0, MAX_NAMES).join(", ");
  return [`flushed files are missing or damaged in ${where}: ${names}${more}`];
}

/** Two machines, so that each file is read on one that did not write it. They change with the round, because a cache could hide a loss. */
export function readersOf<T>(machines: readonly T[], round: number): readonly T[] {
  return [2 * round, 2 * round + 1].flatMap((at) => machines[at % machines.length] ?? []);
}
