/** Signs with OpenSSH, whose ssh-keygen can verify the signature on Linux, macOS and Windows. */
import { existsSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { execa } from "execa";
import { ReleaseError } from "./error.ts";

export const CHECKSUMS = "SHA256SUMS";
const SIGNER = "cluster-os";
const NAMESPACE = "cluster-os-release";

export const VERIFY_ARGUMENTS = [
  "-Y",
  "verify",
  "-f",
  "allowed_signers",
  "-I",
  SIGNER,
  "-n",
  NAMESPACE,
  "-s",
  `${CHECKSUMS}.sig`,
];

/** Returns the fingerprint of the key in that file. The message never repeats `key`, which could be a pasted secret. */
export async function fingerprintOf(key: string): Promise<string> {
  const listed = existsSync(key) ? await execa({ reject: false })`ssh-keygen -l -f ${key}` : undefined;
  const fingerprint = /SHA256:\S+/.exec(listed?.stdout ?? "")?.[0];
  if (fingerprint === undefined) {
    throw new ReleaseError(
      "SIGNING_KEY is not the path of an OpenSSH key that only you can read. Create one with: ssh-keygen -t ed25519 -f FILE",
    );
  }
  return fingerprint;
}

/**
 * Adds FILE.sig and allowed_signers to `directory`, and verifies them. `key` is the file of a private key, or of a
 * public key whose private key is in ssh-agent. ssh-keygen asks for a passphrase on the terminal.
 */
export async function sign(directory: string, key: string, file = CHECKSUMS): Promise<void> {
  const checksums = join(directory, file);
  const signed = await execa({
    stdin: "inherit",
    reject: false,
  })`ssh-keygen -Y sign -n ${NAMESPACE} -f ${key} ${checksums}`;
  if (signed.failed) throw new ReleaseError(`Could not sign with SIGNING_KEY: ${signed.stderr}`);
  const publicKey = publicKeyOf(await readFile(`${checksums}.sig`, "utf8"));
  await writeFile(join(directory, "allowed_signers"), `${SIGNER} namespaces="${NAMESPACE}" ${publicKey}\n`);
  await execa("ssh-keygen", VERIFY_ARGUMENTS.with(-1, `${file}.sig`), {
    cwd: directory,
    inputFile: checksums,
  });
}

/** Reads the key from the signature (OpenSSH's PROTOCOL.sshsig), which avoids a second passphrase prompt. */
function publicKeyOf(signature: string): string {
  const stringAt = (bytes: Buffer, at: number): Buffer =>
    bytes.subarray(at + 4, at + 4 + bytes.readUInt32BE(at));
  // The key follows the word SSHSIG and a 4-byte version, and starts with its type.
  const key = stringAt(Buffer.from(signature.replaceAll(/^-----.*$/gm, ""), "base64"), 10);
  return `${stringAt(key, 0).toString()} ${key.toString("base64")}`;
}
