import { z } from "zod";

/** The CPU architectures of nodes, by the names of Debian, Kubernetes and OCI. */
export const ARCHITECTURES = ["amd64", "arm64"] as const;
export const Architecture = z.enum(ARCHITECTURES);
export type Architecture = z.infer<typeof Architecture>;

/** The architecture of nodes and data that name none, because older releases ran on no other. */
export const DEFAULT_ARCHITECTURE = "amd64" satisfies Architecture;

/** What `uname -m` prints. */
export const MACHINE_NAMES = { amd64: "x86_64", arm64: "aarch64" } as const;

/** Undefined until the node has reported its hardware. */
export function architectureOf(node: {
  readonly status?:
    { readonly capabilities?: { readonly architecture?: Architecture | undefined } | undefined } | undefined;
}): Architecture | undefined {
  const capabilities = node.status?.capabilities;
  return capabilities && (capabilities.architecture ?? DEFAULT_ARCHITECTURE);
}
