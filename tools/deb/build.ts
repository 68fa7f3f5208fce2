/**
 * Builds the Debian packages of infra/deb into dist/:
 *
 *     node tools/deb/build.ts [--out DIR] [--apps DIR] [--kubernetes vX.Y] [PACKAGE...]
 *
 * CLUSTER_OS_ARCH selects the architecture (see tools/architecture).
 * The build is reproducible, and cached by its inputs. The version (see version.ts) is not an input: it is set on delivery.
 */
import { existsSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { IS_CROSS_BUILD, TARGET } from "../architecture/index.ts";
import { cacheOf, parse, REPOSITORY, USAGE, type Args } from "./args.ts";
import { stageBuilder, stagedBuilderKey } from "../environments/package.ts";
import { kubernetesVersion } from "../images/kubernetes-version.ts";
import { prepareJupyter } from "../jupyter/package.ts";
import { K3S_VERSION, k3sProgram, k3sSourceFrom } from "../k3s/program.ts";
import { LicenseError } from "../licenses/error.ts";
import { stageNotices } from "../licenses/notices.ts";
import { scanKey } from "../licenses/scan.ts";
import { traefikKey } from "../traefik/program.ts";
import { bundle, POD_PROGRAMS } from "./bundle.ts";
import { stageFuseAcl } from "./compile.ts";
import { addonsImageKey } from "./addons.ts";
import { chartKey } from "./chart.ts";
import { deliver, pack } from "./dpkg.ts";
import { requireArchitecture } from "./foreign-files.ts";
import { cachedBuild, keyOf, keyOfFiles } from "./cache.ts";
import { chunksOf, entryOf, type PackageName } from "./packages.ts";
import {
  debianTreePath,
  fencer,
  hyperkube,
  hyperkubePath,
  imagesKey,
  nodeWireguard,
  nvidiaToolkit,
  operatorsImageKey,
  type Minor,
} from "./parts.ts";
import {
  requireCalledPrograms,
  stageClusterOs,
  stageCommon,
  stageK3s,
  stageKubernetes,
  stageSlurm,
  type Bundled,
} from "./stage.ts";
import { bundleImagePrograms, stageImage } from "./stage-image.ts";
import { withVersion } from "./stamp.ts";
import { EXAMPLES } from "./static-files.ts";
import { UNIT_DIRECTORY, unitsOf } from "./units.ts";
import { readVersions, type Versions } from "./version.ts";

// Implicitly created directories get their mode from the umask, so it must be fixed for reproducible builds.
process.umask(0o022);

try {
  const args = parse(process.argv.slice(2));
  const versions = await readVersions(REPOSITORY);
  for (const name of args.packages) console.log(await build(name, versions, args));
} catch (error) {
  if (error instanceof TypeError) console.error(`${error.message}\n${USAGE}`);
  else console.error(error instanceof LicenseError ? error.message : error);
  process.exitCode = error instanceof TypeError ? 2 : 1;
}

async function build(name: PackageName, versions: Versions, args: Args): Promise<string> {
  const kubernetes = await kubernetesOf(name, args.kubernetes);
  // The suffix sorts a step's package before the default package of the same release, which has the newest Kubernetes.
  const isOther = name === "cluster-os-kubernetes" && args.kubernetes !== undefined;
  const suffix = isOther ? `~k${kubernetes?.slice(1)}` : "";
  const version = versions.release + suffix;
  const file = `${name}_${version}_${TARGET.debian}.deb`;
  const work = await mkdtemp(join(tmpdir(), "cluster-os-deb-"));
  try {
    const bundled = { host: join(work, "host"), pod: join(work, "pod") };
    const { programs } = entryOf(name);
    if (programs) await bundle(args.apps, programs, bundled.host, chunksOf(name));
    if (name === "cluster-os") await bundle(args.apps, POD_PROGRAMS, bundled.pod);
    if (name === "cluster-os-image") await bundleImagePrograms(args.apps, bundled.host);
    const units = await unitsOf(name);
    const k3s = name === "cluster-os-k3s" ? await k3sProgram(k3sSourceFrom(process.env)) : undefined;
    const jupyter =
      name === "cluster-os-jupyter" ? await prepareJupyter(args.apps, version, work) : undefined;
    const key = keyOf(
      version,
      await ownKey(name),
      await scanKey(),
      await programsKey(name, bundled, args.kubernetes),
      k3s === undefined ? (jupyter?.key ?? "") : await keyOfFiles(k3s),
    );
    const directory = await cachedBuild(join(cacheOf("deb"), name), key, async (draft) => {
      const root = join(work, "root");
      await stageCommon(root, name, bundled);
      if (name === "cluster-os") await stageClusterOs(root, bundled, version);
      else if (name === "cluster-os-kubernetes") await stageKubernetes(root, args.kubernetes);
      else if (name === "cluster-os-slurm") await stageSlurm(root);
      else if (name === "cluster-os-storage") await stageFuseAcl(root);
      else if (name === "cluster-os-image") await stageImage(root, bundled.host);
      else if (name === "cluster-os-environments") await stageBuilder(root);
      else if (k3s !== undefined) await stageK3s(root, k3s);
      else await jupyter?.stage(root);
      await requireCalledPrograms(root, units);
      if (IS_CROSS_BUILD) await requireArchitecture(root, TARGET);
      await stageNotices(root, name);
      await pack({ name, version, kubernetes, units, root, file: join(draft, file) });
    });
    return await deliver(
      await withVersion(join(directory, file), versions.of(name) + suffix),
      join(args.out, file),
    );
  } finally {
    await rm(work, { recursive: true, force: true });
  }
}

/** Hashes every package's inputs other than its programs: units, packaging scripts and this tool. */
async function ownKey(name: PackageName): Promise<string> {
  const sources = [
    UNIT_DIRECTORY,
    join(REPOSITORY, "infra/deb", name),
    import.meta.dirname,
    join(REPOSITORY, "tools/architecture/table"),
    join(REPOSITORY, "LICENSE"),
  ];
  return keyOfFiles(...sources, ...(name === "cluster-os" ? [join(REPOSITORY, "infra/monitoring")] : []));
}

/** Hashes the programs in a package, except those that environment variables select. */
async function programsKey(name: PackageName, bundled: Bundled, minor: Minor): Promise<string> {
  if (name === "cluster-os-slurm") return keyOfFiles(await fencer());
  if (name === "cluster-os-kubernetes" || name === "cluster-os-k3s") return kubernetesKey(minor);
  if (name === "cluster-os-environments")
    return keyOf(await keyOfFiles(bundled.host), await stagedBuilderKey());
  if (name !== "cluster-os") return existsSync(bundled.host) ? keyOfFiles(bundled.host) : "";
  return keyOf(
    await keyOfFiles(bundled.host, EXAMPLES, await nodeWireguard()),
    await operatorsImageKey(bundled.pod),
    await addonsImageKey(),
    basename(await nvidiaToolkit()),
    await traefikKey(),
    await chartKey(),
  );
}

async function kubernetesKey(minor: Minor): Promise<string> {
  return keyOf(await hyperkubePath(minor), await debianTreePath(), await imagesKey(minor));
}

/** Returns the Kubernetes version in a package, or undefined if it has none. */
async function kubernetesOf(name: PackageName, minor: Minor): Promise<string | undefined> {
  if (name === "cluster-os-k3s") return K3S_VERSION;
  return name === "cluster-os-kubernetes" ? kubernetesVersion(await hyperkube(minor)) : undefined;
}
