import { mkdtempDisposable, readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LocalApiClient } from "@cluster-os/api/drivers";
import type { ExecResult, Lab, Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { execa } from "execa";
import { must } from "../../support/cluster-os.ts";
import { eventually, MINUTE_MS, timed } from "../../support/scenario.ts";

/** Where a node records its installation of a bundle. */
export const ATTEMPT = "/var/lib/cluster-os/upgrade-attempt-1";

const BUNDLE = "/var/tmp/release.bundle";
const BUNDLE_TOOL = join(import.meta.dirname, "../../../tools/release/bundle.ts");
const NODE_TIMEOUT_MS = 15 * MINUTE_MS;

/** Prints how far each node's installation got, and the end of its log. */
export async function printAttempts(lab: Lab): Promise<void> {
  const files = ["phase", "reason", "log"].map((name) => `${ATTEMPT}/${name}`);
  for (const machine of await lab.machines())
    console.log(`${machine.name}:\n${(await machine.exec(["tail", "--lines=40", ...files])).stdout}`);
}

/** A run of `cluster-os upgrade BUNDLE` that the scenario pauses between two nodes. */
export class Rollout {
  readonly #lab: Lab;
  readonly #server: Machine;
  #result: ExecResult | undefined;

  private constructor(lab: Lab, server: Machine) {
    this.#lab = lab;
    this.#server = server;
  }

  /** Bundles the packages as a release does, and starts the server's own command. */
  static async start(lab: Lab, server: Machine, debs: readonly string[]): Promise<Rollout> {
    await using scratch = await mkdtempDisposable(join(tmpdir(), "release-bundle-"));
    const file = join(scratch.path, "release.bundle");
    await execa(process.execPath, [BUNDLE_TOOL, file, ...debs], { env: { SIGNING_KEY: "" } });
    await server.run(["dd", `of=${BUNDLE}`, "bs=1M", "status=none"], { stdin: await readFile(file) });
    const rollout = new Rollout(lab, server);
    void server.exec(["cluster-os", "upgrade", BUNDLE]).then(
      (result) => (rollout.#result = result),
      (error: unknown) => (rollout.#result = { exitCode: -1, stdout: "", stderr: String(error) }),
    );
    return rollout;
  }

  /** Lets the upgrade continue until `count` nodes have passed their health check, and leaves it paused. */
  async advanceTo(count: number): Promise<void> {
    await this.#resume();
    // A pause does not stop an installation that has started, and the health check leaves a minute to set it.
    await this.#waitFor(`node ${count} installs`, async () => (await this.#countAttempts()) >= count);
    await eventually("the pause", () => must(["pause", "mixed versions"]));
    await this.#waitFor(`node ${count} is upgraded`, async () => (await this.#countUpgraded()) >= count);
    expect(await this.#countAttempts(), "nodes with the new packages").to.equal(count);
  }

  /** Lets the upgrade finish, and returns the command's output. */
  async finish(): Promise<string> {
    await this.#resume();
    await this.#waitFor("the end of the command", async () => this.#result !== undefined);
    return this.#result?.stdout ?? "";
  }

  #resume(): Promise<void> {
    return eventually("no pause", () => must(["resume"]));
  }

  /** Fails immediately if the command has failed. */
  async #waitFor(what: string, condition: () => Promise<boolean>): Promise<void> {
    try {
      await timed(what, async () => this.#result !== undefined || condition(), NODE_TIMEOUT_MS);
    } catch (cause) {
      const { stdout } = await this.#server.exec(["cluster-os", "upgrade", "status", "--release"]);
      throw new Error(`timed out waiting for "${what}":\n${stdout}`, { cause });
    }
    const { exitCode = 0, stdout = "", stderr = "" } = this.#result ?? {};
    expect(exitCode, `the exit code of cluster-os upgrade:\n${stdout}${stderr}`).to.equal(0);
  }

  async #countAttempts(): Promise<number> {
    const machines = await this.#lab.machines();
    const results = await Promise.all(machines.map((one) => one.exec(["test", "-e", `${ATTEMPT}/phase`])));
    return results.filter(({ exitCode }) => exitCode === 0).length;
  }

  async #countUpgraded(): Promise<number> {
    const api = new LocalApiClient({ socketPath: await this.#server.localApi() });
    return (await api.release()).nodes.filter(({ state }) => state === "upgraded").length;
  }
}
