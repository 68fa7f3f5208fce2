import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { clusterOs, must, namesOf } from "../../support/cluster-os.ts";
import { environmentStatus } from "../../support/environments.ts";
import { eventually } from "../../support/scenario.ts";
import { writeChannel } from "./channel.ts";
import type { EnvironmentsCluster } from "./cluster.ts";
import { TinyEnvironment } from "./tiny-environment.ts";

export function commands(cluster: EnvironmentsCluster): void {
  let directory: string;
  let file: string;
  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "cluster-os-env-"));
    file = join(directory, "environment.yml");
  });
  afterEach(() => rm(directory, { recursive: true }));

  it("env create, list, update and remove work with a file from Windows", async () => {
    const tiny = new TinyEnvironment(cluster);
    const { name } = tiny;
    await tiny.publish({ version: 1 });
    await writeFile(
      file,
      `\ufeff${tiny.file(1)}prefix: C:\\envs\\mine\n`.replaceAll("\n", "\r\n"),
      "utf16le",
    );
    await must(["env", "create", name, "-f", file]);
    await tiny.expectDefault(1);
    const { id, nodes, solution } = await environmentStatus(name);
    expect(nodes).to.equal(`${cluster.nodes.length}/${cluster.nodes.length}`);
    expect(solution?.packages).to.deep.equal(["greeter=1.0"]);
    expect(await must(["env", "list"])).to.match(new RegExp(`^${name} .*${id}`, "m"));
    expect(await must(["env", "lock", name])).to.include("greeter-1.0-0.tar.bz2#");

    await writeFile(file, tiny.file(2));
    const { exitCode, stderr } = await clusterOs(["env", "update", name, "-f", file]);
    expect(stderr).to.include("No candidates were found for greeter");
    expect(exitCode).to.equal(1);

    await must(["env", "remove", name]);
    await eventually("the environment is gone", async () => {
      expect(await namesOf("softwareenvironments")).not.to.include(name);
      expect(await cluster.shell(`module load ${name} || echo failed`)).to.equal("failed\n");
    });
  });

  it("env import accepts the output of env build for a channel that the cluster cannot reach", async () => {
    const tiny = new TinyEnvironment(cluster);
    const [channel, bundle] = [join(directory, "channel"), join(directory, "tiny.bundle")];
    await writeChannel(channel, tiny.name, { version: 1 });
    await writeFile(file, tiny.file(1, `file://${channel}`));
    await must(["env", "build", tiny.name, "-f", file, "--to", bundle]);
    await must(["env", "import", bundle]);
    await tiny.expectDefault(1);
  });
}
