import type { JupyterProfile } from "@cluster-os/api";
import { expect } from "chai";
import { eventually, timed } from "../../support/scenario.ts";
import { WHO_AND_WHERE } from "../../support/jupyter.ts";
import { isFailoverReady } from "../../support/slurm-state.ts";
import { slurmCluster } from "../../support/slurm.ts";
import { patch } from "../../support/cluster-os.ts";
import type { JupyterCluster } from "./cluster.ts";

const SMALL = { cpus: 1, memory: "512Mi" };
const AWKWARD = `<b id="bold">"R&D"</b> it's $(date) {{ 6 * 7 }}\nsecond line`;

const PROFILES: JupyterProfile[] = [
  { ...SMALL, name: "no-image", spawner: "kubernetes", image: "registry.local/absent:1" },
  { ...SMALL, name: "huge-pod", spawner: "kubernetes", cpus: 4000 },
  { ...SMALL, name: "huge-job", spawner: "slurm", cpus: 4000 },
  { ...SMALL, name: "no-partition", spawner: "slurm", partition: "absent" },
  { ...SMALL, name: "awkward", spawner: "slurm", displayName: AWKWARD, description: AWKWARD },
];

export function spawns(cluster: JupyterCluster): void {
  // One release for all of these tests.
  beforeEach("the hub has the profiles", () => cluster.useProfiles(PROFILES));

  async function expectRejection(profile: string, reason: RegExp): Promise<void> {
    const user = await cluster.newUser("rejected");
    const { isReady, message } = await user.tryStart(profile);
    expect(isReady).to.equal(false);
    expect(message).to.match(reason);
    await cluster.expectNothingLeft(user);
  }

  for (const [what, profile, reason] of [
    ["an unknown profile", "absent", /profile/i],
    ["a missing image", "no-image", /registry\.local\/absent:1/],
    ["a pod that is larger than any node", "huge-pod", /cpu/i],
    ["a job that is larger than any node", "huge-job", /cpu|node configuration|processors/i],
    ["an unknown partition", "no-partition", /partition/i],
  ] as const) {
    it(`${what} is explained and leaves nothing behind`, () => expectRejection(profile, reason));
  }

  it("a partition that is down is explained and leaves nothing behind", async () => {
    const listed = await cluster.machine.run(["sinfo", "--noheader", "--format=%P"]);
    const partition = /^(\S+)\*$/m.exec(listed)?.[1] ?? expect.fail("there is no default partition");
    const set = (state: string) =>
      cluster.machine.run(["scontrol", "update", `partitionname=${partition}`, `state=${state}`]);
    await set("down");
    await expectRejection("slurm", /partition.*down/is).finally(() => set("up"));
  });

  it("a profile's texts stay text on the page and in the job", async () => {
    const user = await cluster.newUser("text");
    await user.start("awkward");
    expect(await user.runCell(WHO_AND_WHERE)).to.match(/^\d+ \d+\n$/);
    await user.stop();
    const { text } = await user.page("/hub/spawn");
    expect(text).to.include("&lt;b id=").and.include("$(date) {{ 6 * 7 }}").and.not.include('<b id="bold">');
  });

  it("a SLURM failover during a spawn ends in exactly one job, or in a reason and none", async () => {
    const user = await cluster.newUser("moved");
    await timed("SLURM is ready for a failover", isFailoverReady);
    const { activeController, replicas = [] } = (await slurmCluster()).status ?? {};
    const next = cluster.node(replicas.find(({ node }) => node !== activeController?.node)?.node).name;
    const prefer = (preference: readonly string[]) =>
      patch("slurmcluster", "default", { spec: { controller: { preference } } });
    const moved = timed(
      "the controller has moved",
      async () => (await slurmCluster()).status?.activeController?.node === next,
    );
    const [{ isReady, message }] = await Promise.all([user.tryStart("slurm"), prefer([next]), moved]).finally(
      () => prefer([]),
    );
    if (isReady) {
      const job = (await user.runCell(WHO_AND_WHERE)).trim().split(" ")[1];
      await eventually("one job", async () => expect(await cluster.jobsOf(user)).to.deep.equal([job]));
      await user.stop();
    } else expect(message).to.match(/SLURM/);
    await cluster.expectNothingLeft(user);
  });
}
