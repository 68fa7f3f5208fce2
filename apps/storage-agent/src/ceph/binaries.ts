/** Finds the daemons whose binary was replaced. Ceph's own version leaves out Debian's revision, so the kernel is queried instead. */
import type { OutdatedDaemon } from "@cluster-os/api";
import { UPGRADE_ORDER } from "@cluster-os/storage";
import { z } from "zod";
import { runLocal, type CephNode } from "./node.ts";

const PACKAGES = ["librados2", ...UPGRADE_ORDER.map((type) => `ceph-${type}`)];
const MdsStatus = z.object({ state: z.string() });

interface Process extends Pick<OutdatedDaemon, "type" | "unit"> {
  readonly pid: number;
}

export interface Binaries {
  readonly installed: string | undefined;
  readonly outdated: OutdatedDaemon[];
}

/** Starts processes only when dpkg has run. A daemon that starts later runs the installed binary. */
export class BinaryReader {
  readonly #node: CephNode;
  #known: { stamp: string; installed: string | undefined; processes: readonly Process[] } | undefined;

  constructor(node: CephNode) {
    this.#node = node;
  }

  async read(): Promise<Binaries> {
    const { host } = this.#node;
    const stamp = await host.packages.stamp();
    if (this.#known?.stamp !== stamp)
      this.#known = { stamp, installed: await this.#installed(), processes: await this.#processes() };
    const replaced: Process[] = [];
    for (const process of this.#known.processes)
      if (await host.packages.isReplaced(process.pid, `/usr/bin/ceph-${process.type}`))
        replaced.push(process);
    const isActive = replaced.some(({ type }) => type === "mds") && (await this.#isActiveMds());
    return {
      installed: (await host.packages.isUpgrading()) ? undefined : this.#known.installed,
      outdated: replaced.map(({ type, unit }) => ({
        type,
        unit,
        ...(type === "mds" && isActive && { active: true }),
      })),
    };
  }

  async #installed(): Promise<string | undefined> {
    const format = "--showformat=${db:Status-Status} ${Version}\\n";
    const output = await runLocal(this.#node, "dpkg-query", "--show", format, ...PACKAGES);
    const versions = output.match(/(?<=^(installed|triggers-\w+) )\S+/gm) ?? [];
    return versions.length < PACKAGES.length ? undefined : [...new Set(versions)].sort().join(", ");
  }

  async #processes(): Promise<Process[]> {
    const args = ["show", "--property=Id,MainPID", "cluster-os-ceph-*.service"];
    const output = await runLocal(this.#node, "systemctl", ...args);
    return output.split("\n\n").flatMap((properties) => {
      const [, unit = "", name] = /^Id=(cluster-os-ceph-([a-z]+)\S+)/m.exec(properties) ?? [];
      const type = UPGRADE_ORDER.find((daemon) => daemon === name);
      const pid = Number(/^MainPID=(\d+)/m.exec(properties)?.[1]);
      return type !== undefined && pid > 0 ? [{ type, unit, pid }] : [];
    });
  }

  async #isActiveMds(): Promise<boolean> {
    const { host, layout, timeouts } = this.#node;
    const response = await host.queryDaemon(layout.socket("mds"), "status", timeouts.ms(5_000));
    return MdsStatus.safeParse(response).data?.state !== "up:standby";
  }
}
