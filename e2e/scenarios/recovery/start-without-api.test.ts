import type { Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { clusterOs, must } from "../../support/cluster-os.ts";
import { expireKubeletCertificate } from "../../support/kubelet-certificate.ts";
import { acceptsWrite } from "../../support/local-kubectl.ts";
import { allReady, nodeNameOf } from "../../support/nodes.ts";
import { MINUTE_MS, scenario, tearDownLab, timed } from "../../support/scenario.ts";

const shortLife = (version: string): string => `apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: { advertiseAddress: 10.86.0.1 }
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: ${version}
certificateValidityPeriod: 1s
`;

const cluster = scenario({ nodes: 3, minutes: 10, diskGib: 4, group: "long" });

/** Until it has reached the API, a kubelet starts static pods, but neither stops nor replaces them. */
describe("servers whose kubelets start without an API", function () {
  this.timeout(10 * MINUTE_MS);
  this.bail(true);

  let servers: readonly Machine[];

  before("three machines boot", async function () {
    this.timeout(15 * MINUTE_MS);
    await cluster.boot();
    servers = await cluster.lab.machines();
  });

  after(tearDownLab);

  it("renew the expired certificates that their control planes have already loaded", async () => {
    await Promise.all(servers.map(loadExpiredCertificates));
    expect(await acceptsWrite(servers[0])).to.equal(false);
    for (const server of servers) await server.run(["systemctl", "start", "cluster-os-bootstrap"]);
    for (const server of servers) {
      const asKubelet = ["kubectl", "--kubeconfig=/etc/kubernetes/kubelet.conf", "auth", "whoami"];
      await timed(`a write on ${server.name}`, () => acceptsWrite(server), 5 * MINUTE_MS);
      await timed("its kubelet's certificate is accepted", () => succeeds(server, asKubelet), 5 * MINUTE_MS);
    }
    await timed("all Ready", () => allReady(3));
  });

  it("recover after a power cut that only one survives", async () => {
    const survivor = servers[0] ?? expect.fail("there is no server");
    await must(["kubectl", "create", "configmap", "kept"]);
    for (const server of servers.toReversed()) await server.kill();
    await survivor.start();
    await timed("its scheduler runs", () => succeeds(survivor, ["pidof", "kube-scheduler"]));
    await timed("the dry run succeeds", async () =>
      (await clusterOs(["recover", survivor.name])).stdout.includes("would be restored"),
    );
    await must(["recover", survivor.name, "--yes"]);
    await timed("a write", () => acceptsWrite(survivor));
    expect(await must(["kubectl", "get", "configmap", "kept", "--output=name"])).to.include("kept");
  });
});

/** At a boot, the kubelet and the renewal race. This is the state in which the kubelet has won. */
async function loadExpiredCertificates(server: Machine): Promise<void> {
  const name = await nodeNameOf(server.number);
  await server.run(["systemctl", "stop", "cluster-os-bootstrap"]);
  const config = shortLife((await server.run(["kubeadm", "version", "--output=short"])).trim());
  await server.run(["dd", "status=none", "of=/root/short.yaml"], { stdin: Buffer.from(config) });
  await server.run(["kubeadm", "certs", "renew", "all", "--config=/root/short.yaml"]);
  const pids = await server.run([
    "pidof",
    "etcd",
    "kube-apiserver",
    "kube-controller-manager",
    "kube-scheduler",
  ]);
  await server.run(["kill", "-KILL", ...pids.trim().split(" ")]);
  await timed("another controller manager", async () => {
    const { exitCode, stdout } = await server.exec(["pidof", "kube-controller-manager"]);
    return exitCode === 0 && !pids.includes(stdout.trim());
  });
  await expireKubeletCertificate(server, name);
}

async function succeeds(machine: Machine, argv: readonly string[]): Promise<boolean> {
  return (await machine.exec(argv)).exitCode === 0;
}
