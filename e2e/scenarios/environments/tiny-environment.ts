import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SOFTWARE_ENVIRONMENT_API_VERSION } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { waitForVersion } from "../../support/environments.ts";
import { MINUTE_MS } from "../../support/scenario.ts";
import { apply } from "../storage/pods.ts";
import { writeChannel, type Release } from "./channel.ts";
import type { EnvironmentsCluster } from "./cluster.ts";

export function applyEnvironment(name: string, file: string): Promise<void> {
  const type = { apiVersion: SOFTWARE_ENVIRONMENT_API_VERSION, kind: "SoftwareEnvironment" };
  return apply({ ...type, metadata: { name }, spec: { file } });
}

/** An environment of one package, with its own channel on the router. */
export class TinyEnvironment {
  readonly name: string;
  readonly #cluster: EnvironmentsCluster;
  #channel = "";

  constructor(cluster: EnvironmentsCluster) {
    this.name = cluster.newName();
    this.#cluster = cluster;
  }

  /** Makes `release` the only package of the channel. */
  async publish(release: Release): Promise<void> {
    await using directory = await mkdtempDisposable(join(tmpdir(), "cluster-os-channel-"));
    await writeChannel(directory.path, this.name, release);
    this.#channel = await this.#cluster.lab.router().serve(this.name, directory.path);
  }

  file(version: number, channel = this.#channel): string {
    return `channels:\n  - ${channel}/\n  - nodefaults\ndependencies:\n  - greeter ${version}.*\n`;
  }

  /** Publishes a release and requests it, without waiting for the build. */
  async request(release: Release): Promise<void> {
    await this.publish(release);
    await applyEnvironment(this.name, this.file(release.version));
  }

  /** Returns the version's ID once it is the default. */
  async deploy(version: number): Promise<string> {
    await this.request({ version });
    return waitForVersion(this.name, 5 * MINUTE_MS);
  }

  greeting(version: number): string {
    return `${this.name} ${version}\n`;
  }

  /** Checks what `module load` gives. It runs as root, whose login needs no shared storage. */
  async expectDefault(version: number, machines: readonly Machine[] = this.#cluster.machines): Promise<void> {
    for (const machine of machines) {
      const printed = await machine.run(["bash", "--login", "-c", `module load ${this.name} && greet`]);
      expect(printed, machine.name).to.equal(this.greeting(version));
    }
  }
}
