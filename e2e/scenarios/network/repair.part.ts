import { FirewallReport } from "@cluster-os/api";
import { LAN, type Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { must, namesOf, patch } from "../../support/cluster-os.ts";
import { expectNodeNamesOn, resolveOn } from "../../support/network/names.ts";
import { mustProbe } from "../../support/network/probe.ts";
import { eventually, timed } from "../../support/scenario.ts";
import { onMachine, waitForIdle } from "../../support/slurm.ts";
import { waitUntilHealthy } from "../../support/health.ts";
import { isNodeReady, kubernetesNode, lastHeartbeat } from "./kubernetes-node.ts";
import type { LanCluster } from "./lan-cluster.ts";

/** Another program or an administrator changes what Cluster-OS depends on. `eventually` allows the promised minute. */
export function describeRepair({ lab, nodes, node }: LanCluster): void {
  const target = () => node(2);
  const expectOwnName = () =>
    eventually("its own name", async () => {
      expect((await target().machine.run(["hostname"])).trim()).to.equal(target().name);
    });

  beforeEach("the cluster is healthy", () => waitUntilHealthy(lab));

  it("its host name", async () => {
    await target().machine.run(["hostname", "other"]);
    await expectOwnName();
  });

  it("its host name, and stays the same node if kubelet and slurmd restart under the other name", async () => {
    const { machine, name } = target();
    await waitForIdle(await lab.machines());
    const { uid } = (await kubernetesNode(name)).metadata;
    await machine.run(["sh", "-c", "hostname other && systemctl restart kubelet slurmd"]);
    const restartedAt = Date.now();
    await expectOwnName();
    await timed(
      "its kubelet reports",
      async () => (await lastHeartbeat(name)) > restartedAt && isNodeReady(name),
    );
    expect(await namesOf("nodes")).to.have.members(nodes().map((one) => one.name));
    expect((await kubernetesNode(name)).metadata.uid).to.equal(uid);
    await waitForIdle(await lab.machines());
    const srun = ["srun", "--chdir=/tmp", "--immediate=60", `--nodelist=${name}`];
    expect(await onMachine(1, ...srun, "printenv", "SLURMD_NODENAME")).to.equal(name);
  });

  it("/etc/hosts, and keeps the lines of others", async () => {
    const { machine, name } = target();
    const names = managedNames(await machine.run(["cat", "/etc/hosts"]));
    expect(names).to.include(name);
    // What cloud-init writes, and a line of the site's own.
    const replacement = `127.0.0.1 localhost\n127.0.1.1 ${name}\n192.168.77.9 printer\n`;
    await machine.run(["tee", "/etc/hosts"], { stdin: Buffer.from(replacement) });
    await eventually("all names", async () => {
      expect(managedNames(await machine.run(["cat", "/etc/hosts"]))).to.include.members([...names]);
      await expectNodeNamesOn(target(), nodes());
    });
    expect(await resolveOn(machine, "printer")).to.deep.equal(["192.168.77.9"]);
  });

  it("its firewall, masquerading and Services after `nft flush ruleset`", async () => {
    const { machine, name } = target();
    // The name needs the DNS Service. The response needs masquerading, because the router has no route to pods.
    const fetchPage = () => mustProbe(name, ["get", `http://${LAN.outsideName}/`]);
    await eventually("the page, before", fetchPage);
    await machine.run(["nft", "flush", "ruleset"]);
    await eventually("all rules", async () => {
      const report = FirewallReport.parse(JSON.parse(await must(["firewall", machine.name, "-o", "json"])));
      expect(report.isInPlace, "the firewall is in place").to.equal(true);
      // A probe's pod makes the network policy controller write rules, which can cost kube-proxy an attempt.
      expect(await machine.run(["iptables-save", "-t", "nat"])).to.include("-A KUBE-POSTROUTING");
      await fetchPage();
    });
  });

  it("IP forwarding", async () => {
    const { machine } = target();
    await machine.run(["sysctl", "--write", "net.ipv4.ip_forward=0"]);
    await eventually("forwarding", async () => {
      expect(await machine.run(["sysctl", "--values", "net.ipv4.ip_forward"])).to.equal("1\n");
    });
  });

  it("a deleted mesh route", async () => {
    const { machine } = target();
    const before = await meshRoutes(machine);
    await machine.run(["ip", "route", "delete", before.at(-1) ?? expect.fail("no route"), "dev", "cos0"]);
    await eventually("the route", async () => expect(await meshRoutes(machine)).to.have.members([...before]));
  });

  it("its Node with all labels after `kubectl delete node`", async () => {
    const { name } = target();
    await patch("clusternode", name, { spec: { labels: { rack: "r1" } } });
    await timed("the label", async () => (await kubernetesNode(name)).metadata.labels["rack"] === "r1");
    const before = (await kubernetesNode(name)).metadata;
    await must(["kubectl", "delete", "node", name]);
    await eventually("the Node", async () => {
      const { uid, labels } = (await kubernetesNode(name)).metadata;
      expect(uid).to.not.equal(before.uid);
      expect(labels).to.include(before.labels);
    });
    await timed("it is Ready", () => isNodeReady(name));
  });
}

/** The names in a hosts file, without those that Debian puts there. */
function managedNames(hosts: string): readonly string[] {
  const names = hosts.split("\n").flatMap((line) => line.replace(/#.*/, "").trim().split(/\s+/).slice(1));
  return names.filter((name) => !/^(localhost|ip6-)/.test(name));
}

/** The destinations that are routed into the mesh. */
async function meshRoutes(machine: Machine): Promise<readonly string[]> {
  return (await machine.run(["ip", "route", "show", "dev", "cos0"])).match(/^\S+/gm) ?? [];
}
