import type { ClusterNodeObject } from "@cluster-os/api";
import type { LabNode } from "@cluster-os/lab-cluster";
import { expect } from "chai";
import { MINUTE_MS } from "../../support/scenario.ts";
import type { SecondMonth } from "./cluster.ts";

/** It has no daylight saving time, and its offset is not a whole hour. */
const ZONE = "Asia/Kolkata";
const OFFSET = "+0530";

/** Checks the node's report, a shell and a job, after {@link timeZone} has set the zone. */
export async function expectTimeZone(cluster: SecondMonth, node: LabNode): Promise<void> {
  const isReported = async (): Promise<void> => {
    const { status } = await cluster.kubectlJson<ClusterNodeObject>("get", "clusternode", node.name);
    expect(status?.timeZone).to.equal(ZONE);
  };
  await cluster.eventually(`the time zone of ${node.name}`, isReported, 3 * MINUTE_MS);
  expect(await cluster.asUser(node, "date", "+%z")).to.equal(OFFSET);
  expect(await cluster.inJob(node, "date +%z")).to.equal(OFFSET);
}

/** Leaves the zone set, so that the later parts run outside UTC. */
export function timeZone(cluster: SecondMonth): void {
  const set = (name: string): Promise<string> => {
    const patch = JSON.stringify({ spec: { timeZone: name } });
    return cluster.kubectl("patch", "clusterconfiguration", "cluster", "--type=merge", `--patch=${patch}`);
  };

  it("a misspelled time zone is rejected", async () => {
    expect(await set("Asia/Kolkatta").catch(String)).to.include("unknown time zone Asia/Kolkatta");
  });

  it("timeZone sets shells and jobs on every node", async () => {
    await set(ZONE);
    for (const node of cluster.nodes) await expectTimeZone(cluster, node);
  });

  it("a scrontab entry stays in UTC", async () => {
    const script = [
      "printf '%s\\n' '#SCRON --job-name=yearly --mem=50M' '0 3 1 1 *  true' | scrontab - >/dev/null",
      "squeue --noheader --name=yearly --Format=EligibleTime",
      "scrontab -r >/dev/null",
    ];
    expect(await cluster.asUser(cluster.first, "sh", "-ec", script.join("\n"))).to.include("-01-01T08:30:00");
  });

  it("a notebook pod gets the zone when it starts, and still knows UTC", async () => {
    await cluster.stopNotebooks();
    const notebook = await cluster.notebook("pod");
    const cell = "import os; print(os.popen('date +%z; TZ=Etc/UTC date +%z').read())";
    expect((await notebook.runCell(cell)).trim()).to.equal(`${OFFSET}\n+0000`);
  });
}
