/** Queries and runs dpkg. Installations with a rollback are staged by release/installer.ts. */
import { mkdir, readFile, rm, statfs, symlink } from "node:fs/promises";
import { join } from "node:path";
import { systemUnits, tryProgram, type ProgramOptions } from "@cluster-os/host";
import { describeError, type Timeouts } from "@cluster-os/std";
import { readFileIfExists, waitFor } from "@cluster-os/std/drivers";

const MAX_MESSAGE_LENGTH = 600;
/** The control file's field with the Kubernetes version that a package contains; see infra/deb. */
const VERSION_FIELD = "Kubernetes-Version";
/** dpkg unpacks several hundred megabytes, which is slow on a USB flash drive. */
const INSTALL_MS = 300_000;
/** The unpacked files and two copies of the package, above the gigabyte below which the kubelet evicts pods. */
const REPACK_BYTES = 2 * 2 ** 30;
/** dpkg runs in its own unit, so that stopping bootstrap cannot leave a half-installed package. */
const INSTALL_UNIT = "cluster-os-package-install";

/** Runs a program of the system below `root`, and returns its output. Throws with the end of what a failed one printed. */
export async function runIn(
  root: string,
  command: readonly string[],
  options?: ProgramOptions,
): Promise<string> {
  const [program = "", ...args] = root === "/" ? command : ["chroot", root, ...command];
  const { exitCode, stdout, stderr } = await tryProgram(program, args, options);
  if (exitCode === 0) return stdout;
  throw new Error(lastLines(`${stdout}\n${stderr}`) || `${program} exited with code ${exitCode}`);
}

/** Joins as many whole lines from the end as fit into a message. Of a longer last line, it keeps the start. */
function lastLines(text: string): string {
  const lines = text.trim().split("\n").slice(-MAX_MESSAGE_LENGTH);
  while (lines.length > 1 && lines.join(" ").length > MAX_MESSAGE_LENGTH) lines.shift();
  return lines.join(" ").replaceAll(/\s+/g, " ").trim().slice(0, MAX_MESSAGE_LENGTH);
}

/** The value of a single-line field in a Debian control paragraph. */
export function fieldOf(control: string, name: string): string | undefined {
  return new RegExp(`^${name}: (.+)$`, "m").exec(control)?.[1];
}

export interface InstalledPackage {
  /** As apt writes it: with the architecture only if that is foreign. */
  readonly name: string;
  /** As dpkg needs it: with the architecture wherever several can be installed. */
  readonly id: string;
  readonly source: string;
  readonly version: string;
  readonly isConfigured: boolean;
  readonly bytes: number;
  /** Empty unless the package contains Kubernetes. */
  readonly kubernetes: string;
}

/** Debian's name for the system's architecture, such as "amd64". Kubernetes uses the same names for those that nodes can have. */
export function architectureOf(root: string): Promise<string> {
  return runIn(root, ["dpkg", "--print-architecture"]);
}

export async function installedPackages(root: string): Promise<readonly InstalledPackage[]> {
  const format =
    "${db:Status-Status} ${binary:Package} ${source:Package} ${Version} ${Installed-Size} ${Kubernetes-Version}\n";
  const native = await architectureOf(root);
  const lines = (await runIn(root, ["dpkg-query", "--show", `--showformat=${format}`])).split("\n");
  return lines.flatMap((line) => {
    const [status, id = "", source = "", version = "", kib, kubernetes = ""] = line.split(" ");
    if (status === "not-installed" || status === "config-files") return [];
    const [name, isConfigured] = [id.replace(`:${native}`, ""), status === "installed"];
    return [{ name, id, source, version, isConfigured, bytes: Number(kib) * 1024, kubernetes }];
  });
}

export function isOlder(root: string, version: string, other: string): Promise<boolean> {
  return runIn(root, ["dpkg", "--compare-versions", version, "lt", other]).then(
    () => true,
    () => false,
  );
}

export async function requireRoom(root: string, path: string, bytes: number): Promise<void> {
  const { bavail, bsize } = await statfs(join(root, path));
  const missingMib = Math.ceil((bytes - bavail * bsize) / 2 ** 20);
  if (missingMib > 0)
    throw new Error(`too little disk space for the upgrade; free ${missingMib} MiB in ${path}`);
}

