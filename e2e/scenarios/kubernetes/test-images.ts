import { randomBytes } from "node:crypto";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { testImage, type Files, type TestImage } from "@cluster-os/tools/image-archive";
import { expect } from "chai";
import { clusterOs, create, kubectl } from "../../support/cluster-os.ts";
import type { LabNode } from "../../support/machines.ts";
import { eventually } from "../../support/scenario.ts";
import { uniqueName } from "../../support/users.ts";
import type { KubernetesCluster } from "./cluster.ts";

export const RUN = randomBytes(4).toString("hex");
export const IMAGE_NAME = `images-test:${RUN}`;

/** Builds images that hold the probe and a message, and runs pods of them. */
export class TestImages {
  readonly #cluster: KubernetesCluster;
  #directory: string | undefined;
  #probe = Buffer.alloc(0);

  /** Adds its hooks to the current suite. */
  constructor(cluster: KubernetesCluster) {
    this.#cluster = cluster;
    before("the probe is copied from a node", async () => {
      const [{ machine }] = cluster.three();
      const find = "find /var/lib/containerd -type f -name probe -print -quit";
      await machine.run(["sh", "-ec", `cp "$(${find})" /root/probe`]);
      this.#probe = await readFile(await machine.path("/root/probe"));
      await machine.run(["rm", "/root/probe"]);
    });
    after("the images and their pods are removed", async () => {
      if (this.#directory !== undefined) await rm(this.#directory, { recursive: true });
      await kubectl("delete", "pods", "--selector=test=images", "--wait=false");
      await clusterOs(["image", "remove", IMAGE_NAME]);
    });
  }

  /** An image whose layer no node has yet. */
  with(message: string, files: Files = {}): Promise<TestImage> {
    return testImage({ probe: this.#probe, message, run: RUN, ...files });
  }

  async save(archive: Buffer): Promise<string> {
    this.#directory ??= await mkdtemp(join(tmpdir(), "images-"));
    const file = join(this.#directory, "image archive");
    await writeFile(file, archive);
    return file;
  }

  /** What each node's containerd lists under {@link IMAGE_NAME}. */
  references(): Promise<readonly string[]> {
    return this.#cluster.onAll("ctr", "--namespace=k8s.io", "images", "list", `name~="${IMAGE_NAME}"`);
  }

  async startPod(container: object, node: LabNode = this.#cluster.three()[1]): Promise<string> {
    const name = uniqueName("images-");
    await create({
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name, labels: { test: "images" } },
      spec: { nodeName: node.name, restartPolicy: "Never", containers: [{ name: "main", ...container }] },
    });
    return name;
  }

  stateOf(pod: string): Promise<string> {
    return kubectl("get", "pod", pod, "--output=jsonpath={.status.containerStatuses[0].state}");
  }

  untilState(pod: string, text: string): Promise<void> {
    return eventually(`${pod}: ${text}`, async () => {
      const state = await this.stateOf(pod);
      expect(state, state).to.contain(text);
    });
  }

  /** Runs the image, and returns its message. */
  async messageIn(image: string, node?: LabNode): Promise<string> {
    const pod = await this.startPod({ image, command: ["/probe", "read", "/message"] }, node);
    await this.untilState(pod, "Completed");
    return (await kubectl("logs", pod)).trim();
  }
}
