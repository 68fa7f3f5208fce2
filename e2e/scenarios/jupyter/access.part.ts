import { FRONT_DOOR_HOST, FRONT_DOOR_URL } from "@cluster-os/api";
import { expect } from "chai";
import { kubectl, patch } from "../../support/cluster-os.ts";
import { expectCondition, lanAddressOf, newPassword, reachHub } from "../../support/jupyter.ts";
import { eventually, MINUTE_MS } from "../../support/scenario.ts";
import type { JupyterCluster } from "./cluster.ts";

export function access(cluster: JupyterCluster): void {
  it("one node responds for cluster-os.local by mDNS, and every node serves the page", async () => {
    const addresses = await Promise.all(cluster.nodes.map(({ machine }) => lanAddressOf(machine)));
    await eventually("a response", async () => {
      const announced = await cluster.hub.client.call("askMdns", { name: FRONT_DOOR_HOST });
      expect(announced).to.have.length(1);
      expect(addresses).to.include.members([...announced]);
    });
    for (const { machine } of cluster.nodes) await reachHub(cluster.lab, machine, MINUTE_MS);
  });

  it("trial spawns make both spawners ready", async () => {
    await cluster.newUser("trial");
    for (const type of ["KubeSpawnerReady", "SlurmSpawnerReady"])
      await eventually(type, () => expectCondition(type, "True"), 8 * MINUTE_MS);
    expect(await kubectl("get", "jupyterhubs")).to.include(FRONT_DOOR_URL);
  });

  it("a password logs in, a wrong one does not, and repeated mistakes are rate-limited", async () => {
    const password = newPassword();
    const { name } = await cluster.newUser("login", password);
    const { url, client } = cluster.hub;
    const logIn = (tried: string) =>
      client.call("submitForm", {
        hub: url,
        user: name,
        // Without an administrator, /hub/login redirects to the setup page and sets no XSRF cookie.
        path: "/hub/login?existing=1",
        fields: { username: name, password: tried },
      });
    expect(await logIn(password)).to.have.property("session");
    const statuses: number[] = [];
    while (statuses.length < 60 && !statuses.includes(429)) statuses.push((await logIn("mistyped")).status);
    expect(statuses[0]).to.be.oneOf([401, 403]);
    expect(statuses.at(-1)).to.equal(429);
  });

  it("one user cannot open another's server", async () => {
    const [owner, other] = [await cluster.newUser("owner"), await cluster.newUser("other")];
    await owner.start("pod");
    const path = `/user/${owner.name}/api/contents`;
    expect((await owner.request(path)).status).to.equal(200);
    expect((await other.request(path)).status).to.equal(403);
  });

  it("an administrator's SLURM notebook submits jobs, and cannot use sudo without a password", async () => {
    const user = await cluster.newUser("batch");
    await patch("clusteruser", user.name, { spec: { admin: true } });
    for (const { machine } of cluster.nodes)
      await eventually(`sudo on ${machine.name}`, async () => {
        expect(await machine.run(["sudo", "--list", `--other-user=${user.name}`])).to.include("ALL");
      });
    await user.start("slurm");
    expect((await user.runCell("!sudo -n true; echo status $?")).trim()).to.match(/status 1$/);
    await user.runCell("!sbatch --wait --mem=50 --output=inner.out --wrap='echo from a job'");
    await eventually("the job's output", async () => {
      expect((await user.runCell("!cat inner.out")).trim()).to.equal("from a job");
    });
  });
}
