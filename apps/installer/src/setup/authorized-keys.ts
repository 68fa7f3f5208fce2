/**
 * Ends the comment of each key that comes from the config file. Other lines belong to cloud-init or to an
 * administrator.
 */
const MARK = " (from cluster-os.yaml)";

/** Returns the content of an authorized_keys file in which the marked keys are exactly `keys`. */
export function withConfiguredKeys(content: string, keys: readonly string[]): string {
  const lines = content === "" ? [] : content.replace(/\n$/, "").split("\n");
  const wanted = new Set(keys.map((key) => `${key.trim().replace(/\s+/g, " ")}${MARK}`));
  const kept = lines.filter((line) => wanted.has(line) || !line.trimEnd().endsWith(MARK));
  const added = [...wanted].filter((line) => !kept.includes(line));
  if (kept.length === lines.length && added.length === 0) return content;
  return [...kept, ...added].map((line) => `${line}\n`).join("");
}
