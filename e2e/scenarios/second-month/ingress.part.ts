import { FRONT_DOOR_HOST, INGRESS_LABEL, userNamespace } from "@cluster-os/api";
import type { LabNode } from "@cluster-os/lab-cluster";
import { expect } from "chai";
import { lanAddressOf } from "../../support/jupyter.ts";
import { LaptopKubectl } from "../../support/laptop-kubectl.ts";
import { MINUTE_MS } from "../../support/scenario.ts";
import type { SecondMonth } from "./cluster.ts";
import { WEB_SERVER, WEBSOCKET_CLIENT } from "./ingress-web.ts";

const HOST = "wiki.lab.example";
const TRAEFIK_PODS = [
  "get",
  "pods",
  "-n=kube-system",
  "-l=app.kubernetes.io/name=cluster-os-traefik",
  "-o=name",
];

async function curl(
  cluster: SecondMonth,
  node: LabNode,
  url: string,
  ...options: readonly string[]
): Promise<string> {
  const target = `--connect-to ::${await lanAddressOf(node.machine)}:`.split(" ");
  return cluster.lab
    .laptop()
    .run(["curl", "--silent", "--show-error", "--max-time", "20", ...target, ...options, url]);
}

/** Waits until the laptop gets the application through this node, and the Ingress lists the node. Run {@link ingress} first. */
export async function expectIngressThrough(cluster: SecondMonth, node: LabNode): Promise<void> {
  const address = await lanAddressOf(node.machine);
  const route = await cluster.lab.laptop().run(["ip", "route", "get", address]);
  const page = `wiki for ${/ src (\S+)/.exec(route)?.[1]}`;
  const addresses = ["get", "ingress/wiki", `-n=${userNamespace(cluster.user)}`, "-o=jsonpath={.status..ip}"];
  const check = async (): Promise<void> => {
    expect(await curl(cluster, node, `http://${HOST}/`, "--header", "X-Forwarded-For: 192.0.2.1")).to.equal(
      page,
    );
    expect(await curl(cluster, node, `https://${HOST}/`, "--cacert", "wiki.crt")).to.equal(page);
    expect((await cluster.kubectl(...addresses)).trim().split(" ")).to.include(address);
  };
  await cluster.eventually(`the Ingress through ${node.name}`, check, 4 * MINUTE_MS);
}

/** Leaves the Ingress `wiki` running, with a pod on each of the first two nodes. */
export function ingress(cluster: SecondMonth): void {
  const namespace = userNamespace(cluster.user);
  let user: LaptopKubectl;
  const run = (command: string): Promise<string> => user.run(command.split(" "));
  const prints = (what: string, command: () => Promise<string>, pattern: RegExp): Promise<void> =>
    cluster.eventually(what, async () => expect((await command()).trim()).to.match(pattern), 2 * MINUTE_MS);
  const hasEvent = (name: string, pattern: RegExp): Promise<void> =>
    prints(`an event of ${name}`, () => run(`events --for=ingress/${name}`), pattern);

  before("a user deploys a web application", async () => {
    user = await LaptopKubectl.forUser(cluster.lab, cluster.user);
    const image = await cluster.kubectl(
      "get",
      "deployment/clusternode-operator",
      "-n=cluster-os",
      "-o=jsonpath={..containers[0].image}",
    );
    const labels = { app: "web" };
    const resources = { requests: { cpu: "10m", memory: "32Mi" }, limits: { memory: "128Mi" } };
    const spec = {
      containers: [{ name: "web", image: image.trim(), args: ["--eval", WEB_SERVER], resources }],
      affinity: {
        podAntiAffinity: {
          requiredDuringSchedulingIgnoredDuringExecution: [
            { topologyKey: "kubernetes.io/hostname", labelSelector: { matchLabels: labels } },
          ],
        },
      },
    };
    await user.apply({
      apiVersion: "apps/v1",
      kind: "Deployment",
      metadata: { name: "web" },
      spec: { replicas: 2, selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
    });
    await run("expose deployment web --port=80 --target-port=8080");
    const request = `req -x509 -nodes -newkey rsa:2048 -subj /CN=${HOST} -addext subjectAltName=DNS:${HOST}`;
    await cluster.lab.laptop().run(`openssl ${request} -out wiki.crt -keyout wiki.key`.split(" "));
    await run("create secret tls wiki --cert=wiki.crt --key=wiki.key");
  });

  it("a user's Ingress waits for permission, and costs nothing until then", async () => {
    await run(`create ingress wiki --rule=${HOST}/*=web:80`);
    await hasEvent("wiki", /NotAllowed .*kubectl label namespace/);
    await prints("a notice", () => cluster.must(["status"]), /wiki is not fully served/);
    expect(await cluster.kubectl(...TRAEFIK_PODS)).not.to.contain("pod/");
  });

  it("a tutorial's Ingress serves the laptop, and Traefik stops with it", async () => {
    await cluster.kubectl("label", "namespace", namespace, `${INGRESS_LABEL}=allowed`);
    await cluster.eventually(
      "the page",
      async () => expect(await curl(cluster, cluster.first, `http://${HOST}/`)).to.match(/^wiki for /),
      4 * MINUTE_MS,
    );
    await run("delete ingress wiki");
    await prints("Traefik has stopped", () => cluster.kubectl(...TRAEFIK_PODS), /^$/);
    await prints(
      "the hub's redirect",
      () => curl(cluster, cluster.first, `http://${HOST}/`, "--head"),
      /^HTTP\S+ 302/,
    );
  });

  it("every node serves HTTP, TLS with its certificate and WebSockets, and tells it the client's address", async () => {
    await run(`create ingress wiki --rule=${HOST}/*=web:80,tls=wiki`);
    await run("rollout status deployment/web --timeout=240s");
    for (const node of cluster.nodes) {
      await expectIngressThrough(cluster, node);
      const client = [process.execPath, "--eval", WEBSOCKET_CLIENT, await lanAddressOf(node.machine), HOST];
      expect(await cluster.lab.laptop().run(client)).to.equal("echo\n");
    }
  });

  it("the hub's name and bare addresses stay with the hub, and events say so", async () => {
    await run("create ingress hostless --rule=/*=web:80");
    await run(`create ingress hub --rule=${FRONT_DOOR_HOST}/*=web:80 --rule=*.local/*=web:80`);
    await hasEvent("hostless", /NoHost/);
    await hasEvent("hub", /HostReserved/);
    await prints("the wildcard", () => curl(cluster, cluster.first, "http://other.local/"), /^wiki for /);
    for (const host of [FRONT_DOOR_HOST, await lanAddressOf(cluster.first.machine)]) {
      const api = await curl(
        cluster,
        cluster.first,
        `https://${host}/hub/api/`,
        "--cacert",
        cluster.hub.caFile,
        "--location",
      );
      expect(api).to.contain('"version"');
      expect(await curl(cluster, cluster.first, `http://${host}/`, "--head")).to.match(/^HTTP\S+ 302/);
    }
    await run("delete ingress hostless hub");
    await cluster.kubectl(
      "wait",
      "clusterconfiguration/cluster",
      "--for=condition=IngressesServed",
      "--timeout=120s",
    );
  });
}
