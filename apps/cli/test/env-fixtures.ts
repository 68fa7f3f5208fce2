import { hash } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { environmentPrefix, STORAGE_MOUNT_POINT } from "@cluster-os/api";
import type { Host } from "../src/cluster/hosts.ts";
import { writeBundle } from "../src/commands/env/bundle.ts";
import { localHost } from "../src/drivers/local-host.ts";

const LIBEXEC = join(import.meta.dirname, "../../../infra/systemd/libexec");

export const ID = "0123456789abcdef";

/** Gives each test an empty directory. The result returns a path in it, and writes `content` there. */
export function useDirectory(): (name: string, content?: string | Uint8Array) => string {
  let directory: string;
  beforeEach(() => void (directory = mkdtempSync(join(tmpdir(), "cluster-os-env-test-"))));
  afterEach(() => rmSync(directory, { recursive: true }));
  return (name, content) => {
    if (content !== undefined) writeFileSync(join(directory, name), content);
    return join(directory, name);
  };
}

export async function makeBundle(
  file: ReturnType<typeof useDirectory>,
  image: string,
  change = {},
): Promise<string> {
  const manifest = {
    version: 1,
    id: ID,
    prefix: environmentPrefix(ID),
    platform: "linux-64",
    digest: `sha256:${hash("sha256", image)}`,
    sizeBytes: image.length,
    downloadBytes: 1,
    kernel: false,
    variables: {},
    packages: [],
    ...change,
  };
  file("manifest.json", JSON.stringify(manifest));
  file("lock.json", "{}");
  file("lock.txt", "@EXPLICIT\n");
  file("image.sqfs", image);
  await writeBundle(file("science.bundle"), "science", file(""));
  return file("science.bundle");
}

/** Runs commands on this host, with `root` in place of the shared file system. */
export function captureIn(root: string, fileSystem = "ceph"): Host["capture"] {
  return (argv, options) => {
    if (argv.includes("--file-system"))
      return Promise.resolve({ exitCode: 0, stdout: fileSystem, stderr: "" });
    const moved = argv.map((word) =>
      word.replace(STORAGE_MOUNT_POINT, root).replace("/usr/lib/cluster-os/libexec", LIBEXEC),
    );
    const mounted = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" "$0" && exec "$@"', root];
    return localHost.capture([...mounted, ...moved], options);
  };
}
