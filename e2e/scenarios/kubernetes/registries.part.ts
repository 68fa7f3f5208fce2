/** Pulls from a registry on the lab's router. A change of the proxy restarts containerd and the kubelets. */
import { expect } from "chai";
import { patch } from "../../support/cluster-os.ts";
import { PLAIN_REGISTRY, PROXY_URL, RouterRegistry, TLS_REGISTRY } from "../../support/registry.ts";
import { eventually } from "../../support/scenario.ts";
import { PROBE_IMAGE, type KubernetesCluster } from "./cluster.ts";
import { RUN, TestImages } from "./test-images.ts";

const HOSTS = "/etc/containerd/certs.d";

export function registries(cluster: KubernetesCluster): void {
  const images = new TestImages(cluster);
  const configure = (spec: object) => patch("clusterconfiguration", "cluster", { spec });
  const untilOnAll = (what: string, script: string) =>
    eventually(what, () => cluster.onAll("sh", "-c", script));
  const registry = new RouterRegistry();
  const hasProxy = 'grep -qz "^HTTPS_PROXY=" /proc/$(systemctl show -P MainPID containerd)/environ';
  const isApplied = "cmp /var/lib/cluster-os/images/proxy.env /var/lib/cluster-os/images/proxy.applied";

  async function publish(name: string): Promise<string> {
    await registry.push(name, RUN, await images.with(name));
    return `${name}:${RUN}`;
  }

  before(async () => registry.start(await cluster.lab.router().networkNamespace()));
  afterEach(async () => {
    await configure({ registries: null, proxy: null });
    await untilOnAll(
      "the settings are gone",
      `! ls ${HOSTS}/*/hosts.toml && ! ${hasProxy} && test ! -s /var/lib/cluster-os/images/proxy.applied`,
    );
  });
  after(() => registry.stop());

  it("rejects malformed mirrors, CAs and proxies", async () => {
    for (const [spec, message] of [
      [{ proxy: { url: "proxy.example.test:3128" } }, "http or https URL"],
      [{ registries: { mirrors: [{ registry: "https://example.test", urls: [PROXY_URL] }] } }, "a host"],
      [
        { registries: { mirrors: [{ registry: "example.test", urls: ["http://example.test:99999"] }] } },
        "http or https URL",
      ],
      [{ registries: { certificateAuthorities: ["ca.crt"] } }, "PEM"],
    ] as const)
      expect(await configure(spec).then(() => "accepted", String)).to.contain(message);
  });

  it("pulls through the first mirror that works", async () => {
    // The first one's CA is not trusted.
    const urls = [`https://${TLS_REGISTRY}`, `http://${PLAIN_REGISTRY}`];
    await configure({ registries: { mirrors: [{ registry: "images.example.test", urls }] } });
    await untilOnAll("the mirror is set", `test -e ${HOSTS}/images.example.test/hosts.toml`);
    expect(await images.messageIn(`images.example.test/${await publish("mirrored")}`)).to.equal("mirrored");
  });

  it("trusts a private CA only once it is set", async () => {
    const image = `${TLS_REGISTRY}/${await publish("private")}`;
    await images.untilState(await images.startPod({ image }), "unknown authority");
    await configure({ registries: { certificateAuthorities: [await registry.caCertificate()] } });
    await untilOnAll("the CA is set", `test -e ${HOSTS}/_default/hosts.toml`);
    expect(await images.messageIn(image)).to.equal("private");
  });

  it("pulls through the proxy, and pods survive the change", async () => {
    const pod = await images.startPod({ image: PROBE_IMAGE, args: ["sleep"] });
    await images.untilState(pod, "running");
    const running = await images.stateOf(pod);
    await configure({
      proxy: { url: PROXY_URL },
      registries: { certificateAuthorities: [await registry.caCertificate()] },
    });
    await untilOnAll("containerd has the proxy", `${hasProxy} && ${isApplied}`);
    expect(await images.messageIn(`${TLS_REGISTRY}/${await publish("proxied")}`)).to.equal("proxied");
    expect(await registry.proxyLog()).to.contain(`CONNECT ${TLS_REGISTRY}`);
    expect(await images.stateOf(pod)).to.equal(running);
  });
}
