import { mkdir, symlink } from "node:fs/promises";
import { join } from "node:path";
import { run, withCleanUp } from "@cluster-os/disks";

type Mount = (type: string, source: string, directory: string) => Promise<void>;

/** Gives `root` a /proc, a /sys and a /dev without disks during `work`. What `work` mounts is unmounted with them. */
export async function withChroot(root: string, work: (mount: Mount) => Promise<void>): Promise<void> {
  const mounted: string[] = [];
  const mount: Mount = async (type, source, directory) => {
    await mkdir(join(root, directory), { recursive: true });
    await run("mount", ["-t", type, source, join(root, directory)]);
    mounted.unshift(join(root, directory));
  };
  await withCleanUp(
    async () => {
      await mount("proc", "proc", "proc");
      await mount("sysfs", "sysfs", "sys");
      await mount("tmpfs", "tmpfs", "dev");
      await run("cp", ["--archive", "/dev/null", "/dev/zero", "/dev/urandom", join(root, "dev")]);
      await symlink("/proc/self/fd", join(root, "dev/fd"));
      await work(mount);
    },
    async () => {
      if (mounted.length > 0) await run("umount", mounted);
    },
  );
}
