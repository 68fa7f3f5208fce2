import { ENVIRONMENT_FILES, ENVIRONMENTS_STATE_DIRECTORY } from "@cluster-os/api";
import { expect } from "chai";
import { environmentStatus, waitForStage, waitForVersion } from "../../support/environments.ts";
import { machineOf } from "../../support/machines.ts";
import { eventually, MINUTE_MS } from "../../support/scenario.ts";
import type { EnvironmentsCluster } from "./cluster.ts";
import { TinyEnvironment } from "./tiny-environment.ts";

const IMAGES = `${ENVIRONMENTS_STATE_DIRECTORY}/images`;

/** Covers the images with a tiny file system that has only the version $1. The working directory stays below the cover. */
const SHRINK_DISK = `cd ${IMAGES}
mount -t tmpfs -o size=4k,mode=755 full-disk ${IMAGES}
mount --mkdir --no-canonicalize --bind "./$1" "${IMAGES}/$1"`;

export function nodeFaults(cluster: EnvironmentsCluster): void {
  it("a corrupt image on one node is fetched again", async () => {
    const tiny = new TinyEnvironment(cluster);
    const { machine } = cluster.last;
    const image = `${IMAGES}/${await tiny.deploy(1)}/${ENVIRONMENT_FILES.image}`;
    const intact = await machine.run(["sha256sum", image]);
    await machine.run([
      "dd",
      "if=/dev/urandom",
      `of=${image}`,
      "bs=256",
      "seek=1",
      "count=2",
      "conv=notrunc",
    ]);
    await eventually("an intact image", async () => {
      expect(await machine.run(["sha256sum", image])).to.equal(intact);
      await tiny.expectDefault(1);
    });
  });

  it("a full disk holds back the new version, and a node without the current one takes no jobs", async () => {
    const tiny = new TinyEnvironment(cluster);
    const { machine, name } = cluster.last;
    const old = await tiny.deploy(1);
    await machine.run(["sh", "-ec", SHRINK_DISK, "sh", old]);
    try {
      await tiny.request({ version: 2 });
      await eventually("the status names the node", async () => {
        expect((await environmentStatus(tiny.name)).message).to.match(new RegExp(`${name}.*disk is full`));
      });
      await tiny.expectDefault(1);

      await machine.run(["umount", `${IMAGES}/${old}`]);
      await eventually("the node is drained", async () => {
        const sinfo = ["sinfo", "--noheader", `--nodes=${name}`, "--format=%T %E"];
        expect(await cluster.login.run(sinfo)).to.match(/^drain.*environment/i);
      });
    } finally {
      await machine.run(["umount", "--lazy", IMAGES]);
    }
    await waitForVersion(tiny.name);
    await cluster.becomeHealthy();
    await tiny.expectDefault(2);
  });

  it("environments return after a reboot without the API and without shared storage", async () => {
    const tiny = new TinyEnvironment(cluster);
    const { machine } = cluster.last;
    await tiny.deploy(1);
    await machine.kill();
    await cluster.lab.unplug(machine.number);
    await machine.start();
    await eventually("the module loads", () => tiny.expectDefault(1, [machine]));
  });

  it("another node finishes the build of a failed node, which gets the version when it returns", async () => {
    const tiny = new TinyEnvironment(cluster);
    await tiny.deploy(1);
    await tiny.request({ version: 2, postLink: "sleep 60" });
    const { buildNode = "" } = await waitForStage(tiny.name, ["Installing"]);
    const failed = await machineOf(cluster.lab, buildNode);
    await failed.kill();
    const survivors = cluster.machines.filter(({ number }) => number !== failed.number);
    await tiny.expectDefault(1, survivors);
    await waitForVersion(tiny.name);
    await tiny.expectDefault(2, survivors);
    await failed.start();
    await eventually("it has the new version", () => tiny.expectDefault(2, [failed]), 8 * MINUTE_MS);
  });
}
