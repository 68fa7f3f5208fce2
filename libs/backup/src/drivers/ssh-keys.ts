import { createHash } from "node:crypto";
import { readFile, writeFile } from "node:fs/promises";
import { CommandError } from "@cluster-os/std";
import { execa } from "execa";
import { privateDirectory } from "./connect.ts";
import { BackupError } from "../errors.ts";

/** Completes a private key to a pair, or generates one. */
export async function sshKeyPair(
  existingKey: string | undefined,
): Promise<{ readonly sshKey: string; readonly publicKey: string }> {
  using resources = new DisposableStack();
  const path = `${await privateDirectory(resources)}/key`;
  const keygen = (...args: string[]) =>
    execa("ssh-keygen", ["-f", path, ...args], { reject: false, stdin: "ignore" });
  if (existingKey === undefined) await keygen("-t", "ed25519", "-N", "", "-C", "cluster-os-backup");
  else await writeFile(path, `${existingKey}\n`, { mode: 0o600 });
  const { failed, code, stdout } = await keygen("-y", "-P", "");
  if (code === "ENOENT")
    throw new CommandError("this server lacks ssh", { hint: "apt-get install openssh-client" });
  if (failed)
    throw new CommandError("the SSH key must be a private key without a passphrase", {
      hint: "another file for --ssh-key",
    });
  return { sshKey: (await readFile(path, "utf8")).trim(), publicKey: stdout };
}

/** Adds the server's host keys to `knownHosts`. Only an `expected` fingerprint replaces pinned ones. */
export async function pinHostKey(
  target: string,
  knownHosts: string,
  expected: string | undefined,
): Promise<{ readonly knownHosts: string; readonly added: readonly string[] }> {
  const pattern = target.startsWith("sftp://") ? /@([^:/]+)(?::(\d+))?/ : /@([^:]+)/;
  const [, host = "", port = "22"] = pattern.exec(target.toLowerCase()) ?? [];
  const isOfHost = (line: string): boolean =>
    line.startsWith(port === "22" ? `${host} ` : `[${host}]:${port} `);
  const lines = knownHosts.split("\n");
  if (expected === undefined && lines.some(isOfHost)) return { knownHosts, added: [] };
  // Each type costs a connection without a login, which sshd penalizes.
  const { stdout } = await execa("ssh-keyscan", ["-T", "30", "-t", "ed25519,ecdsa,rsa", "-p", port, host], {
    reject: false,
  });
  const offered = stdout.split("\n").filter(isOfHost);
  if (offered.length === 0)
    throw new BackupError("TargetMissing", `no SSH server responds on port ${port} of ${host}`);
  const accepted = offered.filter((line) => expected === undefined || fingerprintOf(line) === expected);
  if (accepted.length === 0)
    throw new CommandError(
      `${host} does not have that host key, but ${offered.map(fingerprintOf).join(", ")}`,
      {
        hint: "ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub, on that server",
      },
    );
  return {
    knownHosts: [...lines.filter((line) => !isOfHost(line)), ...accepted].join("\n"),
    added: accepted.map(fingerprintOf),
  };
}

function fingerprintOf(line: string): string {
  return `SHA256:${createHash("sha256")
    .update(line.split(" ")[2] ?? "", "base64")
    .digest("base64")
    .replace(/=$/, "")}`;
}
