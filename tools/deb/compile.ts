import { chmod, mkdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import { execa } from "execa";
import { TARGET } from "../architecture/index.ts";
import { REPOSITORY } from "./args.ts";

export const C_FLAGS: readonly string[] = [TARGET.cStandard, "-O2", "-Wall", "-Wextra", "-Werror", "-s"];

export async function compileReservePorts(file: string): Promise<void> {
  await mkdir(dirname(file), { recursive: true });
  await execa(TARGET.cc, [...C_FLAGS, "-o", file, "reserve-ports.c"], {
    cwd: join(REPOSITORY, "infra/deb/cluster-os"),
  });
  await chmod(file, 0o755);
}

/** Builds the library that cluster-os-ceph-fuse@.service preloads, below `root`. */
export async function stageFuseAcl(root: string): Promise<void> {
  const file = join(root, "usr/lib/cluster-os/fuse-acl.so");
  await mkdir(dirname(file), { recursive: true });
  await execa(TARGET.cc, [...C_FLAGS, "-shared", "-fPIC", "-o", file, "fuse-acl.c"], {
    cwd: join(REPOSITORY, "infra/deb/cluster-os-storage"),
  });
  await chmod(file, 0o644);
}
