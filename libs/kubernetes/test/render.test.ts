import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import * as fc from "fast-check";
import { parse, parseAllDocuments } from "yaml";
import { Timeouts } from "@cluster-os/std";
import { renderCniConfig } from "../src/render/cni.ts";
import { renderContainerdConfig } from "../src/render/containerd.ts";
import { migratedConfiguration } from "../src/render/migrate-configuration.ts";
import { renderClusterDns } from "../src/render/coredns.ts";
import { renderDiscoveryKubeconfig } from "../src/render/discovery.ts";
import { yamlDocuments } from "../src/render/document.ts";
import { CHECKS_MS, renderBalancer, renderBalancerScript } from "../src/render/haproxy.ts";
import { withApiName } from "../src/render/hosts.ts";
import {
  renderEtcdConfiguration,
  renderInitConfiguration,
  renderJoinConfiguration,
  renderRenewalConfiguration,
  renderUploadCertsConfiguration,
} from "../src/render/kubeadm.ts";
import { dnsAddress } from "../src/render/networks.ts";
import { API_SERVER_PATCH, renderPatches, shouldRequestMemory } from "../src/render/patches.ts";
import { readSecretsKey, renderBootstrapToken, renderSecretsEncryption } from "../src/render/secrets.ts";
import { renderUpgradeConfiguration } from "../src/render/upgrade.ts";
import { BALANCER_PORT } from "../src/settings.ts";
import { CA_CERTIFICATE, labHostFacts, placement, realHostFacts, serverCredentials } from "./fixtures.ts";
import { expectGolden } from "./golden.ts";

const VERSION = "v1.34.4";
const plan = placement(1).addressPlan;
const { token, certificateKey } = serverCredentials;

describe("files of a node", () => {
  const files: readonly { readonly name: string; readonly render: () => string }[] = [
    { name: "init.yaml", render: () => renderInitConfiguration(VERSION, placement(1), token) },
    {
      name: "join-worker.yaml",
      render: () => renderJoinConfiguration(placement(4), token, "/run/discovery.conf"),
    },
    {
      name: "join-server.yaml",
      render: () => renderJoinConfiguration(placement(2), token, "/run/discovery.conf", serverCredentials),
    },
    {
      name: "upload-certs.yaml",
      render: () => renderUploadCertsConfiguration(VERSION, placement(1), certificateKey),
    },
    {
      name: "init-with-a-life.yaml",
      render: () => renderInitConfiguration(VERSION, placement(1), token, Timeouts.DEFAULT, 90 * 86_400_000),
    },
    {
      name: "renewal.yaml",
      render: () => renderRenewalConfiguration(VERSION, placement(1), 90 * 86_400_000),
    },
    {
      name: "etcd.yaml",
      render: () => renderEtcdConfiguration(VERSION, placement(2), "a=https://10.86.0.1:2380"),
    },
    {
      name: "upgrade-control-plane.yaml",
      render: () => renderUpgradeConfiguration("v1.35.4", "control-plane"),
    },
    { name: "upgrade-kubelet.yaml", render: () => renderUpgradeConfiguration("v1.35.4", "kubelet") },
    { name: "discovery.conf", render: () => renderDiscoveryKubeconfig(CA_CERTIFICATE) },
    { name: "haproxy-three-servers.cfg", render: () => renderBalancer(placement(1, [3, 1, 2])) },
    { name: "haproxy-one-server.cfg", render: () => renderBalancer(placement(2, [1])) },
    { name: "haproxy-no-servers.cfg", render: () => renderBalancer(placement(2, [])) },
    { name: "haproxy.lua", render: renderBalancerScript },
    { name: "containerd-real.toml", render: () => renderContainerdConfig(realHostFacts) },
    { name: "containerd-lab.toml", render: () => renderContainerdConfig(labHostFacts) },
    { name: "cni.conflist", render: () => renderCniConfig(placement(2)) },
    { name: "cluster-dns.yaml", render: () => yamlDocuments(...renderClusterDns(plan, ["192.168.1.1"])) },
    { name: "secrets-encryption.yaml", render: () => renderSecretsEncryption(serverCredentials.secretsKey) },
    {
      name: "bootstrap-token.yaml",
      render: () =>
        yamlDocuments(
          renderBootstrapToken({
            token,
            expiresAt: Date.UTC(2026, 10, 21, 6, 30),
            description: "a join",
            group: "system:bootstrappers:kubeadm:default-node-token",
          }),
        ),
    },
  ];
  for (const { name, render } of files) it(name, () => expectGolden(name, render()));

  for (const [name, facts] of [
    ["real", realHostFacts],
    ["lab", labHostFacts],
  ] as const) {
    it(`patches of a ${name} host`, () => {
      expectGolden(`patches-${name}.txt`, patchesText(renderPatches(placement(2), facts)));
    });
  }
  it("trade the API server's CPU time for memory only below a timeout scale of 5", () => {
    const patch = (scale: number) =>
      renderPatches(placement(2), realHostFacts, new Timeouts(scale))[API_SERVER_PATCH];
    expect(patch(4)).to.include("GOGC");
    expect(patch(5)).not.to.include("GOGC");
  });

  it("patches of a slow host", () => {
    expectGolden(
      "patches-slow.txt",
      patchesText(renderPatches(placement(2), realHostFacts, new Timeouts(10))),
    );
  });
});

