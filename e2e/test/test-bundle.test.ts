import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { testBundle } from "../scenarios/compat/test-bundle.ts";

const DEPENDS = { "cluster-os": "libc6 (>= 2.28)", "cluster-os-slurm": "cluster-os (= 0.1.0), munge" };

describe("the test bundle", () => {
  let dist = "";
  const output = async (program: string, ...args: readonly string[]): Promise<string> =>
    (await execa(program, args, { cwd: dist })).stdout;

  beforeEach("two small packages", async () => {
    dist = await mkdtemp(join(tmpdir(), "test-bundle-dist-"));
    for (const [name, depends] of Object.entries(DEPENDS)) {
      const directory = join(dist, name, "DEBIAN");
      await mkdir(directory, { recursive: true, mode: 0o755 });
      const control = `Package: ${name}\nVersion: 0.1.0\nArchitecture: amd64\nMaintainer: m\nDepends: ${depends}\nDescription: d\n`;
      await writeFile(join(directory, "control"), control);
      await writeFile(join(directory, "postinst"), "#!/bin/sh\nset -e\n", { mode: 0o755 });
      await output("dpkg-deb", "-Zzstd", "--build", name, `${name}_0.1.0_amd64.deb`);
    }
  });

  afterEach(() => rm(dist, { recursive: true }));

  for (const isBroken of [false, true])
    it(`has packages of the new version, of which ${isBroken ? "only cluster-os" : "none"} is broken`, async () => {
      const bundle = await testBundle(Object.keys(DEPENDS), "0.1.0+7", { dist, isBroken });
      await execa("tar", ["--extract"], { cwd: dist, input: bundle });
      expect(await output("dpkg-deb", "--field", "cluster-os.deb", "Version")).to.equal("0.1.0+7");
      expect(await output("dpkg-deb", "--field", "cluster-os-slurm.deb", "Depends")).to.equal(
        "cluster-os (= 0.1.0+7), munge",
      );
      const breaks = async (deb: string): Promise<boolean> =>
        (await output("dpkg-deb", "--info", deb, "postinst")).includes("a broken build");
      expect([await breaks("cluster-os.deb"), await breaks("cluster-os-slurm.deb")]).to.deep.equal([
        isBroken,
        false,
      ]);
    });
});
