import { globSync } from "node:fs";
import { mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { REPOSITORY } from "../deb/args.ts";

const JOIN_KEY = Buffer.alloc(32, 7).toString("base64");

describe("the disk image build", () => {
  let directory = "";
  beforeEach(async () => (directory = await mkdtemp(join(tmpdir(), "disk-image-"))));
  afterEach(() => rm(directory, { recursive: true }));

  const run = (program: string, args: readonly string[], env = {}) =>
    execa(program, args, {
      cwd: REPOSITORY,
      reject: false,
      env: { CLUSTER_OS_CACHE: join(directory, "cache"), ...env },
    });
  const configFile = async (content: string | Buffer): Promise<string> => {
    const path = join(directory, "my settings.yaml");
    await writeFile(path, content);
    return path;
  };

  it("has scripts without syntax errors", async () => {
    const scripts = globSync("{infra/{image,lab},tools/{disk-image,root-tree,vm-image}}/**/*.sh", {
      cwd: REPOSITORY,
    });
    expect(scripts).to.include("infra/image/provision.sh");
    for (const script of scripts) expect((await run("bash", ["-n", script])).stderr, script).to.equal("");
  });

  for (const [args, env, message] of [
    [[], {}, "usage:"],
    [["stick"], {}, "usage:"],
    [["image", "cluster-os.yaml"], {}, "usage:"],
    [["usb"], { CLUSTER_OS_IMAGE_QUICK: "yes" }, "must be 0 or 1"],
    [["usb"], { CLUSTER_OS_ARCH: "arm64" }, "only for x86-64. Build a disk image instead"],
    [["image"], { CLUSTER_OS_ARCH: "riscv64" }, "arm64"],
    [["usb", "missing.yaml"], {}, "missing.yaml cannot be used: it cannot be read"],
  ] as const) {
    it(`rejects ${JSON.stringify({ args, env })} before it builds anything`, async () => {
      const { exitCode, stderr } = await run("tools/disk-image/build.sh", args, env);
      expect({ exitCode, files: await readdir(directory) }).to.deep.equal({ exitCode: 2, files: [] });
      expect(stderr).to.include(message);
    });
  }

  it("reports a mistake in CONFIG with its line and without the join key", async () => {
    const path = await configFile(`joinKey: ${JOIN_KEY}\nexpcet: 3\n`);
    const { exitCode, stderr } = await run("tools/disk-image/build.sh", ["usb", path]);
    expect(exitCode).to.equal(2);
    expect(stderr).to.include("line 2").and.not.include(JOIN_KEY);
    expect(await readdir(directory)).not.to.include("cache");
  });

  for (const [what, content, mode] of [
    ["no secret", "expect: 3\n", "644"],
    ["a join key", `joinKey: ${JOIN_KEY}\n`, "600"],
    ["a join key in UTF-16", Buffer.from(`\ufeffjoinKey: ${JOIN_KEY}\r\n`, "utf16le"), "600"],
    ["a WiFi password", "wifi: { ssid: lab, password: correct horse }\n", "600"],
  ] as const) {
    it(`gives images with ${what} the mode ${mode}`, async () => {
      const args = [
        "--conditions=@cluster-os/source",
        "tools/disk-image/check-config.ts",
        await configFile(content),
      ];
      expect((await run(process.execPath, args)).stdout).to.equal(mode);
    });
  }

  it("starts only the installer from the stick, and reinstalls only from the last menu entry", async () => {
    const menu = await readFile(join(REPOSITORY, "infra/image/boot/installer.cfg"), "utf8");
    const [settings = "", ...entries] = menu.split(/menuentry |submenu /);
    expect(settings).to.include("set default=0").and.include("--set=installed /boot/cluster-os-installed");
    expect(settings).to.match(/ systemd\.unit=cluster-os-installer\.target cluster-os\.install"/);
    expect(
      entries.map((entry) => [/^"(\w+)/.exec(entry)?.[1], entry.includes("cluster-os.reinstall")]),
    ).to.deep.equal([
      ["Boot", false],
      ["Install", false],
      ["Repair", false],
      ["Reinstall", true],
    ]);
  });
});
