/** The programs that export notebooks, in conda-forge's builds. */
import { cp, mkdir, mkdtempDisposable } from "node:fs/promises";
import { join } from "node:path";
import { execa } from "execa";
import { TARGET } from "../architecture/index.ts";
import { digestOf } from "../release/files.ts";

/** NAME-VERSION-BUILD and its SHA-256, by architecture. A server without Typst does not offer PDF. */
export const PROGRAMS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  amd64: {
    "pandoc-3.12.1-ha770c72_0": "73a73cc6f5506fcce335bcc9277d89c07a72bcd78417d494484555bd07a1f443",
    "typst-0.15.1-h2d90d6e_1": "31836fca1b0219979473c5af3c1b1499aa1c1dbb29519eaec22846bde6893429",
  },
  arm64: {
    "pandoc-3.12.1-h8af1aa0_0": "89ea8029976745856c85b5be75453d2e9f4692be7696be3dfac8a2c2b1ab7cac",
  },
};

const UNPACK = `python3 -m zipfile --extract package.conda .
for part in *.tar.zst; do tar --extract --no-same-owner --file "$part"; done`;

/** Puts the programs into `tree`/bin, and their metadata and licenses into `tree`/share/conda/NAME. */
export async function installPrograms(tree: string): Promise<void> {
  const channel = process.env["CONDA_FORGE_MIRROR"] || "https://conda.anaconda.org/conda-forge";
  const platform = TARGET.uname === "x86_64" ? "linux-64" : `linux-${TARGET.uname}`;
  for (const [build, sha256] of Object.entries(PROGRAMS[TARGET.debian] ?? {})) {
    await using scratch = await mkdtempDisposable(`${tree}.download-`);
    const run = execa({ cwd: scratch.path });
    const url = `${channel}/${platform}/${build}.conda`;
    const { failed, stderr } = await run({
      input: `url = "${url}"\n`,
      reject: false,
    })`curl --fail --silent --show-error --location --retry 3 --config - --output package.conda`;
    if (failed || (await digestOf(join(scratch.path, "package.conda"))) !== sha256)
      throw new Error(
        `cannot download ${build} from conda-forge: ${stderr || "its checksum is wrong"}. ` +
          "Check the network, or set CONDA_FORGE_MIRROR to the URL of a copy of the channel.",
      );
    await run`sh -ec ${UNPACK}`;
    const name = build.replace(/-.*/, "");
    await cp(join(scratch.path, "bin", name), join(tree, "bin", name));
    await mkdir(join(tree, "share/conda", name), { recursive: true });
    for (const path of ["index.json", "licenses"])
      await cp(join(scratch.path, "info", path), join(tree, "share/conda", name, path), { recursive: true });
    await run`chmod --recursive u=rwX,go=rX ${join(tree, "bin", name)} ${join(tree, "share/conda")}`;
  }
}