function patchesText(patches: Readonly<Record<string, string>>): string {
  return Object.entries(patches)
    .map(([file, content]) => `# ${file}\n${content}`)
    .join("");
}

describe("the migration of the cluster-wide configuration in an upgrade", () => {
  const toleration = "default-unreachable-toleration-seconds";
  interface Common {
    readonly apiServer: { readonly extraArgs: readonly { readonly name: string; readonly value: string }[] };
  }

  it("does not change a configuration from this version", () => {
    const [, configuration] = parseAllDocuments(
      renderInitConfiguration(VERSION, placement(1), token, new Timeouts(3)),
    );
    expect(migratedConfiguration(String(configuration), VERSION, new Timeouts(3))).to.equal(undefined);
  });

  it("adds missing API server arguments, and keeps an administrator's values", () => {
    const own = { name: toleration, value: "7" };
    const before = yamlDocuments({ clusterName: "old", apiServer: { extraArgs: [own], certSANs: ["a"] } });
    const after = parse(migratedConfiguration(before, VERSION, Timeouts.DEFAULT) ?? "") as Common;
    expect(after).to.deep.equal({
      clusterName: "old",
      apiServer: {
        extraArgs: [
          own,
          { name: "default-not-ready-toleration-seconds", value: "20" },
          { name: "feature-gates", value: "MutatingAdmissionPolicy=true" },
          { name: "runtime-config", value: "admissionregistration.k8s.io/v1beta1=true" },
        ],
        certSANs: ["a"],
      },
    });
  });
});

describe("the cluster-wide configuration", () => {
  it("contains no per-node cgroup settings", () => {
    const documents = parseAllDocuments(renderInitConfiguration(VERSION, placement(1), token)).map(
      (document) => document.toJS() as { readonly kind: string },
    );
    const kubelet = documents.find(({ kind }) => kind === "KubeletConfiguration");
    expect(kubelet).to.include({ cgroupDriver: "systemd" });
    expect(kubelet).to.not.have.property("failCgroupV1");
  });

  it("scales kubeadm's timeouts, etcd's election timeout and the controllers' leases", () => {
    const text = renderInitConfiguration(VERSION, placement(1), token, new Timeouts(6));
    for (const part of [
      "controlPlaneComponentHealthCheck: 12m0s",
      "discovery: 3m0s",
      ...["9000", "1m24s", "2m0s"].map((value) => `value: ${value}`),
    ])
      expect(text.replaceAll('"', "")).to.include(part);
  });

  it("slows etcd's progress reports and stops object counts on slow nodes only", () => {
    const argument = (scale: number, name: string) =>
      new RegExp(`name: ${name}\\s+value: "?(\\w+)`).exec(
        renderInitConfiguration(VERSION, placement(1), token, new Timeouts(scale)),
      )?.[1];
    const of = (name: string) => [1, 3, 10, 100].map((scale) => argument(scale, name));
    expect(of("watch-progress-notify-interval")).to.deep.equal([undefined, "15s", "50s", "2m0s"]);
    expect(of("etcd-count-metric-poll-period")).to.deep.equal([undefined, undefined, "0", "0"]);
  });

  it("scales the kubelet's housekeeping interval", () => {
    expect(renderInitConfiguration(VERSION, placement(1), token)).to.not.include("housekeeping");
    const join = renderJoinConfiguration(
      placement(4),
      token,
      "/run/discovery.conf",
      undefined,
      new Timeouts(6),
    );
    expect(join).to.include("- name: housekeeping-interval\n      value: 1m0s\n");
  });
  it("never trades etcd's durability for speed", () => {
    expect(renderInitConfiguration(VERSION, placement(1), token)).to.not.include("fsync");
  });

  it("does not forward external names if there is no upstream name server", () => {
    expect(JSON.stringify(renderClusterDns(plan, []))).to.not.include("forward");
  });
});

