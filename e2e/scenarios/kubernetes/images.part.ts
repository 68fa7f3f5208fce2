import { gzipSync } from "node:zlib";
import { IMAGE_STAGING_DIRECTORY } from "@cluster-os/api";
import { dockerFiles, ociFiles, tarOf } from "@cluster-os/tools/image-archive";
import { expect } from "chai";
import { clusterOs, must } from "../../support/cluster-os.ts";
import { eventually } from "../../support/scenario.ts";
import type { KubernetesCluster } from "./cluster.ts";
import { IMAGE_NAME, TestImages } from "./test-images.ts";

export function images(cluster: KubernetesCluster): void {
  const archives = new TestImages(cluster);

  it("imports an archive on all nodes, pins it, replaces it and removes it", async () => {
    const first = gzipSync(await tarOf(dockerFiles(await archives.with("first"), IMAGE_NAME)));
    const count = cluster.nodes.length;
    expect(await must(["image", "import", await archives.save(first)])).to.contain(`${count}/${count}`);
    for (const message of await Promise.all(
      cluster.nodes.map((node) => archives.messageIn(IMAGE_NAME, node)),
    ))
      expect(message).to.equal("first");
    for (const listed of await archives.references())
      expect(listed).to.contain("io.cri-containerd.pinned=pinned");

    await must([
      "image",
      "import",
      await archives.save(await tarOf(ociFiles(await archives.with("second")))),
      "--name",
      IMAGE_NAME,
    ]);
    expect(await archives.messageIn(IMAGE_NAME)).to.equal("second");

    await must(["image", "remove", IMAGE_NAME]);
    await eventually("no node has the image", async () =>
      expect((await archives.references()).join()).not.to.contain(IMAGE_NAME),
    );
  });

  it("rejects a damaged archive and changes nothing", async () => {
    const state = async () => [
      await must(["image", "list"]),
      await archives.references(),
      await cluster.onAll("sh", "-c", `ls ${IMAGE_STAGING_DIRECTORY} || true`),
    ];
    const before = await state();
    const whole = await tarOf(dockerFiles(await archives.with("damaged"), IMAGE_NAME));
    const middle = whole.length / 2;
    for (const archive of [
      whole.subarray(0, middle),
      Buffer.from(whole).fill("damage", middle, middle + 6),
    ]) {
      const { exitCode, stderr } = await clusterOs(["image", "import", await archives.save(archive)]);
      expect(stderr).to.match(/damaged.*nothing was changed/);
      expect(exitCode).to.equal(1);
    }
    expect(await state()).to.deep.equal(before);
  });

  it("runs containerd with CDI", async () => {
    for (const settings of await cluster.onAll(
      "containerd",
      "--config=/var/lib/cluster-os/kubernetes/containerd.toml",
      "config",
      "dump",
    ))
      expect(settings).to.contain("enable_cdi = true");
  });
}
