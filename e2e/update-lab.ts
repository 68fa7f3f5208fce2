/**
 * Puts this checkout's code on the running machines of the lab, as root:
 *
 *     node --conditions=@cluster-os/source e2e/update-lab.ts [PACKAGE | APP]...
 *
 * A package is built and installed, with its units and operators. An app such as storage-agent is only bundled, copied and restarted,
 * which takes seconds. The default is every package that the first running machine has, except Kubernetes.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Lab, labOptionsFrom, type Machine } from "@cluster-os/lab";
import { describeError } from "@cluster-os/std";
import { bundle } from "@cluster-os/tools/bundle";
import { chunksOf, entryOf, PACKAGE_NAMES, type PackageName } from "@cluster-os/tools/packages";
import { execa } from "execa";
import { installPackages } from "./support/packages.ts";

const REPOSITORY = join(import.meta.dirname, "..");
const APPS = new Map(
  PACKAGE_NAMES.flatMap((name) => (entryOf(name).programs ?? []).map((app) => [app, name] as const)),
);

try {
  await update(process.argv.slice(2));
} catch (error) {
  console.error(describeError(error));
  process.exitCode = 1;
}

async function update(names: readonly string[]): Promise<void> {
  const known = [...PACKAGE_NAMES, ...APPS.keys()];
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined)
    throw new Error(`unknown name "${unknown}"; expected any of ${known.join(", ")}`);
  const machines = await runningMachines();
  if (machines[0] === undefined) throw new Error("no lab machine is running; start them with: make cluster");
  const wanted = names.length > 0 ? names : await installedOn(machines[0]);
  const packages = PACKAGE_NAMES.filter((name) => wanted.includes(name));
  if (packages.length > 0) await updatePackages(packages, machines);
  for (const [app, owner] of APPS) if (wanted.includes(app)) await updateApp(app, owner, machines);
  console.log(`${machines.map(({ name }) => name).join(", ")}: updated ${wanted.join(", ")}`);
}

async function runningMachines(): Promise<readonly Machine[]> {
  const machines = await new Lab(labOptionsFrom(process.env)).machines();
  const statuses = await Promise.all(machines.map((machine) => machine.status()));
  return machines.filter((_, index) => statuses[index]?.isRunning);
}

async function installedOn(machine: Machine): Promise<readonly string[]> {
  const listed = await machine.run(["dpkg-query", "--show", "--showformat=${db:Status-Status} ${Package}\n"]);
  const lines = listed.split("\n");
  return PACKAGE_NAMES.filter(
    (name) => name !== "cluster-os-kubernetes" && lines.includes(`installed ${name}`),
  );
}

async function updatePackages(names: readonly PackageName[], machines: readonly Machine[]): Promise<void> {
  const build = [join(REPOSITORY, "tools/deb/build.ts"), ...names];
  const { stdout: debs } = await execa(process.execPath, build, { lines: true, stderr: "inherit" });
  // One node at a time, as in a real upgrade. The packages that were not named keep their older version.
  for (const machine of machines) await installPackages(machine, debs, "--force-depends-version");
}

async function updateApp(app: string, owner: PackageName, machines: readonly Machine[]): Promise<void> {
  const work = await mkdtemp(join(tmpdir(), "cluster-os-update-"));
  try {
    await bundle(join(REPOSITORY, "apps"), [app], work, chunksOf(owner));
    const { stdout: archive } = await execa("tar", ["-cC", work, "."], {
      encoding: "buffer",
      stripFinalNewline: false,
    });
    // An app's unit is named after the app or after its package.
    const units = [`cluster-os-${app}.service`, `${owner}.service`].filter((unit) =>
      entryOf(owner).restarted?.includes(unit),
    );
    for (const machine of machines) {
      await machine.run(["tar", "-xC", "/usr/lib/cluster-os", "--no-overwrite-dir"], { stdin: archive });
      for (const unit of units) await machine.run(["systemctl", "restart", unit]);
    }
  } finally {
    await rm(work, { recursive: true, force: true });
  }
}
