/** Traefik, the ingress controller. Compiling it would take minutes, so the build takes conda-forge's package. */
import { createHash } from "node:crypto";
import { mkdtempDisposable, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { execa } from "execa";
import { HOST, TARGET } from "../architecture/index.ts";
import { CACHE } from "../deb/args.ts";
import { cachedBuild, keyOfFiles } from "../deb/cache.ts";
import { goComponents, purlOf, type Licensed } from "../licenses/components.ts";
import { withGoTexts } from "../licenses/go.ts";
import { readTexts } from "../licenses/texts.ts";

export const TRAEFIK_VERSION = "3.7.1";
const PACKAGE = `traefik-${TRAEFIK_VERSION}-h1266ff2_0`;
const SHA256 = "3b807f754028a8c3df7e3f3abc88c441b33dc6d85601ec14faaca91b106a448a";
const DEFAULT_URL = `https://conda.anaconda.org/conda-forge/linux-64/${PACKAGE}.conda`;
const ADVICE = `Set TRAEFIK_URL to the https:// or file:// address of a copy of ${PACKAGE}.conda.`;

/** conda-forge has no build for ARM64. */
export const HAS_TRAEFIK: boolean = TARGET.debian === "amd64";

/** Its path in the package cluster-os. Pods mount it from the node, which stores it once instead of three times as an image. */
export const TRAEFIK_FILE = "usr/lib/cluster-os/bin/traefik";

export function traefikKey(): Promise<string> {
  return keyOfFiles(import.meta.filename);
}

export async function traefikProgram(): Promise<string> {
  return join(await unpacked(), "traefik");
}

/** Traefik and its Go modules. The package has only Traefik's own license, so the others come from the modules' sources. */
export async function traefikComponents(): Promise<Licensed[]> {
  const directory = await cachedBuild(join(CACHE, "traefik-licenses"), await traefikKey(), async (draft) => {
    const purl = purlOf("golang", "github.com/traefik/traefik/v3", `v${TRAEFIK_VERSION}`);
    const texts = await readTexts([join(await unpacked(), "LICENSE.md")]);
    const own = { name: "traefik", version: TRAEFIK_VERSION, purl, license: "MIT", texts };
    // The sources take 2.4 GB, and nothing else needs them.
    await using scratch = await mkdtempDisposable(join(draft, "modules."));
    const modules = goComponents(buildInfo(await readFile(await traefikProgram())));
    const components = [own, ...(await withGoTexts(modules, scratch.path))];
    await writeFile(join(draft, "components.json"), JSON.stringify(components));
  });
  return JSON.parse(await readFile(join(directory, "components.json"), "utf8")) as Licensed[];
}

/** What `go version -m` would print. It cannot read this program, whose ELF headers conda-forge has rewritten. */
export function buildInfo(program: Buffer): string {
  const start = program.indexOf("\xff Go buildinf:\x08\x02", 0, "latin1");
  const text = program.toString("latin1", start, program.indexOf("\nbuild\t", start));
  const toolchain = /go\d+\.\d+\.\d+/.exec(text)?.[0];
  if (toolchain === undefined) throw new Error("Traefik's program does not list its Go modules");
  const modules = text
    .slice(text.indexOf("\ndep\t"))
    // These directories are part of Traefik's repository.
    .replaceAll(/\ndep\t.*\n=>\t\.\/.*/g, "");
  return `traefik: ${toolchain}${modules.replaceAll("\n", "\n\t")}`;
}

async function unpacked(): Promise<string> {
  return cachedBuild(join(CACHE, "traefik"), await traefikKey(), async (draft) => {
    await using scratch = await mkdtempDisposable(join(draft, "package."));
    const run = execa({ cwd: scratch.path });
    await downloadTraefik(process.env["TRAEFIK_URL"] || DEFAULT_URL, join(scratch.path, "package.zip"));
    await run`python3 -m zipfile --extract package.zip .`;
    for (const part of ["info", "pkg"])
      await run`tar --extract --zstd --no-same-owner --file ${part}-${PACKAGE}.tar.zst`;
    await run`cp info/licenses/src/github.com/traefik/traefik/LICENSE.md ${draft}`;
    // The debugging information is half of the compressed size.
    await run`${HOST.strip} -o ${join(draft, "traefik")} bin/traefik`;
    await run`${join(draft, "traefik")} version`;
  });
}

/** curl follows the host's proxy settings. It gets the URL on standard input, because that may contain a password. */
export async function downloadTraefik(url: string, file: string): Promise<void> {
  const options = ["--fail", "--silent", "--show-error", "--location", "--retry", "2", "--speed-time", "60"];
  const { failed, stderr } = await execa("curl", [...options, "--config", "-", "--output", file], {
    input: `url = ${JSON.stringify(url)}\n`,
    reject: false,
  });
  if (failed) throw new Error(`Cannot download Traefik: ${stderr}\n${ADVICE}`);
  const actual = createHash("sha256")
    .update(await readFile(file))
    .digest("hex");
  if (actual !== SHA256)
    throw new Error(`Traefik's package has the SHA-256 ${actual} instead of ${SHA256}. ${ADVICE}`);
}
