/** Creates newer builds from the checkout's packages by replacing only their control archives, which takes seconds. */
import { copyFile, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";

const REPOSITORY = join(import.meta.dirname, "../../..");
/** The installation succeeds, but bootstrap no longer starts. */
const BREAK = `echo 'throw new Error("a broken build")' >/usr/lib/cluster-os/bootstrap.js`;

export interface TestBundleOptions {
  readonly isBroken?: boolean;
  /** The directory with the built packages. */
  readonly dist?: string;
}

export async function testBundle(
  names: readonly string[],
  version: string,
  options: TestBundleOptions = {},
): Promise<Buffer> {
  const cwd = await mkdtemp(join(tmpdir(), "test-bundle-"));
  try {
    for (const name of names) await repack(cwd, name, version, options);
    const args = [
      join(REPOSITORY, "tools/release/bundle.ts"),
      "test.bundle",
      ...names.map((name) => `${name}.deb`),
    ];
    await execa(process.execPath, args, { cwd, env: { SIGNING_KEY: "" } });
    return await readFile(join(cwd, "test.bundle"));
  } finally {
    await rm(cwd, { recursive: true });
  }
}

async function repack(
  cwd: string,
  name: string,
  version: string,
  { isBroken = false, dist = join(REPOSITORY, "dist") }: TestBundleOptions,
): Promise<void> {
  const run = execa({ cwd });
  const edit = async (file: string, change: (text: string) => string): Promise<void> =>
    writeFile(join(cwd, name, file), change(await readFile(join(cwd, name, file), "utf8")));
  const built = (await readdir(dist)).find(
    (file) => file.startsWith(`${name}_`) && file.endsWith("_amd64.deb"),
  );
  const deb = join(cwd, `${name}.deb`);
  await copyFile(join(dist, built ?? expect.fail(`dist has no ${name}; run make node`)), deb);
  await run`dpkg-deb --control ${deb} ${name}`;
  await edit("control", (text) =>
    text.replaceAll(/(?<=^Version: |cluster-os[a-z-]* \(= )[^\s)]+/gm, version),
  );
  if (isBroken && name === "cluster-os") await edit("postinst", (text) => text.replace("\n", `\n${BREAK}\n`));
  await run`tar --create --file=control.tar --directory=${name} .`;
  await run`ar d ${deb} control.tar.zst`;
  await run`ar ra debian-binary ${deb} control.tar`;
}
