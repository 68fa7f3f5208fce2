import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { decodeConfigFile, parseConfigFile, STORAGE_DESIRED_PATH, StorageNodeSpec } from "@cluster-os/api";
import { decodeNodeState } from "@cluster-os/formation";
import type { Machine } from "@cluster-os/lab";
import { z } from "zod";
import { kubectlJson } from "../cluster-os.ts";

const NODE = "/usr/lib/cluster-os/bin/node";
const CONFIG = "/etc/cluster-os/cluster-os.yaml";
const STATE = "/var/lib/cluster-os/state/protocol.cbor";
const KEYS = ["ed25519.pem", "wireguard.key", "sealing.key"].map(
  (name) => `/var/lib/cluster-os/identity/${name}`,
);
/** Where SLURM runs: what signs its messages, and on the controller's machine the REST API's tokens. */
const SLURM = ["/etc/munge/munge.key", "/var/lib/slurm/jwt_hs256.key"];
/** Those of auth/slurm, where that signs. */
const SLURM_JWKS = "/etc/slurm/slurm.jwks";
/** Enough of a long key to know it by. */
const MOST_BYTES = 32;

export interface Secret {
  readonly name: string;
  readonly bytes: Uint8Array;
}

const Sighting = z.object({
  found: z.array(z.string()),
  looked: z.object({ files: z.number(), processes: z.number(), journalBytes: z.number() }),
});

/** RFC 7517, of symmetric keys. */
const Jwks = z.object({ keys: z.array(z.object({ k: z.string() })) });

/** What nobody but root may know of a machine: its own keys, and what its cluster gave it. */
export async function secretsOf(machine: Machine): Promise<readonly Secret[]> {
  const read = async (path: string) => Buffer.from(await machine.run(["base64", "--wrap=0", path]), "base64");
  const { joinKey = "" } = parseConfigFile(decodeConfigFile(await read(CONFIG)), CONFIG);
  const { ringKeys, authoritySeed } = decodeNodeState(await read(STATE));
  const slurm = SLURM.map(async (path) =>
    (await machine.exec(["test", "-e", path])).exitCode === 0
      ? [{ name: path, bytes: (await read(path)).subarray(0, MOST_BYTES) }]
      : [],
  );
  const jwks = await machine.exec(["cat", SLURM_JWKS]);
  const signing = jwks.exitCode === 0 ? Jwks.parse(JSON.parse(jwks.stdout)).keys : [];
  const keys = KEYS.map(async (path) => ({ name: path, bytes: keyIn((await read(path)).toString("utf8")) }));
  return [
    { name: "the join key", bytes: Buffer.from(joinKey, "base64") },
    ...ringKeys.map(({ key }, at) => ({ name: `ring key ${at + 1}`, bytes: key })),
    ...(authoritySeed ? [{ name: "the authority's seed", bytes: authoritySeed }] : []),
    ...(await Promise.all(keys)),
    ...(await Promise.all(slurm)).flat(),
    ...(await cephKeysOf(machine)),
    ...signing.map(({ k }, at) => ({
      name: `${SLURM_JWKS}, key ${at + 1}`,
      bytes: Buffer.from(k, "base64"),
    })),
  ];
}

/** None without shared storage. */
async function cephKeysOf(machine: Machine): Promise<readonly Secret[]> {
  const { exitCode, stdout } = await machine.exec(["cat", STORAGE_DESIRED_PATH]);
  if (exitCode !== 0) return [];
  const { clientKey, monitorKey, osd } = StorageNodeSpec.parse(JSON.parse(stdout));
  // A cephx key is a header of 12 bytes, then the secret.
  return Object.entries({ client: clientKey, monitor: monitorKey, OSD: osd?.key }).flatMap(([name, key]) =>
    key === undefined ? [] : [{ name: `Ceph's ${name} key`, bytes: Buffer.from(key, "base64").subarray(12) }],
  );
}

/** What lets whoever has it ask for a place in Kubernetes: tokens that were made for a join and still stand. */
export async function joinTokens(): Promise<readonly Secret[]> {
  const { items } = await kubectlJson<{
    readonly items: readonly { readonly data: Record<string, string> }[];
  }>("get", "secrets", "--namespace=kube-system", "--field-selector=type=bootstrap.kubernetes.io/token");
  return items.flatMap(({ data }) => {
    const secret = data["token-secret"];
    return secret === undefined
      ? []
      : [{ name: "a token for joining", bytes: Buffer.from(secret, "base64") }];
  });
}

/** A key in base64, or the last 32 bytes of one in PEM, which are Ed25519's seed (RFC 8410 section 7). */
function keyIn(text: string): Uint8Array {
  const lines = text.split("\n").filter((line) => !line.startsWith("-----"));
  return Buffer.from(lines.join(""), "base64").subarray(-MOST_BYTES);
}

/** Where in the machine any of them can be read, and how much was looked at; in any spelling: as it is, hexadecimal, base64. */
export async function seek(machine: Machine, secrets: readonly Secret[]): Promise<z.infer<typeof Sighting>> {
  const program = await readFile(join(import.meta.dirname, "seeker.ts"), "utf8");
  const spelled = secrets.flatMap(({ name, bytes }) =>
    spellings(bytes).map((one) => ({ name, base64: one.toString("base64") })),
  );
  const answer = await machine.run([NODE, "--input-type=module-typescript", "--eval", program], {
    stdin: Buffer.from(JSON.stringify(spelled)),
  });
  return Sighting.parse(JSON.parse(answer));
}

/** Names of those that a text has, in any spelling. */
export function toldIn(text: string, secrets: readonly Secret[]): readonly string[] {
  const bytes = Buffer.from(text);
  return secrets
    .filter((secret) => spellings(secret.bytes).some((one) => bytes.includes(one)))
    .map(({ name }) => name);
}

function spellings(bytes: Uint8Array): readonly Buffer[] {
  const raw = Buffer.from(bytes);
  const hex = raw.toString("hex");
  // Without its end, which depends on what follows.
  const whole = raw.subarray(0, raw.length - (raw.length % 3));
  const texts = [hex, hex.toUpperCase(), whole.toString("base64"), whole.toString("base64url")];
  return [raw, ...[...new Set(texts)].map((text) => Buffer.from(text))];
}
