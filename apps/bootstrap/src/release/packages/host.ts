import { tryProgram } from "@cluster-os/host";

/** Runs a program of the system below `root`, and returns its output. Throws with the end of what a failed one printed. */
export async function runIn(root: string, command: readonly string[], input = ""): Promise<string> {
  const [program = "", ...args] = root === "/" ? command : ["chroot", root, ...command];
  const { exitCode, stdout, stderr } = await tryProgram(program, args, { input });
  if (exitCode === 0) return stdout;
  const output = `${stdout} ${stderr}`.replaceAll(/\s+/g, " ").trim().slice(-600);
  throw new Error(output || `${program} exited with code ${exitCode}`);
}

/** The value of a single-line field in a Debian control paragraph. */
export function fieldOf(control: string, name: string): string | undefined {
  return new RegExp(`^${name}: (.+)$`, "m").exec(control)?.[1];
}

export interface InstalledPackage {
  readonly name: string;
  readonly version: string;
  readonly isConfigured: boolean;
  readonly bytes: number;
  /** Empty unless the package contains Kubernetes. */
  readonly kubernetes: string;
}

export async function installedPackages(root: string): Promise<readonly InstalledPackage[]> {
  const format = "${db:Status-Status} ${Package} ${Version} ${Installed-Size} ${Kubernetes-Version}\n";
  const lines = (await runIn(root, ["dpkg-query", "--show", `--showformat=${format}`])).split("\n");
  return lines.flatMap((line) => {
    const [status, name = "", version = "", kib, kubernetes = ""] = line.split(" ");
    if (status === "not-installed" || status === "config-files") return [];
    return [{ name, version, isConfigured: status === "installed", bytes: Number(kib) * 1024, kubernetes }];
  });
}

export function isOlder(root: string, version: string, other: string): Promise<boolean> {
  return runIn(root, ["dpkg", "--compare-versions", version, "lt", other]).then(
    () => true,
    () => false,
  );
}
