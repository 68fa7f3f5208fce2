import { runProgram } from "@cluster-os/host";
import { withApiName, type ServerAddress } from "@cluster-os/kubernetes";
import { CHANGE_FIELD, type Logger } from "@cluster-os/std";
import { readFileIfExists, writeFileIfChanged } from "@cluster-os/std/drivers";
import { withNodeNames } from "./hosts-file.ts";
import { editSharedFile } from "./shared-file.ts";

/** Where a host stores its names. */
export interface NameStore {
  readonly hostnamePath: string;
  readonly hostsPath: string;
  readonly kernelName: () => Promise<string | undefined>;
  readonly setKernelName: (name: string) => Promise<unknown>;
}

export const SYSTEM_NAMES: NameStore = {
  hostnamePath: "/etc/hostname",
  hostsPath: "/etc/hosts",
  kernelName: async () => (await readFileIfExists("/proc/sys/kernel/hostname"))?.toString("utf8").trim(),
  setKernelName: (name) => runProgram("hostname", [name]),
};

/** Names belong to mesh addresses, so their changes are counted with those of the mesh. */
const CHANGE = { [CHANGE_FIELD]: "mesh" };

/**
 * Maintains the host name, which is derived from this node's key, and the cluster's names in /etc/hosts. It needs no Kubernetes
 * API, and writes only what differs.
 */
export class HostNames {
  readonly #store: NameStore;
  readonly #name: string;
  readonly #logger: Logger;

  constructor(store: NameStore, name: string, logger: Logger) {
    this.#store = store;
    this.#name = name;
    this.#logger = logger;
  }

  /** `nodes` are all nodes of the cluster with their mesh addresses; none while this node is not a member. */
  async reconcile(nodes: readonly ServerAddress[]): Promise<void> {
    const path = this.#store.hostsPath;
    try {
      if (await editSharedFile(path, (hosts) => withApiName(withNodeNames(hosts, this.#name, nodes))))
        this.#logger.info("updated the cluster's names in the hosts file", { ...CHANGE, path });
    } finally {
      await this.reconcileHostName();
    }
  }

  async reconcileHostName(): Promise<void> {
    const { hostnamePath: path, kernelName, setKernelName } = this.#store;
    const name = this.#name;
    const found = await kernelName();
    if (found !== name) {
      await setKernelName(name);
      this.#logger.info("set the host name to the node's name", { ...CHANGE, name, found });
    }
    if (await writeFileIfChanged(path, `${name}\n`, { mode: 0o644 }))
      this.#logger.info("wrote the node's name to the host name file", { ...CHANGE, path });
  }
}
