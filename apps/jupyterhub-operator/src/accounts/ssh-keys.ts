/** The SSH keys that users manage in the hub. */
import { createHash } from "node:crypto";
import {
  ClusterUserSpecSchema,
  isFromSlurmCluster,
  readPublicKeys,
  type ClusterUserObject,
} from "@cluster-os/api";
import { Rejection } from "./rejection.ts";

export interface KeyView {
  readonly type: string;
  /** As `ssh-keygen -l` prints it. */
  readonly fingerprint: string;
  readonly comment: string;
}

export interface KeyChange {
  /** Pasted texts and uploaded files, each in base64. */
  readonly add: readonly string[];
  /** Fingerprints. */
  readonly remove: readonly string[];
}

export function keyView(line: string): KeyView {
  const [type = "", key = "", ...comment] = line.split(" ");
  const digest = createHash("sha256").update(key, "base64").digest("base64");
  return { type, fingerprint: `SHA256:${digest.replace("=", "")}`, comment: comment.join(" ") };
}

/** The user's keys after the change. A key that is added again gets the new comment. */
export function changedKeys(user: ClusterUserObject, { add, remove }: KeyChange): readonly string[] {
  if (isFromSlurmCluster(user))
    throw new Rejection(
      409,
      "Your keys are listed in the SlurmCluster. Ask an administrator to change them.",
    );
  if (add.length + remove.length === 0)
    throw new Rejection(400, "Nothing was changed. Paste a key, choose a file, or select a key to remove.");
  const added = add.flatMap((content) => {
    const { keys, problem } = readPublicKeys(Buffer.from(content, "base64"));
    if (!keys) throw new Rejection(400, `Nothing was changed: ${problem}`);
    return keys;
  });
  const kept = (user.spec?.sshKeys ?? []).filter((line) => !remove.includes(keyView(line).fingerprint));
  const keys = [...new Map([...kept, ...added].map((line) => [keyView(line).fingerprint, line])).values()];
  if (!ClusterUserSpecSchema.safeParse({ sshKeys: keys }).success)
    throw new Rejection(400, `${keys.length} keys are too many. Remove those that you no longer use.`);
  return keys;
}
