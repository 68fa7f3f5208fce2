import { isDeepStrictEqual } from "node:util";
import { JUPYTERHUB_DEFAULTS, JUPYTERHUB_NAME, type JupyterHubSpec } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";
import { Cluster } from "@cluster-os/lab-cluster";
import type { HubUser } from "@cluster-os/tools/jupyter-client";
import { expect } from "chai";
import { patch } from "../../support/cluster-os.ts";
import {
  addHubUser,
  expectCondition,
  jupyterHub,
  podsOf,
  reachHub,
  type HubAccess,
} from "../../support/jupyter.ts";
import { allReady } from "../../support/nodes.ts";
import { eventually, MINUTE_MS, timed } from "../../support/scenario.ts";
import { hasSharedHome } from "../../support/storage.ts";
import { uniqueName } from "../../support/users.ts";

/** The cluster that the tests share. Each test starts from a ready hub and can run alone. */
export class JupyterCluster extends Cluster {
  #hub: HubAccess | undefined;
  #users: HubUser[] = [];

  /** Starts machines that are off, and waits until all have /home and the hub responds. */
  async becomeReady(): Promise<void> {
    const machines = await this.startAll();
    const isWhole = async (): Promise<boolean> =>
      (await allReady(machines.length)) && (await Promise.all(machines.map(hasSharedHome))).every(Boolean);
    await timed("all nodes are Ready and have /home", isWhole, 6 * MINUTE_MS);
    if (this.nodes.length === 0) await this.findNodes();
    await eventually("the JupyterHub is Ready", () => expectCondition("Ready", "True"), 9 * MINUTE_MS);
    this.#hub = await reachHub(this.lab, this.machine);
  }

  get hub(): HubAccess {
    return this.#hub ?? expect.fail("the cluster has not booted");
  }

  /** A machine to run commands on. */
  get machine(): Machine {
    return this.first.machine;
  }

  /** A new user who is logged in. Their server is stopped after the test. */
  async newUser(prefix: string, password?: string): Promise<HubUser> {
    const user = await addHubUser(this.hub, uniqueName(prefix), password);
    this.#users.push(user);
    return user;
  }

  async stopServers(): Promise<void> {
    const users = this.#users.splice(0);
    if (users.length === 0) return;
    await this.becomeReady();
    for (const user of users) await user.stop();
  }

  /** Deploys the default profiles and `extra`, unless they are deployed. */
  async useProfiles(extra: JupyterHubSpec["profiles"]): Promise<void> {
    const profiles = [...JUPYTERHUB_DEFAULTS.profiles, ...extra];
    if (!isDeepStrictEqual((await jupyterHub()).spec?.profiles, profiles)) await this.change({ profiles });
  }

  /** Patches the spec, and waits until the hub runs with it. */
  async change(spec: object): Promise<void> {
    await patch("jupyterhub", JUPYTERHUB_NAME, { spec });
    await eventually("the release", () => expectCondition("Released", "True"), 8 * MINUTE_MS);
    await this.becomeReady();
  }

  /** The IDs of the user's jobs that wait or run. */
  async jobsOf(user: HubUser): Promise<readonly string[]> {
    const listed = await this.machine.run(["squeue", "--noheader", "--format=%i", `--user=${user.name}`]);
    return listed.split("\n").filter(Boolean);
  }

  /** Waits until the user has no server, pod, job or route. */
  async expectNothingLeft(user: HubUser): Promise<void> {
    const check = async (): Promise<void> => {
      expect(await user.hasServer(), "a server").to.equal(false);
      expect(await podsOf(`hub.jupyter.org/username=${user.name}`)).to.deep.equal([]);
      expect(await this.jobsOf(user)).to.deep.equal([]);
      // Without a route, the hub gets the request and redirects it to its own page.
      expect((await user.request(`/user/${user.name}/api/status`)).status).to.equal(302);
    };
    await eventually("nothing is left", check, 2 * MINUTE_MS);
  }
}