/** The system's release, such as "trixie". */
export async function codenameOf(root: string): Promise<string | undefined> {
  return /^VERSION_CODENAME="?(\w+)/m.exec(await readFile(join(root, "etc/os-release"), "utf8"))?.[1];
}

/** One field of a package on the system, such as "Version". */
export function queryPackage(root: string, name: string, field: string): Promise<string> {
  return runIn(root, ["dpkg-query", "--show", `--showformat=\${${field}}`, name]);
}

/** Returns the Kubernetes version in a file of the package `wanted`, such as "v1.35.4". Throws if the file is unsuitable. */
export async function kubernetesVersionIn(
  file: string,
  wanted: string,
  nodeArchitecture: string,
): Promise<string> {
  const fields = ["Package", "Architecture", VERSION_FIELD];
  const result = await tryProgram("dpkg-deb", ["--field", file, ...fields]);
  if (result.exitCode !== 0) throw new Error(`${file} is not a Debian package: ${lastLine(result.stderr)}`);
  const [name, architecture, version] = fields.map((field) => fieldOf(result.stdout, field));
  if (name !== wanted)
    throw new Error(
      `${file} is the package ${name ?? "without a name"}, but this node gets Kubernetes from ${wanted}`,
    );
  if (architecture !== nodeArchitecture && architecture !== "all")
    throw new Error(`${file} is for ${architecture ?? "no"} nodes; use the package for ${nodeArchitecture}`);
  if (version === undefined)
    throw new Error(
      `${file} does not state its Kubernetes version (${VERSION_FIELD}); use a newer package that supports upgrades`,
    );
  return version;
}

/** Runs dpkg through systemd with its output in a file. With a pipe to this process, dpkg would abort when this process exits. */
export async function installFile(file: string, timeouts: Timeouts, signal: AbortSignal): Promise<void> {
  const [log, timeoutMs] = [`${file}.log`, timeouts.ms(INSTALL_MS)];
  // An installation that an earlier process started keeps running in its unit.
  const isIdle = async (): Promise<boolean> =>
    ["inactive", "failed"].includes(await systemUnits.state(`${INSTALL_UNIT}.service`, signal));
  const what = "another package installation to finish";
  await waitFor(isIdle, { what, timeoutMs, everyMs: timeouts.ms(1000), signal });
  await rm(log, { force: true });
  const args = [
    ...[
      "--quiet",
      "--wait",
      "--collect",
      `--unit=${INSTALL_UNIT}`,
      "--setenv=DEBIAN_FRONTEND=noninteractive",
    ],
    ...["StandardOutput", "StandardError"].map((name) => `--property=${name}=append:${log}`),
    ...["dpkg", "--force-confold", "--install", file],
  ];
  const failure = (why: string): Error => new Error(`dpkg could not install the package: ${why}`);
  const { exitCode, stderr } = await tryProgram("systemd-run", args, { signal, timeoutMs }).catch(
    (error: unknown) => Promise.reject(failure(describeError(error))),
  );
  if (exitCode === 0) return;
  const logged = lastLine((await readFileIfExists(log))?.toString("utf8") ?? "");
  throw failure(logged || lastLine(stderr) || `exit code ${exitCode}`);
}

/** Rebuilds an installed package from its files, in the scratch `directory`. Passes its path to `use`, and deletes it afterwards. */
export async function withRepacked<Result>(
  name: string,
  { directory, timeouts }: { readonly directory: string; readonly timeouts: Timeouts },
  use: (file: string) => Promise<Result>,
): Promise<Result> {
  const remove = (): Promise<void> => rm(directory, { recursive: true, force: true });
  await remove();
  await mkdir(directory, { recursive: true, mode: 0o700 });
  try {
    await requireRoom("/", directory, REPACK_BYTES);
    // The script works in the directory from which it is called.
    const script = join(directory, "upgrade-node");
    await symlink("/usr/lib/cluster-os/libexec/upgrade-node", script);
    // With a fixed date, every build is the same file, so a store keeps only one.
    await runIn("/", ["env", "SOURCE_DATE_EPOCH=1767225600", script, "repack", name], {
      timeoutMs: timeouts.ms(INSTALL_MS),
    });
    return await use(join(directory, `previous/${name}.deb`));
  } finally {
    await remove();
  }
}

function lastLine(text: string): string {
  return text.trim().split("\n").at(-1) ?? "";
}
