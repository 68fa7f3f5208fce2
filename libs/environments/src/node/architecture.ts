import type { Architecture } from "@cluster-os/api";

/** The architecture of the images that this host builds and mounts. */
export function imageArchitecture(): Architecture {
  return process.arch === "arm64" ? "arm64" : "amd64";
}
