import { X509Certificate } from "node:crypto";
import type { Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { must } from "../../support/cluster-os.ts";
import { readySince } from "../../support/machines.ts";
import { allReady } from "../../support/nodes.ts";
import { eventually, MINUTE_MS, timed } from "../../support/scenario.ts";

const CERTIFICATE = "/etc/kubernetes/pki/etcd/peer.crt";
/** A third of this is more than kubeadm's one year, so all existing certificates become due for renewal. */
const LIFETIME_HOURS = 30_000;

/** Tests the automatic renewal of the three servers' certificates. The cluster must be idle. */
export function describeCertificates(servers: () => readonly Machine[], nodes: number): void {
  it("servers renew their certificates one at a time, after two thirds of their lifetime", async function () {
    this.timeout(15 * MINUTE_MS);
    const before = await readySince();
    const processes = await Promise.all(servers().map(processesOf));
    const patch = JSON.stringify({ spec: { certificateLife: `${LIFETIME_HOURS}h` } });
    await must(["kubectl", "patch", "clusterconfiguration", "cluster", "--type=merge", `--patch=${patch}`]);
    await timed(
      "all servers have new certificates",
      async () => (await Promise.all(servers().map(hoursLeft))).every((hours) => hours > LIFETIME_HOURS - 24),
      10 * MINUTE_MS,
    );
    await timed("all renewals are complete", async () =>
      (await Promise.all(servers().map(isRenewalComplete))).every(Boolean),
    );
    for (const [at, machine] of servers().entries()) {
      await eventually("all components run", () => processesOf(machine));
      const now = await processesOf(machine);
      for (const [program, pid] of processes[at] ?? [])
        expect(now.get(program)).to.be.a("string").and.not.equal(pid);
    }
    // Each server restarted etcd only after the previous server had restarted its API server.
    const periods = (await Promise.all(servers().map(restartPeriodOf))).sort(
      (one, other) => one.from - other.from,
    );
    for (const [at, { from }] of periods.slice(1).entries()) expect(from).to.be.above(periods[at]?.to ?? 0);
    await timed("all Ready", () => allReady(nodes));
    expect(await readySince()).to.deep.equal(before);
  });

  it("the audit log has one entry per server, and verifies", async () => {
    const renewals = async () => {
      const log = await must(["audit"]);
      return log
        .split("\n")
        .flatMap((line) => /(n-[a-z2-7]{10}) renewed its certificates/.exec(line)?.[1] ?? []);
    };
    await timed("all renewals are logged", async () => (await renewals()).length === servers().length);
    expect(new Set(await renewals())).to.have.property("size", servers().length);
    await must(["audit", "verify"]);
  });

  it("etcd and the API use the new certificates", async () => {
    for (const machine of servers()) {
      const shown = await machine.run([
        ...[
          "openssl",
          "s_client",
          "-connect",
          "127.0.0.1:2379",
          "-CAfile",
          "/etc/kubernetes/pki/etcd/ca.crt",
        ],
        ...["-cert", "/etc/kubernetes/pki/etcd/healthcheck-client.crt"],
        ...["-key", "/etc/kubernetes/pki/etcd/healthcheck-client.key", "-verify_return_error"],
      ]);
      const [pem = ""] = /-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/.exec(shown) ?? [];
      expect(hoursUntil(new X509Certificate(pem).validTo)).to.be.above(LIFETIME_HOURS - 24);
      // The API servers have just restarted, and a balancer closes its connections to one that responds to a probe late.
      await eventually("the API accepts the new admin certificate", () =>
        machine.run(["kubectl", "--kubeconfig=/etc/kubernetes/admin.conf", "get", "--raw=/readyz"]),
      );
    }
  });
}

async function hoursLeft(machine: Machine): Promise<number> {
  const end = await machine.run(["openssl", "x509", "-noout", "-enddate", "-in", CERTIFICATE]);
  return hoursUntil(end.trim().replace("notAfter=", ""));
}

function hoursUntil(date: string): number {
  return (Date.parse(date) - Date.now()) / 3_600_000;
}

/** Returns the PIDs of the processes that load the certificates at startup. */
async function processesOf(machine: Machine): Promise<ReadonlyMap<string, string>> {
  const programs = ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"];
  const ids = programs.map(async (one) => [one, (await machine.run(["pidof", one])).trim()] as const);
  return new Map(await Promise.all(ids));
}

/** The renewal record exists only while a renewal is in progress. */
async function isRenewalComplete(machine: Machine): Promise<boolean> {
  return (await machine.exec(["test", "-e", "/etc/kubernetes/pki/renewal.json"])).exitCode !== 0;
}

/** Returns when etcd and the API server started, in Unix milliseconds. */
async function restartPeriodOf(machine: Machine): Promise<{ readonly from: number; readonly to: number }> {
  const at = async (program: string): Promise<number> =>
    Date.parse(await machine.run(["ps", "-o", "lstart=", "-C", program]));
  return { from: await at("etcd"), to: await at("kube-apiserver") };
}