describe("the balancer", () => {
  it("scales its timeouts and check intervals", () => {
    const text = renderBalancer(placement(2, [1]), new Timeouts(10));
    expect(text).to.include("timeout connect 10000ms");
    expect(text).to.include("timeout check 30000ms");
    expect(text).to.include("inter 10000ms fastinter 5000ms downinter 5000ms");
    expect(renderBalancerScript(new Timeouts(10))).to.include("POLL_MS = 2500\n");
  });

  it("marks one of several servers down within three seconds, however it fails", () => {
    // Worst case: the server fails just after a successful check, and the next two (fall 2) both time out while connecting.
    const { every, again, late } = CHECKS_MS.several;
    expect(every + every + again + every).to.be.lessThan(3000);
    expect(every + late, "a server that hangs after the handshake").to.be.lessThan(3000);
    const text = renderBalancer(placement(1, [1, 2, 3]));
    expect(text.match(new RegExp(`inter ${every}ms fastinter ${again}ms .* fall 2 `, "g"))).to.have.length(3);
  });

  it("listens on the port that the chart configures for the operators' pods", () => {
    const deployment = "../../../infra/charts/cluster-os/templates/deployment.yaml";
    const chart = readFileSync(join(import.meta.dirname, deployment), "utf8");
    expect(/name: KUBERNETES_SERVICE_PORT\s+value: "([0-9]+)"/.exec(chart)?.[1]).to.equal(
      String(BALANCER_PORT),
    );
  });

  it("does not depend on the order of its servers", async () => {
    await fc.assert(
      fc.property(fc.shuffledSubarray([1, 2, 3, 4, 5], { minLength: 5 }), (order) => {
        expect(renderBalancer(placement(1, order))).to.equal(renderBalancer(placement(1, [1, 2, 3, 4, 5])));
      }),
    );
  });
});

describe("/etc/hosts", () => {
  const cases: readonly { readonly name: string; readonly before: string; readonly after: string }[] = [
    {
      name: "gets the API name",
      before: "127.0.0.1 localhost\n",
      after: "127.0.0.1 localhost\n127.0.0.1 kubernetes.cluster-os.internal\n",
    },
    {
      name: "keeps an existing entry in place",
      before: "127.0.0.1 kubernetes.cluster-os.internal\n10.86.0.1 slurmctl",
      after: "127.0.0.1 kubernetes.cluster-os.internal\n10.86.0.1 slurmctl",
    },
    { name: "is created if it is missing", before: "", after: "127.0.0.1 kubernetes.cluster-os.internal\n" },
    {
      name: "drops an outdated entry, and no other line",
      before:
        "10.0.0.9 kubernetes.cluster-os.internal old\n# 10.0.0.9 kubernetes.cluster-os.internal\n\n::1 localhost",
      after:
        "# 10.0.0.9 kubernetes.cluster-os.internal\n\n::1 localhost\n127.0.0.1 kubernetes.cluster-os.internal\n",
    },
  ];
  for (const { name, before, after } of cases) it(name, () => expect(withApiName(before)).to.equal(after));

  it("does not change a second time", async () => {
    await fc.assert(
      fc.property(fc.string({ unit: fc.constantFrom("a", ".", " ", "\n", "#", "\t", "1") }), (text) => {
        const once = withApiName(text);
        expect(withApiName(once)).to.equal(once);
      }),
    );
  });
});

describe("addresses and keys", () => {
  it("finds the tenth address of the service network", () => {
    expect(dnsAddress(plan)).to.equal("10.87.0.10");
    expect(dnsAddress({ ...plan, services: "192.168.255.248/12" })).to.equal("192.169.0.2");
  });

  it("reads back the key that encrypts Secrets", () => {
    expect(readSecretsKey(renderSecretsEncryption(serverCredentials.secretsKey))).to.equal(
      serverCredentials.secretsKey,
    );
    expect(() => readSecretsKey("kind: Other\n")).to.throw();
  });

  it("writes a discovery file that kubeadm accepts without a context", () => {
    const { clusters } = parse(renderDiscoveryKubeconfig(CA_CERTIFICATE)) as { clusters: { name: string }[] };
    expect(clusters.map(({ name }) => name)).to.deep.equal([""]);
  });
});

describe("memory requests of static pods", () => {
  const patch = (requestsMemory: boolean) =>
    renderPatches(placement(2), realHostFacts, Timeouts.DEFAULT, requestsMemory)[API_SERVER_PATCH];
  const fixed = JSON.stringify({ systemReserved: { memory: "6144Mi" } });
  const automatic = JSON.stringify({
    systemReserved: { memory: "3136Mi" },
    kubeReserved: { memory: "1472Mi" },
  });

  it("are set on a new node, and stay", () => {
    expect(shouldRequestMemory(undefined, undefined)).to.equal(true);
    expect(shouldRequestMemory(patch(true), fixed)).to.equal(true);
  });

  it("are set on an upgraded node only with the automatic split", () => {
    expect(shouldRequestMemory(patch(false), undefined)).to.equal(false);
    expect(shouldRequestMemory(patch(false), fixed)).to.equal(false);
    expect(shouldRequestMemory(patch(false), automatic)).to.equal(true);
  });
});
