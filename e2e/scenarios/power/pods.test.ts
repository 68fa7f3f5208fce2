/** A pod's start is interrupted. containerd and the kubelet do not flush most of its files, so a power cut can leave them empty. */
import { expect } from "chai";
import { MINUTE_MS, scenario, SLOW_NODES, tearDownLab } from "../../support/scenario.ts";

const cluster = scenario({ nodes: 1, capabilities: ["own-kernel"], minutes: 5, diskGib: 4, ...SLOW_NODES });

const UNFLUSHED = [
  "/var/lib/cni/results",
  "/var/lib/containerd/io.containerd.grpc.v1.cri/sandboxes",
  "/var/lib/kubelet/pods",
  "/var/log/pods",
];
const NAME = "just-started";

function podField(path: string): Promise<string> {
  return cluster.kubectl("get", "pod", NAME, `--output=jsonpath={${path}}`);
}

async function createPod(): Promise<void> {
  const metadata = { name: NAME };
  await cluster.create({ apiVersion: "v1", kind: "ConfigMap", metadata, data: { setting: "intact" } });
  await cluster.create({
    apiVersion: "v1",
    kind: "Pod",
    metadata,
    spec: {
      nodeName: cluster.first.name,
      terminationGracePeriodSeconds: 1,
      volumes: [{ name: "config", configMap: metadata }],
      containers: [
        {
          name: "probe",
          image: "registry.local/cluster-os/probe:1",
          args: ["sleep"],
          volumeMounts: [{ name: "config", mountPath: "/config" }],
        },
      ],
    },
  });
}

const awaitPod = (): Promise<unknown> =>
  cluster.timed("the pod runs", async () => (await podField(".status.phase")) === "Running");

describe("a pod that started just before a power cut", function () {
  this.timeout(10 * MINUTE_MS);

  before(async () => {
    await cluster.boot();
    await cluster.eventually("the node", () => cluster.findNodes());
    const { machine } = cluster.first;
    const marker = (await machine.run(["mktemp"])).trim();
    await createPod();
    await awaitPod();
    // What a cut empties depends on the timing of writeback. This is the worst case.
    const newFiles = ["find", ...UNFLUSHED, "-xdev", "-type", "f", "-newer", marker, "-print"];
    const emptied = await machine.run([...newFiles, "-exec", "truncate", "--size=0", "{}", "+"]);
    for (const directory of UNFLUSHED) expect(emptied).to.include(directory);
    await machine.run(["sync", "--file-system", ...UNFLUSHED]);
    await machine.kill();
    await machine.start();
    await machine.waitBooted();
  });
  after(tearDownLab);

  it("runs again, with its configuration and its network's files", async () => {
    const { machine } = cluster.first;
    const read = (path: string): Promise<string> =>
      machine.run(["sh", "-c", 'cat "/proc/$(pgrep --newest --full "^/\\S+ sleep$")/root$0"', path]);
    const check = async (): Promise<void> => {
      expect(await read("/config/setting")).to.equal("intact");
      expect(await read("/etc/hosts")).to.include(NAME);
      expect(await read("/etc/resolv.conf")).to.include("nameserver");
    };
    await cluster.eventually("the pod's files", check, 3 * MINUTE_MS);
  });

  it("can be deleted", async () => {
    await cluster.kubectl("delete", "pod,configmap", NAME, "--ignore-not-found", "--wait=false");
    const isGone = async (): Promise<boolean> =>
      (await cluster.kubectl("get", "pod", NAME, "--ignore-not-found")) === "";
    await cluster.timed("the pod is gone", isGone);
  });

  it("gets its limits if the kubelet stopped right after it had created the pod's slice", async () => {
    const { machine } = cluster.first;
    const signal = (name: string) =>
      machine.run(["systemctl", "kill", "--kill-whom=main", `--signal=${name}`, "kubelet"]);
    await signal("STOP");
    await createPod();
    const slice = `kubepods-besteffort-pod${(await podField(".metadata.uid")).replaceAll("-", "_")}.slice`;
    await machine.run(["systemctl", "start", slice]);
    await signal("KILL");
    await awaitPod();
    const weight = `/sys/fs/cgroup/kubepods.slice/kubepods-besteffort.slice/${slice}/cpu.weight`;
    expect(await machine.run(["cat", weight])).to.equal("1\n");
    expect(await podField(".status.resources.requests.cpu")).to.equal("");
  });
});
