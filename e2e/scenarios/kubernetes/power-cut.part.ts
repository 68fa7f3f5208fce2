/** The tests share one power cut, of the node that has the API's floating address. */
import { ociFiles, tarOf } from "@cluster-os/tools/image-archive";
import { expect } from "chai";
import { must } from "../../support/cluster-os.ts";
import { LIST_PODS } from "../../support/laptop-kubectl.ts";
import type { LabNode } from "../../support/machines.ts";
import { eventually } from "../../support/scenario.ts";
import { apiAddressOf, lanAddressOf, type KubernetesCluster } from "./cluster.ts";
import { TestNamespace, WAIT, workload } from "./namespace.ts";
import { IMAGE_NAME, TestImages } from "./test-images.ts";

const PORT = 8092;

export function powerCut(cluster: KubernetesCluster): void {
  let address: string;
  let failed: LabNode;
  let survivors: readonly LabNode[];
  let isOff = false;

  async function powerOn(): Promise<void> {
    if (!isOff) return;
    await failed.machine.start();
    isOff = false;
    await cluster.becomeHealthy();
  }

  // Before the hooks that clean up, which need all nodes.
  after("the node is on again", powerOn);
  const ns = new TestNamespace(cluster);
  const images = new TestImages(cluster);

  before("the node with the API's address loses power", async () => {
    await ns.client.apply(workload("DaemonSet", "web"));
    await ns.rollout("daemonset/web");
    await ns.expose("web", PORT);
    await ns.respondsOn("web", PORT, await Promise.all(cluster.nodes.map(lanAddressOf)));
    address = await apiAddressOf(ns.client);
    [failed, ...survivors] = cluster.three(await cluster.soleHolderOf(address));
    isOff = true;
    await failed.machine.kill();
  });

  it("the unchanged kubeconfig keeps working, for kubectl and helm", async () => {
    await eventually("kubectl works again", () => ns.client.run(LIST_PODS));
    await eventually("a write", () => ns.run("label", "--overwrite", "service/web", "survived=true"));
    await eventually("helm works again", () => ns.client.helm(["list"]));
  });

  it("a LoadBalancer Service keeps the addresses of the other nodes", async () => {
    await ns.respondsOn("web", PORT, await Promise.all(survivors.map(lanAddressOf)));
  });

  it("the node returns, and copies the image that was imported meanwhile", async () => {
    const file = await images.save(await tarOf(ociFiles(await images.with("late"), IMAGE_NAME)));
    await eventually("the node counts as down", () =>
      ns.run("wait", `node/${failed.name}`, "--for=condition=Ready=Unknown", "--timeout=10s"),
    );
    expect(await must(["image", "import", file])).to.match(new RegExp(`${failed.name} lacks .* it is down`));
    await powerOn();
    const allHaveIt = async (): Promise<void> => {
      for (const listed of await images.references()) expect(listed).to.contain("pinned");
    };
    await eventually("all nodes have the image", allHaveIt);
    expect(await images.messageIn(IMAGE_NAME, failed)).to.equal("late");
  });

  it("one node has the address after the return, and the Service has all addresses", async () => {
    await powerOn();
    await cluster.soleHolderOf(address);
    await ns.run("wait", `node/${failed.name}`, "--for=condition=Ready", WAIT);
    await ns.respondsOn("web", PORT, await Promise.all(cluster.nodes.map(lanAddressOf)));
  });
}
