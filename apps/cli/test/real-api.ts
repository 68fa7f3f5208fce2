import type { Readable, Writable } from "node:stream";
import type { ApiServer } from "@cluster-os/tools/api-server";
import { execa } from "execa";
import type { Host } from "../src/cluster/hosts.ts";
import { openKubeClient } from "../src/drivers/kube-client.ts";
import { localHost } from "../src/drivers/local-host.ts";
import { dialFrom } from "../src/lab/drivers/tunnel.ts";

/** A lab machine that runs its commands on this host. */
export const LOCAL_MACHINE = {
  name: "m1",
  exec: ([program = "", ...args]: string[], { stdin, stdout }: { stdin: Readable; stdout: Writable }) =>
    execa(program, args, { stdin: [stdin, "pipe"], stdout: [stdout, "pipe"], reject: false }),
} as unknown as Parameters<typeof dialFrom>[0];

/** Reaches the API server as a node does. */
export function directly({ kubeconfig }: Pick<ApiServer, "kubeconfig">): Host["kubernetes"] {
  return (access) => localHost.kubernetes({ ...access, kubeconfig });
}

/** Reaches the API server as a lab's host does. */
export function throughRelay({ kubeconfig }: Pick<ApiServer, "kubeconfig">): Host["kubernetes"] {
  return (access) =>
    openKubeClient(localHost, (host, port) => dialFrom(LOCAL_MACHINE, host, port), {
      ...access,
      kubeconfig,
    });
}
