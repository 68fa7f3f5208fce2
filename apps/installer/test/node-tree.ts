import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

export const LIBEXEC = join(import.meta.dirname, "../../../infra/systemd/libexec");
export const CONFIG = "etc/cluster-os/cluster-os.yaml";
export const KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl";

/** A temporary directory that stands in for the root of a freshly installed node. */
export class NodeTree implements Disposable {
  readonly root = mkdtempSync(join(tmpdir(), "node-"));

  constructor() {
    this.write("etc/passwd", "root:x:0:0::/root:/bin/bash\ndaemon:x:1:1::/usr/sbin:/usr/sbin/nologin\n");
    this.write("etc/shadow", "root:*:1::::::\ndaemon:*:1::::::\n");
    this.write("etc/group", "root:x:0:\nsudo:x:27:\n");
  }

  write(path: string, content: string | Uint8Array, mode = 0o644): void {
    mkdirSync(dirname(join(this.root, path)), { recursive: true });
    writeFileSync(join(this.root, path), content, { mode });
  }

  append(path: string, content: string): void {
    this.write(path, this.read(path) + content);
  }

  read(path: string): string {
    return readFileSync(join(this.root, path), "utf8");
  }

  [Symbol.dispose](): void {
    rmSync(this.root, { recursive: true });
  }
}
