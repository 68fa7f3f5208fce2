/** Gives a node that was installed over the network the SSH keys that log in to the servers as root. */
import { ClusterConfigFile, decodeConfigFile, parseConfigFile, withAccess } from "@cluster-os/config";
import { readFileIfExists, writeFileAtomic } from "@cluster-os/std/drivers";

const SshKeys = ClusterConfigFile.shape.sshKeys.unwrap();
const MAX_KEYS = 64;
/** cluster-os-setup ends the keys of the config file with this. */
const MARK = / \(from cluster-os\.yaml\)$/;

/** The distinct keys among `lines`. Lines with options are left out, because their restrictions would be lost. */
export function plainKeys(lines: readonly string[]): string[] {
  const keys = lines
    .map((line) => line.trim().replace(MARK, "").replaceAll(/\s+/g, " "))
    .filter((line) => SshKeys.safeParse([line]).success)
    .map((line) => {
      const [type, data, ...words] = line.split(" ");
      // The parser would repair typography in a comment, or take a part of it for another key.
      return `${type} ${data} ${words
        .join("_")
        .replaceAll(/[^\w@.+-]/g, "_")
        .slice(0, 128)}`.trimEnd();
    });
  const byKey = Map.groupBy(keys, (line) => line.split(" ")[1]);
  return [...byKey.values()].flatMap((same) => same.slice(0, 1)).slice(0, MAX_KEYS);
}

/** The keys that a server hands out. */
export async function readRootKeys(config: ClusterConfigFile, authorizedKeysPath: string): Promise<string[]> {
  const text = (await readFileIfExists(authorizedKeysPath))?.toString("utf8") ?? "";
  return plainKeys([...(config.sshKeys ?? []), ...text.split("\n")]);
}

export function lacksRootKeys(config: ClusterConfigFile): boolean {
  return config.clusterId !== undefined && config.sshKeys === undefined;
}

/** Writes the keys to the config file, from which cluster-os-setup applies them, unless it has `sshKeys` by now. */
export async function adoptRootKeys(configPath: string, keys: readonly string[]): Promise<void> {
  const bytes = await readFileIfExists(configPath);
  const text = bytes ? decodeConfigFile(bytes) : "";
  if (!lacksRootKeys(parseConfigFile(text))) return;
  await writeFileAtomic(configPath, withAccess(text, { sshKeys: plainKeys(keys) }), { mode: 0o600 });
}
