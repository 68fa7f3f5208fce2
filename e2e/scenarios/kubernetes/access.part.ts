import { USER_IDENTITIES_NAMESPACE, userNamespace } from "@cluster-os/api";
import { ociFiles, tarOf } from "@cluster-os/tools/image-archive";
import { expect } from "chai";
import { clusterOs, kubectl, must } from "../../support/cluster-os.ts";
import { LaptopKubectl, LIST_PODS } from "../../support/laptop-kubectl.ts";
import { eventually } from "../../support/scenario.ts";
import { apiAddressOf, PROBE_IMAGE, type KubernetesCluster } from "./cluster.ts";
import { WAIT } from "./namespace.ts";
import { RUN, TestImages } from "./test-images.ts";

export function access(cluster: KubernetesCluster): void {
  it("the API's LAN port is closed before the first kubeconfig", async () => {
    // Only a kept lab has issued one before.
    if ((await kubectl("get", "namespace", USER_IDENTITIES_NAMESPACE, "--ignore-not-found")) !== "")
      await must(["kubeconfig", "--close"]);
    await cluster.apiIsClosed();
  });

  describe("with a kubeconfig", () => withKubeconfig(cluster));
}

function withKubeconfig(cluster: KubernetesCluster): void {
  const { lab } = cluster;
  let ada: LaptopKubectl;

  before("a user has a kubeconfig", async () => {
    ada = await LaptopKubectl.forNewUser(lab);
  });
  after("the user is removed", () => ada?.remove());

  it("one server has the floating address, and every context works", async () => {
    const address = await apiAddressOf(ada);
    await cluster.soleHolderOf(address);
    expect(await kubectl("get", "clusternodes", "-o=json")).not.to.contain(`"${address}"`);
    const contexts = (await ada.run(["config", "get-contexts", "-o=name"])).trim().split("\n");
    expect(contexts).to.have.length(4);
    for (const context of contexts)
      await eventually(`${context} works`, () => ada.run([...LIST_PODS, `--context=${context}`]));
  });

  it("a user's container runs as that user without capabilities, and its image is mounted nodev", async () => {
    const securityContext = { readOnlyRootFilesystem: true };
    const containers = [{ name: "probe", image: PROBE_IMAGE, args: ["sleep"], securityContext }];
    await ada.apply({ apiVersion: "v1", kind: "Pod", metadata: { name: "plain" }, spec: { containers } });
    await ada.run(["wait", "pod/plain", "--for=condition=Ready", WAIT]);
    const read = (file: string) => ada.run(["exec", "plain", "--", "/probe", "read", `/proc/1/${file}`]);
    const uid = (await kubectl("get", "clusteruser", ada.user, "-o=jsonpath={.status.uid}")).trim();
    const status = await read("status");
    for (const line of [`Uid:(\\s${uid}){4}`, `Gid:(\\s${uid}){4}`, "CapBnd:\\s0+", "NoNewPrivs:\\s1"])
      expect(status).to.match(new RegExp(`^${line}$`, "m"));
    expect(await read("mounts")).to.match(/^overlay \/ overlay \S*nodev/m);
    for (const machine of cluster.machines)
      expect(await machine.run(["findmnt", "/var/lib/containerd/io.containerd.grpc.v1.cri"])).to.contain(
        "nodev",
      );
  });

  describe("with an image that lists a group for the user", () => {
    const images = new TestImages(cluster);
    const name = `groups-test:${RUN}`;
    after("the image is removed", () => clusterOs(["image", "remove", name]));

    it("only the user's own container loses the group", async () => {
      const uid = Number(await kubectl("get", "clusteruser", ada.user, "-o=jsonpath={.status.uid}"));
      const image = await images.with("groups", {
        "etc/passwd": `app:x:${uid}:${uid}::/:/probe\n`,
        "etc/group": "extra:x:4000:app\n",
      });
      await must(["image", "import", await images.save(await tarOf(ociFiles(image, name)))]);

      const containers = [{ name: "probe", image: name, command: ["/probe", "sleep"] }];
      await ada.apply({ apiVersion: "v1", kind: "Pod", metadata: { name: "groups" }, spec: { containers } });
      await ada.run(["wait", "pod/groups", "--for=condition=Ready", WAIT]);
      for (const pid of ["1", "self"])
        expect(
          await ada.run(["exec", "groups", "--", "/probe", "read", `/proc/${pid}/status`]),
          pid,
        ).to.match(/^Groups:\s*$/m);
      await ada.run(["delete", "pod/groups", "--wait=false"]);

      const other = await images.startPod({
        image: name,
        command: ["/probe", "read", "/proc/self/status"],
        securityContext: { runAsUser: uid, runAsGroup: uid },
      });
      await images.untilState(other, "Completed");
      expect(await kubectl("logs", other)).to.match(/^Groups:.*\b4000\b/m);
    });
  });

  it("helm installs and removes its own starter chart", async () => {
    const chart = `${ada.user}/starter`;
    await ada.helm(["create", chart]);
    // The chart cannot pass the arguments that the probe image needs, so it gets no pod.
    await ada.helm(["install", "starter", chart, "--set=replicaCount=0", "--wait", WAIT]);
    await kubectl("get", "deployment/starter", "service/starter", `--namespace=${userNamespace(ada.user)}`);
    await ada.helm(["uninstall", "starter"]);
    expect((await ada.exec(["get", "service/starter"])).stderr).to.contain("NotFound");
  });

  it("a user is limited to their namespace", async () => {
    const errorOf = async (...args: string[]) => (await ada.exec(args)).stderr;
    const dryRun = "--dry-run=server";
    expect(await errorOf("run", "p", `--image=${PROBE_IMAGE}`, "--privileged", dryRun)).to.contain(
      "violates PodSecurity",
    );
    const asRoot = `--overrides=${JSON.stringify({ spec: { securityContext: { runAsUser: 0 } } })}`;
    expect(await errorOf("run", "p", `--image=${PROBE_IMAGE}`, asRoot, dryRun)).to.contain(
      "must run as that user",
    );
    expect(await errorOf("label", "namespace", userNamespace(ada.user), "a=b", dryRun)).to.contain(
      "Forbidden",
    );
    expect(await errorOf("get", "pods", "--namespace=kube-system")).to.contain("Forbidden");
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
      await alan.waitUntilRejected();
    } finally {
      await alan.remove();
    }
  });

  it("disabling the user revokes the access, and only a new kubeconfig restores it", async () => {
    const old = ada;
    await must(["user", "disable", old.user, "--no-wait"]);
    await old.waitUntilRejected();
    expect((await clusterOs(["kubeconfig", "--user", old.user])).stderr).to.contain("is disabled");
    await must(["user", "enable", old.user, "--no-wait"]);
    ada = await LaptopKubectl.forUser(lab, old.user);
    await eventually("the new kubeconfig works", () => ada.run(LIST_PODS));
    await old.waitUntilRejected();
  });
}
