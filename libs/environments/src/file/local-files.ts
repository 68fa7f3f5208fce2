/** The files and directories that an environment file names. The reader opens nothing: its caller supplies them. */
import { posix } from "node:path";
import { unescape } from "node:querystring";
import type { SoftwareEnvironmentSpec } from "@cluster-os/api";

export type LocalFiles = Pick<SoftwareEnvironmentSpec, "includes" | "uploads">;

/** A file or directory that was not supplied. */
export interface MissingFile {
  readonly path: string;
  readonly kind: "include" | "package";
}

export const PACKAGE_FILE = /\.(whl|zip|tgz|tar(\.(gz|bz2|xz))?)$/;

/** Normalizes a path or a file: URL, which may be written for Windows. */
export function localPath(text: string, directory = "."): string {
  const plain = text.startsWith("file:") ? unescape(text.replace(/^file:(\/\/(localhost)?)?/, "")) : text;
  const path = plain.replaceAll("\\", "/");
  return posix.join(path.startsWith("/") ? "/" : directory, path, ".");
}
