import { existsSync } from "node:fs";
import { chmod, link, mkdir, mkdtemp, readFile, rename, rm, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { ExecaError } from "execa";
import { filesBelow } from "../deb/files-below.ts";
import { writeBundle } from "./bundle.ts";
import { downloadDebianUpdates } from "./debian-updates.ts";
import { ReleaseError } from "./error.ts";
import { digestOf } from "./files.ts";
import { ISO, OPTIONAL_PACKAGE, USB_IMAGE, variantsIn, type Variant } from "./inputs.ts";
import { requireNewerThanRecipes, requirePresent, type Input } from "./inputs.ts";
import { inspect } from "./inspect.ts";
import { openDisk, openIso, openUsbImage, type Medium } from "./media.ts";
import { readPackage, type PackageContents } from "./package.ts";
import { renderSbom, type Artifact } from "./sbom.ts";
import { CHECKSUMS, sign } from "./sign.ts";
import { renderSourceFiles } from "./sources/list.ts";

export const SBOM = "cluster-os.cdx.json";

export interface ReleaseOptions {
  readonly repository: string;
  /** The directory in dist/ that it replaces. Default: release. */
  readonly name?: string;
  /** The path of an OpenSSH key. Without it, the release is not signed. */
  readonly signingKey: string | undefined;
  /** Whether the upgrade bundle gets Debian's current packages too, which needs a mirror. */
  readonly debian?: boolean;
  /** Builds these packages from the current source into the directory `out`. */
  readonly buildPackages: (names: readonly string[], out: string, architecture: string) => Promise<void>;
  /** Further Kubernetes minor versions, such as "v1.35", whose packages go beside the bundle. */
  readonly kubernetes?: {
    readonly minors: readonly string[];
    /** Builds one package into the directory `out`, and returns its path. */
    readonly build: (minor: string, out: string, architecture: string) => Promise<string>;
  };
  readonly log: (line: string) => void;
  /** Stops the run before its next step. */
  readonly signal?: AbortSignal;
}

/** One run. The checks read the hard links in `draft`. A build replaces its outputs, so it cannot change what was checked. */
interface Run extends ReleaseOptions {
  readonly draft: string;
  /** Calls `use` with an empty directory, and removes that afterwards. */
  readonly step: <Result>(title: string, use: (scratch: string) => Promise<Result>) => Promise<Result>;
}

type Contents = Omit<Artifact, "sha256">;

interface CheckedVariant extends Variant {
  readonly packages: readonly PackageContents[];
  readonly disk: Contents;
  /** All its files, in the order of the release's lists. */
  readonly contents: readonly Contents[];
}

/** Creates dist/release. After a failure, it is as it was before. */
export async function release(options: ReleaseOptions): Promise<void> {
  const { repository, signingKey, log, signal } = options;
  const dist = join(repository, "dist");
  const manifest = await readJson<{ version: string }>(join(repository, "package.json"));
  const variants = variantsIn(dist, manifest.version);
  const media = [...variants.flatMap(({ qcow2, raw }) => [qcow2, raw]), USB_IMAGE, ISO];
  const inputs = [...variants.flatMap(({ debs }) => debs), ...media];
  requirePresent(dist, inputs);
  await requireNewerThanRecipes(repository, media);

  const work = await mkdtemp(join(dist, ".release-"));
  const draft = join(work, "release");
  const step: Run["step"] = async (title, use) => {
    signal?.throwIfAborted();
    log(`${title} ...`);
    const scratch = await mkdtemp(join(work, "scratch-"));
    const result = await use(scratch);
    await rm(scratch, { recursive: true });
    return result;
  };
  try {
    await mkdir(draft);
    for (const { file } of inputs) await link(join(dist, file), join(draft, file));
    const run = { ...options, draft, step };
    const checked: CheckedVariant[] = [];
    for (const [index, one] of variants.entries()) checked.push(await checkVariant(run, one, index === 0));
    // Unless the commit is tagged, this is the version of a development build.
    const { version } = checked[0]?.packages.find(({ name }) => name === "cluster-os") ?? manifest;
    const contents = [
      ...checked.flatMap((one) => one.contents),
      ...(await addBundles(run, version, checked)),
      ...(await addKubernetesPackages(run, variants)),
    ];
    await step("Writing the SBOM, the list of sources and the checksums", async () => {
      const artifacts: Artifact[] = [];
      for (const one of contents) artifacts.push({ ...one, sha256: await digestOf(join(draft, one.name)) });
      const documents = {
        [SBOM]: `${JSON.stringify(renderSbom(version, artifacts, new Date()), null, 2)}\n`,
        ...renderSourceFiles(version, artifacts),
      };
      const listed: Pick<Artifact, "name" | "sha256">[] = [...artifacts];
      for (const [name, text] of Object.entries(documents)) {
        await writeFile(join(draft, name), text);
        listed.push({ name, sha256: await digestOf(join(draft, name)) });
      }
      await writeFile(
        join(draft, CHECKSUMS),
        listed.map(({ name, sha256 }) => `${sha256}  ${name}\n`).join(""),
      );
    });
    if (signingKey !== undefined) await step("Signing", () => sign(draft, signingKey));

    await chmod(draft, 0o755);
    for (const file of await filesBelow(draft)) await chmod(join(draft, file), 0o644);
    signal?.throwIfAborted();
    const destination = join(dist, options.name ?? "release");
    if (existsSync(destination)) await rename(destination, join(work, "previous"));
    await rename(draft, destination);
  } finally {
    await rm(work, { recursive: true, force: true });
  }
}

/**
 * One bundle has the packages of all architectures. Debian's packages for more than one would exceed a bundle's size limit, so
 * each architecture then gets a further bundle with its own.
 */
async function addBundles(
  run: Run,
  version: string,
  variants: readonly CheckedVariant[],
): Promise<Contents[]> {
  const stem = `cluster-os-${version}`;
  if (variants.length === 1) return [await addBundle(run, `${stem}.bundle`, variants, run.debian === true)];
  const bundles = [await addBundle(run, `${stem}.bundle`, variants, false)];
  if (run.debian !== true) return bundles;
  for (const one of variants)
    bundles.push(await addBundle(run, `${stem}-${one.architecture}.bundle`, [one], true));
  return bundles;
}

async function addKubernetesPackages(
  { draft, step, kubernetes }: Run,
  variants: readonly Variant[],
): Promise<Contents[]> {
  if (!kubernetes) return [];
  const contents: Contents[] = [];
  for (const { architecture } of variants)
    for (const minor of kubernetes.minors) {
      const { file, components } = await step(
        `Building Kubernetes ${minor} for ${architecture}`,
        async (scratch) => {
          const built = await kubernetes.build(minor, scratch, architecture);
          const deb = join(draft, basename(built));
          await rename(built, deb);
          return readPackage(deb, scratch);
        },
      );
      contents.push({ name: file, components, includes: [] });
    }
  return contents;
}

function addBundle(
  { repository, draft, step, signingKey }: Run,
  name: string,
  variants: readonly CheckedVariant[],
  hasDebian: boolean,
): Promise<Contents> {
  return step(`Writing ${name}`, async (scratch) => {
    const updates = [];
    for (const { architecture, disk } of hasDebian ? variants : [])
      updates.push(
        await downloadDebianUpdates(repository, architecture, disk.components, join(scratch, architecture)),
      );
    const includes = variants.flatMap(({ debs }) => debs.map(({ file }) => file));
    const added = await writeBundle(
      join(draft, name),
      [...includes.map((file) => join(draft, file)), ...updates.flatMap(({ debs }) => debs)],
      signingKey,
    );
    return { name, components: [...added, ...updates.flatMap(({ components }) => components)], includes };
  });
}

async function checkPackages(
  { draft, step, buildPackages }: Run,
  { architecture, debs }: Variant,
): Promise<PackageContents[]> {
  await step(`Comparing the packages for ${architecture} with the source`, async (scratch) => {
    const names = debs.map(({ name }) => name);
    await buildPackages(names, scratch, architecture);
    for (const { file, command } of debs) {
      if ((await digestOf(join(draft, file))) === (await digestOf(join(scratch, file)))) continue;
      throw new ReleaseError(
        `dist/${file} is stale: it differs from the source. Rebuild it with: ${command}`,
      );
    }
  });
  const packages: PackageContents[] = [];
  for (const { file } of debs) {
    packages.push(await step(`Reading ${file}`, (scratch) => readPackage(join(draft, file), scratch)));
  }
  return packages;
}

async function checkVariant(run: Run, variant: Variant, hasInstaller: boolean): Promise<CheckedVariant> {
  const { repository, draft, step } = run;
  const packages = await checkPackages(run, variant);
  const template = await readFile(join(repository, "infra/image/cluster-os.yaml"));
  const installed = packages.filter(({ name }) => name !== OPTIONAL_PACKAGE);
  const includes = installed.map(({ file }) => file);
  const check = ({ file, command }: Input, open: (file: string, scratch: string) => Promise<Medium>) =>
    step(`Checking ${file}`, async (scratch) => {
      try {
        const components = await inspect(await open(join(draft, file), scratch), template, installed);
        return { name: file, components, includes };
      } catch (cause) {
        if (cause instanceof ExecaError && cause.exitCode === undefined) throw cause;
        throw new ReleaseError(`dist/${file} ${problemOf(cause)} Rebuild it with: ${command}`, { cause });
      }
    });
  const { qcow2, raw } = variant;
  const installers = hasInstaller ? [await check(USB_IMAGE, openUsbImage), await check(ISO, openIso)] : [];
  const disk = await check(raw, (file, scratch) => openDisk(file, join(draft, qcow2.file), scratch));
  const contents = [
    ...packages.map(({ file, components }) => ({ name: file, components, includes: [] })),
    ...installers,
    disk,
    { ...disk, name: qcow2.file },
  ];
  return { ...variant, packages, disk, contents };
}

function problemOf(error: unknown): string {
  if (error instanceof ReleaseError) return error.message;
  const detail = error instanceof ExecaError ? String(error.stderr).trim().split("\n").at(-1) : String(error);
  return `cannot be read (${detail}).`;
}

async function readJson<Shape>(file: string): Promise<Shape> {
  return JSON.parse(await readFile(file, "utf8")) as Shape;
}
