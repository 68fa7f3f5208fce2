/** Files with one package on each line: a requirements.txt, or the output of `conda list --export`. */
import { plainText } from "@cluster-os/config";
import { MAX_ENTRY_LENGTH, type Entry, type EnvironmentDocument } from "./document.ts";

export function withUnixLineEnds(text: string): string {
  return text.replace(/^\uFEFF/, "").replaceAll(/\r{0,2}\n|\r/g, "\n");
}

export function withoutComment(line: string): string {
  return line.replace(/(^|\s)#.*/s, "").trimEnd();
}

/** The content decides, because a SoftwareEnvironment has no file name. */
export function formatOf(text: string): "yaml" | "conda" | "pip" {
  const lines = text.split("\n").map((line) => withoutComment(line).trim());
  if (lines.some((line) => /^(\{|-\s|dependencies\W*:|[^\s:-][^\s:]*\s*:(\s|$))/.test(line))) return "yaml";
  const hasBuilds = lines.some((line) => /^[\w.-]+=[\w.]+=\w+$/.test(line));
  return hasBuilds || /^# \$ conda create --name/m.test(text) ? "conda" : "pip";
}

/** Joins continued lines, and leaves out comments. `place` locates a line of an included file. */
export function readLines(
  document: EnvironmentDocument,
  text: string,
  place = (line: number): Omit<Entry, "text"> => ({ line }),
): Entry[] {
  const entries: Entry[] = [];
  let parts: string[] = [];
  for (const [at, line] of [...text.split("\n"), ""].entries()) {
    const content = line.startsWith("```") ? "" : withoutComment(line);
    parts.push(content.replace(/\\$/, ""));
    if (content.endsWith("\\")) continue;
    const joined = withoutHashes(document, plainText(parts.join("")).replaceAll(/\s+/g, " "));
    const entry = { ...place(at + 2 - parts.length), text: joined };
    parts = [];
    if (joined.length > MAX_ENTRY_LENGTH)
      document.reject(
        entry,
        `this line is longer than ${MAX_ENTRY_LENGTH} characters; put one package on each`,
      );
    else if (/[^ -~]/.test(joined))
      document.reject(entry, "this line contains a character that is not ASCII; type it again");
    else if (joined !== "") entries.push(entry);
  }
  return entries;
}

export function withoutHashes(document: EnvironmentDocument, line: string): string {
  const rest = line.replaceAll(/ --hash[= ]\w+:\w+/g, "");
  if (rest !== line)
    document.notes.push("--hash is ignored: downloads are checked against the index's checksums");
  return rest.trim();
}
