/** Provides the verified k3s program. As a command, it prints the program's path: `node tools/k3s/program.ts`. */
import { createHash } from "node:crypto";
import { createReadStream, existsSync } from "node:fs";
import { access, chmod, constants, mkdir, mkdtemp, readFile, rename, rm } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { pipeline } from "node:stream/promises";
import { execa } from "execa";
import { TARGET } from "../architecture/index.ts";
import { CACHE } from "../deb/args.ts";

/** The release that is packaged. The driver in libs/kubernetes is written for it. */
export const K3S_VERSION = "v1.34.9+k3s1";
const RELEASES = "https://github.com/k3s-io/k3s/releases/download";
const PROGRAM = `k3s${TARGET.suffix}`;
const CHECKSUMS = `sha256sum-${TARGET.go}.txt`;

const OFFLINE_ADVICE =
  `Copy the files ${PROGRAM} and ${CHECKSUMS} of k3s ${K3S_VERSION} into one directory, ` +
  `and set K3S_BINARY to the path of ${PROGRAM}.`;

/** The k3s program is not available, or is not the pinned release. */
export class K3sProgramError extends Error {
  override readonly name = "K3sProgramError";
}

export interface K3sProgramSource {
  /** K3S_BINARY. Without it, the program is downloaded. */
  readonly path?: string | undefined;
  /** K3S_SHA256. Without it, the checksum comes from the release's checksum file: beside `path`, or downloaded. */
  readonly sha256?: string | undefined;
  /** K3S_MIRROR: a URL with one directory per release. */
  readonly mirror?: string | undefined;
  readonly cache?: string;
}

export function k3sSourceFrom(env: NodeJS.ProcessEnv): K3sProgramSource {
  return { path: env["K3S_BINARY"], sha256: env["K3S_SHA256"], mirror: env["K3S_MIRROR"] };
}

/** The path of the pinned k3s program. It is run only after its checksum has matched. */
export async function k3sProgram(source: K3sProgramSource): Promise<string> {
  const expected = await expectedChecksum(source);
  const path = source.path
    ? resolve(source.path)
    : await download(PROGRAM, source, async (draft) => {
        await verify(draft, expected, "the downloaded k3s");
        await chmod(draft, 0o755);
      });
  await verify(path, expected, path);
  await access(path, constants.X_OK).catch((cause: unknown) => {
    throw new K3sProgramError(`${path} is not executable: chmod +x ${path}`, { cause });
  });
  const { stdout } = await execa(path, ["--version"]);
  if (!stdout.includes(K3S_VERSION)) {
    throw new K3sProgramError(`${path} reports the version "${stdout.split("\n")[0]}", not ${K3S_VERSION}`);
  }
  return path;
}

async function expectedChecksum(source: K3sProgramSource): Promise<string> {
  const { path, sha256 } = source;
  if (path && !existsSync(path))
    throw new K3sProgramError(`${path} (K3S_BINARY) does not exist. ${OFFLINE_ADVICE}`);
  if (sha256) {
    if (/^[0-9a-f]{64}$/.test(sha256)) return sha256;
    throw new K3sProgramError(`set K3S_SHA256 to the 64 digits beside "${PROGRAM}" in ${CHECKSUMS}`);
  }
  const beside = path && join(dirname(path), CHECKSUMS);
  return checksumIn(beside && existsSync(beside) ? beside : await download(CHECKSUMS, source, checksumIn));
}

async function checksumIn(file: string): Promise<string> {
  const digits = new RegExp(`^([0-9a-f]{64}) [ *]${PROGRAM}$`, "m").exec(await readFile(file, "utf8"))?.[1];
  if (digits === undefined)
    throw new K3sProgramError(`${CHECKSUMS} has no checksum for ${PROGRAM}. ${OFFLINE_ADVICE}`);
  return digits;
}

/** The path of a release file in the cache. A file enters the cache only after `accept` has passed it. */
async function download(
  name: string,
  { mirror, cache = CACHE }: K3sProgramSource,
  accept: (draft: string) => Promise<unknown>,
): Promise<string> {
  const directory = join(cache, "k3s", K3S_VERSION);
  const path = join(directory, name);
  if (existsSync(path)) return path;
  const url = URL.parse(
    `${(mirror || RELEASES).replace(/\/$/, "")}/${encodeURIComponent(K3S_VERSION)}/${name}`,
  );
  if (!url || !/^https?:$/.test(url.protocol))
    throw new K3sProgramError("K3S_MIRROR must be an http:// or https:// URL");
  await mkdir(directory, { recursive: true });
  const draft = join(await mkdtemp(join(directory, "draft.")), name);
  try {
    await fetchFile(url, draft);
    await accept(draft);
    await rename(draft, path);
    return path;
  } finally {
    await rm(dirname(draft), { recursive: true });
  }
}

/** curl follows the host's proxy settings. It gets the URL on standard input, because that may contain a password. */
async function fetchFile(url: URL, path: string): Promise<void> {
  const args = [
    ...["--fail", "--silent", "--show-error", "--location", "--config", "-", "--output", path],
    ...["--proto-redir", url.protocol === "https:" ? "=https" : "=http,https"],
    ...["--connect-timeout", "15", "--speed-time", "60"],
  ];
  const result = await execa("curl", args, { input: `url = "${url.href}"\n`, reject: false });
  if (!result.failed) return;
  const reason = result.stderr || "curl did not run";
  throw new K3sProgramError(`cannot download ${url.origin}${url.pathname}: ${reason}\n${OFFLINE_ADVICE}`);
}

async function verify(path: string, expected: string, what: string): Promise<void> {
  const hash = createHash("sha256");
  await pipeline(createReadStream(path), hash).catch((cause: unknown) => {
    throw new K3sProgramError(`${path} cannot be read. ${OFFLINE_ADVICE}`, { cause });
  });
  const actual = hash.digest("hex");
  if (actual === expected) return;
  throw new K3sProgramError(
    `${what} has the SHA-256 ${actual} instead of ${expected}. It is damaged or not ${K3S_VERSION}: get a new copy.`,
  );
}

if (import.meta.main) {
  try {
    console.log(await k3sProgram(k3sSourceFrom(process.env)));
  } catch (error) {
    if (!(error instanceof K3sProgramError)) throw error;
    console.error(`k3s is not available: ${error.message}`);
    process.exitCode = 2;
  }
}
