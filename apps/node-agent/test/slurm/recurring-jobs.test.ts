import { anyOf } from "@cluster-os/reconcile";
import { expect } from "chai";
import type { SlurmObjects } from "../../src/roles/slurm/objects.ts";
import { recurringJobsLoop } from "../../src/roles/slurm/recurring-jobs.ts";
import { apiObjects, CONFIG, ME } from "./fixtures.ts";

const FILES: Readonly<Record<string, string>> = {
  "/etc/group": "cluster-os-users:x:990:grace,ada\n",
  "/etc/passwd": "systemd-network:x:998:998:::\nada:x:10000:10000:::\ngrace:x:10001:10001:::\n",
};

/** Runs a pass for each of ada's expiry dates. The first attempt to stop her jobs fails. */
async function attempts(
  objects: SlurmObjects,
  dates: readonly string[],
  lists: string[] = [],
): Promise<readonly string[]> {
  const calls: string[] = [];
  let shadow = "";
  const loop = recurringJobsLoop({
    host: {
      changed: () => anyOf(),
      read: async (path) => FILES[path] ?? shadow,
      write: async (_path, text) => void lists.push(text),
      stopRecurringJobs: async (users) => {
        if (calls.push(users.join()) === 1) throw new Error("slurmctld is down");
      },
    },
    kube: { seen: () => objects, changed: anyOf() },
    self: async () => ME,
  });
  for (const date of dates) {
    shadow = `systemd-network:!*:1:::::1:\ngrace:*:1:0:99999:7:1::\nada:*:20000:0:99999:7::${date}:\n`;
    await loop.round(new AbortController().signal).catch(() => undefined);
  }
  return calls;
}

describe("locked users' recurring jobs", () => {
  it("are stopped at each pass while the lock lasts, and the users are listed for slurmctld", async () => {
    const lists: string[] = [];
    expect(await attempts(apiObjects(), ["", "1", "1", "1", ""], lists)).to.deep.equal(["ada", "ada", "ada"]);
    expect(lists).to.deep.equal(["", "10000\n", "10000\n", "10000\n", ""]);
  });

  it("are left alone by a node outside SLURM", async () => {
    expect(await attempts(apiObjects({ config: { ...CONFIG, nodes: {} } }), ["1"])).to.deep.equal([]);
  });
});
