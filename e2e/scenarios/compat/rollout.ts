import { mkdtempDisposable, readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LocalApiClient } from "@cluster-os/api/drivers";
import type { ExecResult, Lab, Machine } from "@cluster-os/lab";
import { writeBundleOf } from "@cluster-os/tools/released-packages";
import { expect } from "chai";
import { must } from "../../support/cluster-os.ts";
import { rolesOf } from "../../support/health.ts";
import { eventually, MINUTE_MS, timed } from "../../support/scenario.ts";
import { REPOSITORY, type Build } from "./released-cluster.ts";

/** Where a node records its installation of a bundle. */
export const ATTEMPT = "/var/lib/cluster-os/upgrade-attempt-1";

const BUNDLE = "/var/tmp/release.bundle";
const NODE_TIMEOUT_MS = 15 * MINUTE_MS;

/** Prints how far each node's installation got, and the end of its log. */
export async function printAttempts(lab: Lab): Promise<void> {
  const files = ["phase", "reason", "log"].map((name) => `${ATTEMPT}/${name}`);
  for (const machine of await lab.machines())
    console.log(`${machine.name}:\n${(await machine.exec(["tail", "--lines=40", ...files])).stdout}`);
}

/** Copies the build's bundle to the server, and returns the command that installs it. */
export async function upgradeCommand(server: Machine, { release, debs }: Build): Promise<readonly string[]> {
  await using scratch = await mkdtempDisposable(join(tmpdir(), "release-bundle-"));
  const file = join(scratch.path, "release.bundle");
  await writeBundleOf(REPOSITORY, release, file, debs);
  await server.run(["dd", `of=${BUNDLE}`, "bs=1M", "status=none"], { stdin: await readFile(file) });
  return ["cluster-os", "upgrade", BUNDLE];
}

/** The rollout of the node's latest installation, or "" if it has none. A node writes the phase last. */
async function attemptId(machine: Machine): Promise<string> {
  return (await machine.exec(["sh", "-c", `test -e ${ATTEMPT}/phase && cat ${ATTEMPT}/id`])).stdout;
}

/** A run of `cluster-os upgrade BUNDLE` that the scenario pauses between two nodes. */
export class Rollout {
  readonly #lab: Lab;
  readonly #server: Machine;
  readonly #earlierIds: readonly string[];
  #result: ExecResult | undefined;

  private constructor(lab: Lab, server: Machine, earlierIds: readonly string[]) {
    this.#lab = lab;
    this.#server = server;
    this.#earlierIds = earlierIds;
  }

  /** Bundles the packages as a release does, and starts a server's own command. */
  static async start(lab: Lab, build: Build, ...options: readonly string[]): Promise<Rollout> {
    const server = (await rolesOf(lab)).servers[0] ?? expect.fail("there is no server");
    const command = await upgradeCommand(server, build);
    const rollout = new Rollout(lab, server, await Promise.all((await lab.machines()).map(attemptId)));
    void server.exec([...command, ...options]).then(
      (result) => (rollout.#result = result),
      (error: unknown) => (rollout.#result = { exitCode: -1, stdout: "", stderr: String(error) }),
    );
    return rollout;
  }

  /** Lets the upgrade continue until `count` nodes have passed their health check, and leaves it paused. */
  async advanceTo(count: number): Promise<void> {
    await this.#resume();
    // A pause does not stop an installation that has started, and the health check leaves a minute to set it.
    await this.#waitFor(`node ${count} installs`, async () => (await this.#started()).length >= count);
    await eventually("the pause", () => must(["pause", "mixed versions"]));
    await this.#waitFor(`node ${count} is upgraded`, async () => (await this.#countUpgraded()) >= count);
    expect((await this.#started()).length, "nodes with the new packages").to.equal(count);
  }

  /** Lets the upgrade finish on all nodes, and prints the command's output. */
  async finish(): Promise<void> {
    const { length } = await this.#lab.machines();
    await this.#resume();
    await this.#waitFor("the end of the command", async () => this.#result !== undefined, length);
    const output = this.#result?.stdout ?? "";
    console.log(output.trimEnd().replaceAll(/^/gm, "        "));
    expect(output).to.include(`(done, ${length} of ${length} nodes)`);
  }

  /** Cancels while the first node installs. It runs the new version unconfirmed until its timeout, and rolls back. */
  async cancelAndRollBack(): Promise<void> {
    await this.#waitFor("a node installs", async () => (await this.#started()).length > 0);
    await eventually("the cancellation", () => this.#server.run(["cluster-os", "upgrade", "cancel"]));
    const machine = (await this.#started())[0] ?? expect.fail("no node has installed the bundle");
    const read = (name: string): Promise<string> => machine.run(["cat", `${ATTEMPT}/${name}`]);
    await timed("the rollback", async () => /failed|confirmed/.test(await read("phase")), NODE_TIMEOUT_MS);
    expect(await read("phase")).to.equal("failed\n");
    expect(await read("reason")).to.match(/not healthy within .* previous Cluster-OS packages again/);
  }

  #resume(): Promise<void> {
    return eventually("no pause", () => must(["resume"]));
  }

  /** Fails immediately if the command has failed. */
  async #waitFor(what: string, condition: () => Promise<boolean>, nodes: number = 1): Promise<void> {
    try {
      await timed(what, async () => this.#result !== undefined || condition(), nodes * NODE_TIMEOUT_MS);
    } catch (cause) {
      const { stdout } = await this.#server.exec(["cluster-os", "upgrade", "status", "--release"]);
      throw new Error(`timed out waiting for "${what}":\n${stdout}`, { cause });
    }
    const { exitCode = 0, stdout = "", stderr = "" } = this.#result ?? {};
    expect(exitCode, `the exit code of cluster-os upgrade:\n${stdout}${stderr}`).to.equal(0);
  }

  /** The nodes that have started to install this bundle. */
  async #started(): Promise<readonly Machine[]> {
    const machines = await this.#lab.machines();
    const ids = await Promise.all(machines.map(attemptId));
    return machines.filter((_, at) => ids[at] !== "" && ids[at] !== this.#earlierIds[at]);
  }

  async #countUpgraded(): Promise<number> {
    const api = new LocalApiClient({ socketPath: await this.#server.localApi() });
    return (await api.release()).nodes.filter(({ state }) => state === "upgraded").length;
  }
}
