/** Small stand-ins for the build outputs, in the real formats and built by the real tools. */
import { createHash } from "node:crypto";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { execa } from "execa";
import { bundleEntries } from "../deb/bundle.ts";
import { wireguardGo } from "../deb/parts.ts";
import { writeImage } from "../images/oci.ts";
import { stageNotices } from "../licenses/notices.ts";

export const TEMPLATE = "wifi:\n  ssid: default\n#joinKey: <the key>\n";
export const PACKAGES = [
  "cluster-os",
  "cluster-os-kubernetes",
  "cluster-os-slurm",
  "cluster-os-storage",
  "cluster-os-jupyter",
  "cluster-os-environments",
  "cluster-os-image",
];

/** File contents by path. */
export type Files = Readonly<Record<string, string | Buffer>>;

export function writeFiles(root: string, files: Files): void {
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), content);
  }
}

const shell = (cwd: string, script: string, ...args: string[]): Promise<unknown> =>
  execa("bash", ["-euc", script, "fixture", ...args], {
    cwd,
    env: { PATH: `${process.env["PATH"]}:/usr/sbin:/sbin` },
  });

/** Creates a checkout with all outputs in dist/, the same packages in current/, and the images' root in system/. */
export async function createCheckout(checkout: string): Promise<void> {
  writeFiles(checkout, {
    "package.json": '{ "version": "1.2.3" }',
    "infra/image/cluster-os.yaml": TEMPLATE,
    "tools/disk-image/build.sh": "",
    "system/etc/cluster-os/cluster-os.yaml": TEMPLATE,
    "system/etc/debian_version": "13.8\n",
    "system/etc/machine-id": "",
    "system/var/lib/dpkg/status":
      "Package: libstdc++6\nStatus: install ok installed\nArchitecture: amd64\nSource: gcc-14\nVersion: 14.2.0-19\n" +
      "Built-Using: glibc (= 2.41-1)\nMaintainer: m\nDescription: d\n\n",
    "stage/cluster-os/usr/lib/cluster-os/bin/node": "\x7fELF",
  });
  const bundle = join(checkout, "stage/cluster-os/usr/lib/cluster-os");
  await bundleEntries([{ in: join(import.meta.dirname, "sign.ts"), out: "program" }], bundle);
  const images = join(checkout, "stage/cluster-os-kubernetes/usr/lib/cluster-os/images");
  mkdirSync(images, { recursive: true });
  const entries = [
    { kind: "file", source: await wireguardGo(), destination: "program", mode: 0o755 } as const,
  ];
  await writeImage(
    { name: "program", references: ["example/program:1"], entries, entrypoint: ["/program"] },
    images,
  );

  mkdirSync(join(checkout, "dist"));
  for (const name of PACKAGES) await createPackage(checkout, name, "first");
  await shell(
    checkout,
    'dpkg --root="$PWD/system" --log=/dev/null --force-not-root,bad-path --install dist/*.deb',
  );
  await Promise.all([createDisk(checkout), createUsbImage(checkout), createIso(checkout)]);
}

/** Adds the outputs of `make image ARCH=arm64`. The packages have the same files, so system/ fits them too. */
export async function addArm64(checkout: string): Promise<void> {
  for (const name of PACKAGES) {
    const script = `sed -i s/amd64/arm64/ "stage/$1/DEBIAN/control"
      dpkg-deb --root-owner-group -Znone --build "stage/$1" dist; cp "dist/$1"_*_arm64.deb current`;
    await shell(checkout, script, name);
  }
  const status = readFileSync(join(checkout, "system/var/lib/dpkg/status"), "utf8");
  await createDisk(checkout, { "var/lib/dpkg/status": status.replaceAll("amd64", "arm64") }, "-arm64");
}

/** Builds a package into dist/ and current/. */
export async function createPackage(checkout: string, name: string, content: string): Promise<void> {
  writeFiles(join(checkout, "stage", name), {
    "DEBIAN/control": `Package: ${name}\nVersion: 1.2.3\nArchitecture: amd64\nMaintainer: m\nDescription: d\n`,
    [`usr/share/${name}/file`]: content,
  });
  await stageNotices(join(checkout, "stage", name), name);
  const script =
    'mkdir -p current; dpkg-deb --root-owner-group -Znone --build "stage/$1" dist; cp "dist/$1"_* current';
  await shell(checkout, script, name);
}

/** Runs `build` in a directory that has a copy of system/ with the `changes`. */
async function withSystem(
  checkout: string,
  changes: Files,
  build: (work: string) => Promise<unknown>,
): Promise<void> {
  const work = mkdtempSync(join(checkout, "work-"));
  cpSync(join(checkout, "system"), join(work, "system"), { recursive: true });
  writeFiles(join(work, "system"), changes);
  await build(work);
  rmSync(work, { recursive: true });
}

export function createDisk(checkout: string, changes: Files = {}, suffix = ""): Promise<void> {
  const script = `truncate --size=10M disk
    echo 'start=1MiB, size=8MiB, name=cluster-os-root' | sfdisk --label gpt --no-reread --no-tell-kernel disk
    mkfs.ext4 -F -E offset=1048576 -d system disk 8M
    qemu-img convert -f raw -O qcow2 disk ../dist/cluster-os-node${suffix}.qcow2
    gzip -1 <disk >../dist/cluster-os-node${suffix}.raw.gz`;
  return withSystem(checkout, changes, (work) => shell(work, script));
}

export function createUsbImage(checkout: string, settings: Files = {}, changes: Files = {}): Promise<void> {
  const script = `truncate --size=5M disk
    printf 'start=1MiB, size=2MiB, type=c\\nstart=3MiB, type=ef\\n' | sfdisk --no-reread --no-tell-kernel disk
    mkfs.vfat --offset 2048 disk 2048 && mcopy -s -i disk@@1M settings/* ::/
    mkfs.vfat --offset 6144 disk 2048 && mcopy -s -i disk@@3M live ::/
    gzip -1 <disk >../dist/cluster-os-usb.img.gz`;
  return createInstaller(checkout, { "README.txt": "", ...settings }, changes, script);
}

export function createIso(checkout: string, settings: Files = {}): Promise<void> {
  const script = "mv live settings; xorriso -as mkisofs -r -J -o ../dist/cluster-os-installer.iso settings";
  return createInstaller(checkout, settings, {}, script);
}

function createInstaller(checkout: string, settings: Files, changes: Files, script: string): Promise<void> {
  return withSystem(checkout, changes, async (work) => {
    writeFiles(join(work, "settings"), { "cluster-os.yaml": TEMPLATE, ...settings });
    await shell(work, "mkdir live; mksquashfs system live/filesystem.squashfs");
    const sha256 = createHash("sha256")
      .update(readFileSync(join(work, "live/filesystem.squashfs")))
      .digest("hex");
    writeFiles(work, { "live/filesystem.json": JSON.stringify({ version: 1, sha256 }) });
    await shell(work, script);
  });
}
