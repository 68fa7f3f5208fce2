/** Follows docs/guides/kubernetes.md on the laptop. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { API_LAN_PORT, userNamespace } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { clusterOs, kubectl, must } from "../../support/cluster-os.ts";
import { LaptopKubectl } from "../../support/laptop-kubectl.ts";
import { endLab, eventually, MINUTE_MS } from "../../support/scenario.ts";
import { StorageCluster } from "../storage/cluster.ts";

const GUIDE = join(import.meta.dirname, "../../../docs/guides/kubernetes.md");
const IMAGE = "registry.local/cluster-os/probe";
const LIST_PODS = ["get", "pods", "--request-timeout=5s"];

describe("kubectl and helm from a laptop", function () {
  this.timeout(5 * MINUTE_MS);
  const cluster = new StorageCluster();
  const { lab } = cluster;
  let ada: LaptopKubectl;

  const floatingAddress = async () =>
    new URL(await ada.run(["config", "view", "--minify", "-o=jsonpath={..server}"])).hostname;
  const isRefused = (client: LaptopKubectl) =>
    eventually("the kubeconfig is refused", async () => {
      expect((await client.exec(LIST_PODS)).stderr).to.contain("You must be logged in");
    });
  async function holders(): Promise<readonly Machine[]> {
    const show = ["ip", "-4", "address", "show", "to", await floatingAddress()];
    const shown = await Promise.all(cluster.machines.map((machine) => machine.run(show)));
    return cluster.machines.filter((_, index) => shown[index]?.trim() !== "");
  }

  before(async function () {
    this.timeout(20 * MINUTE_MS);
    await cluster.boot();
    await cluster.becomeHealthy();
    ada = await LaptopKubectl.forNewUser(lab);
  });
  after(() => ada?.remove());
  after(endLab);

  it("one server has the floating address, and every context works", async () => {
    expect(await holders()).to.have.length(1);
    expect(await kubectl("get", "clusternodes", "-o=json")).not.to.contain(`"${await floatingAddress()}"`);
    const contexts = (await ada.run(["config", "get-contexts", "-o=name"])).trim().split("\n");
    expect(contexts).to.have.length(4);
    for (const context of contexts) await ada.run([...LIST_PODS, `--context=${context}`]);
  });

  it("the guide's web application answers on the LAN, and its files outlive the pod", async () => {
    const [, manifest = ""] = /```yaml\n(.+?)```/s.exec(await readFile(GUIDE, "utf8")) ?? [];
    const rollout = ["rollout", "status", "deployment/web", "--timeout=120s"];
    const probe = (...args: string[]) => ada.run(["exec", "deployment/web", "--", "/probe", ...args]);
    await ada.apply(manifest);
    await ada.run(rollout);
    await eventually("an answer at the Service's address", async () => {
      const address = await ada.run([
        "get",
        "service/web",
        "-o=jsonpath={.status.loadBalancer.ingress[0].ip}",
      ]);
      expect(await lab.laptop().run(["curl", "-sS", "-m5", `http://${address}:8090/`])).to.match(
        /^web-.* answers/,
      );
    });
    await probe("write", "/data/note", "hello");
    await ada.run(["delete", "pods", "--selector=app=web"]);
    await ada.run(rollout);
    expect(await probe("read", "/data/note")).to.equal("hello");
  });

  it("helm installs and removes its own starter chart", async () => {
    const chart = `${ada.user}/starter`;
    await ada.helm(["create", chart]);
    // The chart cannot pass the arguments that the probe image needs, so it gets no pod.
    await ada.helm(["install", "starter", chart, "--set=replicaCount=0", "--wait", "--timeout=60s"]);
    await kubectl("get", "deployment/starter", "service/starter", `--namespace=${userNamespace(ada.user)}`);
    await ada.helm(["uninstall", "starter"]);
    expect((await ada.exec(["get", "service/starter"])).stderr).to.contain("NotFound");
  });

  it("a user is limited to their namespace", async () => {
    const refusal = async (...args: string[]) => (await ada.exec(args)).stderr;
    const dryRun = "--dry-run=server";
    expect(await refusal("run", "p", `--image=${IMAGE}:1`, "--privileged", dryRun)).to.contain(
      "violates PodSecurity",
    );
    expect(await refusal("label", "namespace", userNamespace(ada.user), "a=b", dryRun)).to.contain(
      "Forbidden",
    );
    expect(await refusal("get", "pods", "--namespace=kube-system")).to.contain("Forbidden");
    for (const resource of ["slurmtokens", "persistentvolumes", "rolebindings"])
      expect((await ada.exec(["auth", "can-i", "create", resource])).stdout, resource).to.match(/^no/);
    const spec = { ports: [{ port: 80 }], externalIPs: ["192.0.2.1"] };
    const input = JSON.stringify({ apiVersion: "v1", kind: "Service", metadata: { name: "s" }, spec });
    expect((await ada.exec(["create", "-f", "-", dryRun], { input })).stderr).to.contain(
      "externalIPs are not allowed",
    );
  });

  it("an administrator has the cluster until the kubeconfig is revoked", async () => {
    const alan = await LaptopKubectl.forNewUser(lab, { admin: true });
    try {
      await alan.run(["auth", "can-i", "*", "*", "--all-namespaces"]);
      await must(["kubeconfig", "--user", alan.user, "--revoke"]);
      await isRefused(alan);
    } finally {
      await alan.remove();
    }
  });

  it("disabling the user ends the access, and only a new kubeconfig restores it", async () => {
    const old = ada;
    await must(["user", "disable", old.user, "--no-wait"]);
    await isRefused(old);
    expect((await clusterOs(["kubeconfig", "--user", old.user])).stderr).to.contain("is disabled");
    await must(["user", "enable", old.user, "--no-wait"]);
    ada = await LaptopKubectl.forUser(lab, old.user);
    await ada.run(LIST_PODS);
    await isRefused(old);
  });

  describe("disruptive", () => {
    it("the port is closed until a kubeconfig is issued", async () => {
      await must(["kubeconfig", "--close"]);
      await eventually("no node listens", async () => {
        for (const machine of cluster.machines)
          expect(await machine.run(["ss", "-Hltn", `sport = :${API_LAN_PORT}`])).to.equal("");
        expect(await holders()).to.have.length(0);
      });
      await must(["kubeconfig", "--user", ada.user]);
      await eventually("the earlier kubeconfig works again", () => ada.run(LIST_PODS));
    });

    it("the kubeconfig survives the loss of the node that has the address", async function () {
      this.timeout(10 * MINUTE_MS);
      const [holder = expect.fail("no node has the address")] = await holders();
      await holder.kill();
      try {
        await eventually("kubectl works again", () => ada.run(LIST_PODS), 2 * MINUTE_MS);
        await eventually("helm works again", () => ada.helm(["list"]));
      } finally {
        await holder.start();
      }
      await cluster.becomeHealthy();
      expect(await holders()).to.have.length(1);
    });
  });
});
