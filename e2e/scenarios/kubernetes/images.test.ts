import { randomBytes } from "node:crypto";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { IMAGE_STAGING_DIRECTORY } from "@cluster-os/api";
import { dockerFiles, ociFiles, tarOf, testImage } from "@cluster-os/tools/image-archive";
import { expect } from "chai";
import { clusterOs, create, kubectl, must, patch } from "../../support/cluster-os.ts";
import type { LabNode } from "../../support/machines.ts";
import { PLAIN_REGISTRY, PROXY_URL, RouterRegistry, TLS_REGISTRY } from "../../support/registry.ts";
import { endLab, eventually, MINUTE_MS } from "../../support/scenario.ts";
import { StorageCluster } from "../storage/cluster.ts";

const RUN = randomBytes(4).toString("hex");
const NAME = `images-test:${RUN}`;
const PROBE = "registry.local/cluster-os/probe:1";
const HOSTS = "/etc/containerd/certs.d";

describe("images from elsewhere", function () {
  this.timeout(5 * MINUTE_MS);
  const cluster = new StorageCluster();
  let directory: string;
  let probe: Buffer;
  let pods = 0;

  /** No node has its layer yet. */
  const imageWith = (message: string) => testImage({ probe, message, run: RUN });
  const configure = (spec: object) => patch("clusterconfiguration", "cluster", { spec });
  const onAll = (...argv: readonly string[]) =>
    Promise.all(cluster.machines.map((machine) => machine.run(argv)));
  const untilOnAll = (what: string, script: string) =>
    eventually(what, () => onAll("sh", "-c", script), 2 * MINUTE_MS);
  const references = () => onAll("ctr", "--namespace=k8s.io", "images", "list", `name~="${NAME}"`);
  const statusOf = (pod: string) =>
    kubectl("get", "pod", pod, "--output=jsonpath={.status.containerStatuses[0].state}");

  async function save(archive: Buffer): Promise<string> {
    const file = join(directory, "image archive");
    await writeFile(file, archive);
    return file;
  }
  async function startPod(container: object, node: LabNode = cluster.three()[1]): Promise<string> {
    const name = `images-${RUN}-${++pods}`;
    await create({
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name, labels: { test: "images" } },
      spec: { nodeName: node.name, restartPolicy: "Never", containers: [{ name: "main", ...container }] },
    });
    return name;
  }
  function untilState(pod: string, text: string): Promise<void> {
    return eventually(
      `${pod}: ${text}`,
      async () => {
        const state = await statusOf(pod);
        expect(state, state).to.contain(text);
      },
      2 * MINUTE_MS,
    );
  }
  async function messageIn(image: string, node?: LabNode): Promise<string> {
    const pod = await startPod({ image, command: ["/probe", "read", "/message"] }, node);
    await untilState(pod, "Completed");
    return (await kubectl("logs", pod)).trim();
  }

  before(async function () {
    this.timeout(20 * MINUTE_MS);
    directory = await mkdtemp(join(tmpdir(), "images-"));
    await cluster.boot();
    await cluster.becomeHealthy();
    const { machine } = cluster.three()[0];
    const path = await machine.run([
      "find",
      "/var/lib/containerd",
      "-type",
      "f",
      "-name",
      "probe",
      "-print",
      "-quit",
    ]);
    await machine.run(["cp", path.trim(), "/root/probe"]);
    probe = await readFile(await machine.path("/root/probe"));
    await machine.run(["rm", "/root/probe"]);
  });
  afterEach(() => kubectl("delete", "pods", "--selector=test=images", "--wait=false"));
  after(async () => {
    await rm(directory, { recursive: true });
    await clusterOs(["image", "remove", NAME]);
  });
  after(endLab);

  it("imports an archive on all nodes, pins it, replaces it and removes it", async () => {
    const first = gzipSync(await tarOf(dockerFiles(await imageWith("first"), NAME)));
    const count = cluster.nodes.length;
    expect(await must(["image", "import", await save(first)])).to.contain(`${count}/${count}`);
    for (const message of await Promise.all(cluster.nodes.map((node) => messageIn(NAME, node))))
      expect(message).to.equal("first");
    for (const listed of await references()) expect(listed).to.contain("io.cri-containerd.pinned=pinned");

    await must([
      "image",
      "import",
      await save(await tarOf(ociFiles(await imageWith("second")))),
      "--name",
      NAME,
    ]);
    expect(await messageIn(NAME)).to.equal("second");

    await must(["image", "remove", NAME]);
    await eventually("no node has the image", async () =>
      expect((await references()).join()).not.to.contain(NAME),
    );
  });

  it("refuses a damaged archive and changes nothing", async () => {
    const state = async () => [
      await must(["image", "list"]),
      await references(),
      await onAll("sh", "-c", `ls ${IMAGE_STAGING_DIRECTORY} || true`),
    ];
    const before = await state();
    const whole = await tarOf(dockerFiles(await imageWith("damaged"), NAME));
    const middle = whole.length / 2;
    for (const archive of [
      whole.subarray(0, middle),
      Buffer.from(whole).fill("damage", middle, middle + 6),
    ]) {
      const { exitCode, stderr } = await clusterOs(["image", "import", await save(archive)]);
      expect(stderr).to.match(/damaged.*nothing was changed/);
      expect(exitCode).to.equal(1);
    }
    expect(await state()).to.deep.equal(before);
  });

  it("refuses malformed mirrors, CAs and proxies", async () => {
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

  it("runs containerd with CDI", async () => {
    for (const settings of await onAll(
      "containerd",
      "--config=/var/lib/cluster-os/kubernetes/containerd.toml",
      "config",
      "dump",
    ))
      expect(settings).to.contain("enable_cdi = true");
  });

  describe("from a registry on the router (disruptive)", () => {
    const registry = new RouterRegistry();
    const hasProxy = 'grep -qz "^HTTPS_PROXY=" /proc/$(systemctl show -P MainPID containerd)/environ';
    const isApplied = "cmp /var/lib/cluster-os/images/proxy.env /var/lib/cluster-os/images/proxy.applied";

    async function publish(name: string): Promise<string> {
      await registry.push(name, RUN, await imageWith(name));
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

    it("pulls through the first mirror that works", async () => {
      // The first one's CA is not trusted.
      const urls = [`https://${TLS_REGISTRY}`, `http://${PLAIN_REGISTRY}`];
      await configure({ registries: { mirrors: [{ registry: "images.example.test", urls }] } });
      await untilOnAll("the mirror is set", `test -e ${HOSTS}/images.example.test/hosts.toml`);
      expect(await messageIn(`images.example.test/${await publish("mirrored")}`)).to.equal("mirrored");
    });

    it("trusts a private CA only once it is set", async () => {
      const image = `${TLS_REGISTRY}/${await publish("private")}`;
      await untilState(await startPod({ image }), "unknown authority");
      await configure({ registries: { certificateAuthorities: [await registry.authority()] } });
      await untilOnAll("the CA is set", `test -e ${HOSTS}/_default/hosts.toml`);
      expect(await messageIn(image)).to.equal("private");
    });

    it("pulls through the proxy, and pods survive the change", async () => {
      const pod = await startPod({ image: PROBE, args: ["sleep"] });
      await untilState(pod, "running");
      const running = await statusOf(pod);
      await configure({
        proxy: { url: PROXY_URL },
        registries: { certificateAuthorities: [await registry.authority()] },
      });
      await untilOnAll("containerd has the proxy", `${hasProxy} && ${isApplied}`);
      expect(await messageIn(`${TLS_REGISTRY}/${await publish("proxied")}`)).to.equal("proxied");
      expect(await registry.proxyLog()).to.contain(`CONNECT ${TLS_REGISTRY}`);
      expect(await statusOf(pod)).to.equal(running);
    });
  });

  describe("while a node is off (disruptive)", () => {
    after(() => cluster.becomeHealthy());

    it("gives the node the image when it returns", async () => {
      const late = cluster.three()[2];
      const file = await save(await tarOf(ociFiles(await imageWith("late"), NAME)));
      await late.machine.kill();
      try {
        await eventually("the API answers", () => kubectl("get", "nodes", "--request-timeout=5s"));
        expect(await must(["image", "import", file])).to.match(
          new RegExp(`${late.name} lacks .* it is down`),
        );
      } finally {
        await late.machine.start();
      }
      await eventually(
        "all nodes have the image",
        async () => {
          for (const listed of await references()) expect(listed).to.contain("pinned");
        },
        3 * MINUTE_MS,
      );
      expect(await messageIn(NAME, late)).to.equal("late");
    });
  });
});
