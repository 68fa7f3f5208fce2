import { execa } from "execa";

export interface PowerCut {
  /** Shell commands that run first. */
  readonly prepare: string;
  /** The module that writes. Its imports are relative to `cwd`. */
  readonly code: string;
  readonly cwd: string;
  /** Shell commands that run after the power cut. */
  readonly read: string;
}

/**
 * Runs `code` with a new ext4 on /srv and a tmpfs on /run, and returns what `read` prints after a power cut right afterwards.
 * A copy of the disk has only what was flushed, once ext4's guesses at missing flushes are off. Needs root.
 */
export async function readAfterPowerCut({ prepare, code, cwd, read }: PowerCut): Promise<string> {
  const script = `
    mount -t tmpfs tmpfs /run
    mkfs.ext4 -q /run/disk 16M >/dev/null
    mount -o loop,noauto_da_alloc,commit=600 /run/disk /srv
    ${prepare}
    "$0" --conditions=@cluster-os/source --input-type=module --eval "$1"
    cp /run/disk /run/cut
    umount /srv
    mount -o loop /run/cut /srv
    ${read}`;
  const args = ["--mount", "--propagation=private", "sh", "-ec", script, process.execPath, code];
  return (await execa("unshare", args, { cwd })).stdout;
}
