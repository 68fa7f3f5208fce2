/** Creates a group's project folder. */
import { join } from "node:path";
import { describeError } from "@cluster-os/std";
import { run, type Limits } from "./run.ts";

const TAGS = { owner: 0x01, owningGroup: 0x04, namedGroup: 0x08, mask: 0x10, other: 0x20 };
const ACL_VERSION = "02000000";
const NO_ID = 0xffff_ffff;

/** `u::rwx,g::rwx,g:GID:rwx,m::rwx,o::-` as the value of an extended attribute, because a node may lack setfacl. */
function aclOf(gid: number): string {
  const entries = Object.values(TAGS).map((tag) => {
    const entry = Buffer.alloc(8);
    entry.writeUInt16LE(tag, 0);
    entry.writeUInt16LE(tag === TAGS.other ? 0 : 0o7, 2);
    entry.writeUInt32LE(tag === TAGS.namedGroup ? gid : NO_ID, 4);
    return entry.toString("hex");
  });
  return `0x${ACL_VERSION}${entries.join("")}`;
}

/** Builds the folder where only root can reach it, then renames it. Fails if a user has taken the name meanwhile. */
export async function createGroupFolder(
  options: Limits & { readonly root: string; readonly nodeName: string },
  path: string,
  gid: number,
): Promise<void> {
  const draft = join(options.root, "system/drafts", `group-${options.nodeName}`);
  await run("mkdir", ["-p", draft], options);
  await run("chown", [`+0:+${gid}`, draft], options);
  await run("chmod", ["2770", draft], options);
  await run("setfattr", ["-n", "system.posix_acl_default", "-v", aclOf(gid), draft], options).catch(
    (error: unknown) => {
      if (!describeError(error).includes("not supported")) throw error;
      throw new Error(`the Ceph client on ${options.nodeName} runs without ACLs; reboot that node`);
    },
  );
  // The client buffers the owner, the mode and the ACL, but not the rename.
  await run("sync", [draft], options);
  await run("mv", ["--no-clobber", "-T", draft, path], options);
  // mv also succeeds if it skips the move.
  const { exitCode } = await run("test", ["-e", draft], { ...options, allowedCodes: [1] });
  if (exitCode === 0) throw new Error("something else took the name meanwhile; move it away");
}
