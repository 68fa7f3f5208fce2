import type { Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { kubectlJson } from "../../support/cluster-os.ts";
import { expireKubeletCertificate, KUBELET_CERTIFICATE } from "../../support/kubelet-certificate.ts";
import { machinesByRole, type MachinesByRole } from "../../support/machines.ts";
import { allReady } from "../../support/nodes.ts";
import { MINUTE_MS, scenario, tearDownLab, timed } from "../../support/scenario.ts";

const BOOTSTRAP = "/etc/kubernetes/bootstrap-kubelet.conf";

interface Lease {
  readonly spec: { readonly renewTime?: string };
}

const cluster = scenario({ nodes: 4, minutes: 10, diskGib: 4, group: "long" });

/** This happens to a node that is off for longer than the last third of the certificate's lifetime. */
describe("a node that was off until its kubelet's certificate expired", function () {
  this.timeout(10 * MINUTE_MS);

  const { lab } = cluster;
  let machines: MachinesByRole;

  before("four machines boot", async function () {
    this.timeout(15 * MINUTE_MS);
    await cluster.boot();
    machines = await machinesByRole(lab);
  });

  after(tearDownLab);

  for (const [what, machineOf] of [
    ["a worker", ({ worker }: MachinesByRole) => worker],
    ["a control-plane server", ({ servers }: MachinesByRole) => servers[0]],
  ] as const) {
    it(`${what} gets a new certificate automatically, and becomes Ready again`, async () => {
      const machine = machineOf(machines) ?? expect.fail("there is none");
      const name = (await machine.run(["hostname"])).trim();
      await expireKubeletCertificate(machine, name);
      expect((await machine.exec(checkExpiry())).exitCode, "the certificate has expired").to.equal(1);
      await machine.kill();
      const poweredOnAt = Date.now();
      await machine.start();
      await timed(
        "another certificate",
        async () => (await isRunning(machine)) && (await hasValidCertificate(machine)),
        5 * MINUTE_MS,
      );
      await timed("a heartbeat from its kubelet", async () => (await lastHeartbeatOf(name)) >= poweredOnAt);
      await timed("all Ready", () => allReady(4));
      await timed("its bootstrap kubeconfig is removed", async () => !(await has(machine, BOOTSTRAP)));
    });
  }
});

function checkExpiry(): readonly string[] {
  return ["openssl", "x509", "-noout", "-checkend", "0", "-in", KUBELET_CERTIFICATE];
}

async function isRunning(machine: Machine): Promise<boolean> {
  return (await machine.status()).isRunning;
}

async function hasValidCertificate(machine: Machine): Promise<boolean> {
  return (await machine.exec(checkExpiry())).exitCode === 0;
}

async function has(machine: Machine, path: string): Promise<boolean> {
  return (await machine.exec(["test", "-e", path])).exitCode === 0;
}

/** Returns the time of the kubelet's last heartbeat, in Unix milliseconds. */
async function lastHeartbeatOf(name: string): Promise<number> {
  const { spec } = await kubectlJson<Lease>("get", "lease", name, "--namespace", "kube-node-lease");
  return spec.renewTime === undefined ? 0 : Date.parse(spec.renewTime);
}
