import {
  CLUSTER_CONFIGURATION_DEFAULTS,
  clusterConfigurationObject,
  INGRESS_LABEL,
  MAX_INGRESS_HOSTS,
  NODE_LAN_ANNOTATION,
  OPERATOR_USER,
  USER_ACCESS_LABEL,
} from "@cluster-os/api";
import { KubeClient, type Node } from "@cluster-os/kube";
import { KubeMetrics } from "@cluster-os/kube/metrics";
import { seededRng, silentLogger, Timeouts } from "@cluster-os/std";
import { systemClock, waitFor } from "@cluster-os/std/drivers";
import type { ApiServer, KubectlOptions } from "@cluster-os/tools/api-server";
import { asAgent, connectAs, requireKubectlSuccess, startCluster } from "@cluster-os/tools/cluster";
import { expect } from "chai";
import { ingressLabels, planIngressNodes } from "../src/addons/plan-ingress-nodes.ts";
import { planIngresses, type Ingress, type IngressFacts } from "../src/addons/plan-ingresses.ts";
import type { Service } from "../src/addons/plan-load-balancers.ts";
import { createOperator } from "../src/operator.ts";

function node(number: number, labels: Readonly<Record<string, string>> = {}, status = "True"): Node {
  const lan = JSON.stringify({ addresses: [`192.0.2.${number}`], reservedPorts: {} });
  const metadata = { name: `n${number}`, labels, annotations: { [NODE_LAN_ANNOTATION]: lan } };
  return { apiVersion: "v1", kind: "Node", metadata, status: { conditions: [{ type: "Ready", status }] } };
}

describe("planning Ingresses", () => {
  const ingress = (hosts: readonly string[], more: Partial<Ingress> = {}): Ingress => ({
    apiVersion: "networking.k8s.io/v1",
    kind: "Ingress",
    metadata: { name: "web", namespace: "default" },
    ...more,
    spec: { rules: hosts.map((host) => (host ? { host } : {})), ...more.spec },
  });
  const verdict = (one: Ingress, facts: Partial<IngressFacts> = {}): string | undefined => {
    const empty = { classes: [], forbidden: new Set([]), services: new Set([]), hubTls: undefined };
    const found = planIngresses({ isEnabled: true, ingresses: [one], ...empty, ...facts }).verdicts.get(one);
    return found && [...found.hosts, found.fault?.reason].filter(Boolean).join(" ");
  };

  it("passes on neither addresses nor the hub's names, and keeps the other rules", () => {
    const hubTls = { secretName: "site", hostname: "hub.example", userDomains: true };
    expect(verdict(ingress([]))).to.equal("NoHost");
    for (const host of ["", "*.0.2.1"])
      expect(verdict(ingress(["a.example", host]))).to.equal("a.example NoHost");
    for (const host of ["cluster-os.local", "localhost", "hub.example", "ada.hub.example", "*.hub.example"])
      expect(verdict(ingress([host]), { hubTls })).to.equal("HostReserved");
    expect(verdict(ingress(["a.hub.example"]), { hubTls: { ...hubTls, userDomains: false } })).to.equal(
      "a.hub.example",
    );
    const many = Array.from({ length: MAX_INGRESS_HOSTS + 1 }, (_, index) => `h${index}.example`);
    expect(verdict(ingress(many))).to.equal("TooManyHosts");
  });

  it("leaves other controllers' Ingresses alone", () => {
    const classOf = (name: string) => ({
      apiVersion: "networking.k8s.io/v1",
      kind: "IngressClass",
      metadata: { name },
    });
    const named = (ingressClassName: string, more = {}) =>
      ingress(["a.example"], { spec: { ingressClassName }, ...more });
    expect(verdict(named("nginx"))).to.equal("UnknownClass");
    expect(
      verdict(named("nginx", { status: { loadBalancer: { ingress: [{ ip: "192.0.2.1" }] } } })),
    ).to.equal(undefined);
    for (const name of ["nginx", "traefik"])
      expect(verdict(named(name), { classes: [classOf(name)] })).to.equal(undefined);
  });

  it("uses the Ready nodes, and names what is in the way", () => {
    const [x86, arm] = [true, false].map((hasTraefik) => ingressLabels({ state: "Serving", hasTraefik }));
    const busy = ingressLabels({ state: "PortInUse", hasTraefik: true });
    const nodes = [node(1, x86), node(2, arm), node(3, x86, "Unknown"), node(4), node(5, busy)];
    expect(planIngressNodes(nodes, [], 1)).to.deep.equal({
      replicas: 2,
      addresses: ["192.0.2.1", "192.0.2.2"],
      obstacle: undefined,
    });
    const status = {
      conditions: [{ type: "LanPortsAssigned", status: "True" }],
      loadBalancer: { ingress: [{ ports: [{ port: 80, protocol: "TCP" }] }] },
    };
    const rival = { metadata: { name: "web" }, status } as unknown as Service;
    const plans = [
      planIngressNodes([node(2, arm)], [], 0),
      planIngressNodes(nodes, [rival], 1),
      planIngressNodes(nodes, [], 0),
      planIngressNodes([node(5, busy)], [], 1),
    ];
    expect(plans.map(({ obstacle }) => obstacle?.reason)).to.deep.equal([
      "NoTraefikNode",
      "PortInUse",
      "TraefikNotReady",
      "NoAddress",
    ]);
    expect(plans.flatMap(({ addresses }) => addresses)).to.deep.equal([]);
  });
});

describe("the Ingress controller on a real API server", function () {
  this.timeout(300_000);
  const stopping = new AbortController();
  const TRAEFIK = "deployment/cluster-os-traefik -n=kube-system";
  const ROUTES = "get configmap/ingress-routes -n=cluster-os -o=jsonpath={.data.routes\\.json}";
  const CONDITION =
    'get clusterconfiguration/cluster -o=jsonpath={.status.conditions[?(@.type=="IngressesServed")]}';
  let api: ApiServer;
  let client: KubeClient;
  let running: Promise<void> | undefined;

  const run = async (command: string, options?: KubectlOptions) =>
    requireKubectlSuccess(await api.kubectl(command.split(" "), options));
  const patch = (object: string, body: object) =>
    run(`patch ${object} --type=merge --patch=${JSON.stringify(body)}`);
  const prints = (command: string, pattern: RegExp, options?: KubectlOptions) =>
    waitFor(
      async () => {
        const { stdout, stderr } = await api.kubectl(command.split(" "), options);
        return pattern.test(stderr + stdout);
      },
      { what: `${pattern.source} from kubectl ${command}`, timeoutMs: 60_000, everyMs: 300 },
    );

  before(async function () {
    const started = await startCluster(["n1"]);
    if ("missing" in started) {
      console.log(`      skipped: ${started.missing}`);
      return this.skip();
    }
    api = started;
    await run("create -f-", { input: [node(1), clusterConfigurationObject(CLUSTER_CONFIGURATION_DEFAULTS)] });
    await run("create service clusterip web --tcp=80");
    client = new KubeClient(await connectAs(api, OPERATOR_USER), { timeouts: new Timeouts(4) });
    running = createOperator({
      client,
      metrics: new KubeMetrics(),
      identity: "test-1",
      listen: { port: 0, host: "127.0.0.1" },
      onLost: (error) => expect.fail(error.message),
      clock: systemClock,
      rng: seededRng(1),
      logger: silentLogger,
    }).run(stopping.signal);
  });

  after(async () => {
    stopping.abort();
    await running;
    client?.[Symbol.dispose]();
    await api?.[Symbol.asyncDispose]();
  });

  it("serves nothing in an upgraded cluster, and says how to opt in", async () => {
    await run("create ingress wiki --rule=wiki.lab.example/*=web:80");
    await prints("events --for=ingress/wiki", /Warning +Disabled .*"ingress":"Enabled"/);
    await prints(`get ${TRAEFIK} -o=jsonpath={.spec.replicas}{.spec.paused}`, /^0$/);
    await prints("get ingressclass/traefik", /NotFound/);
    await prints(ROUTES, /NotFound/);
  });

  it("starts Traefik, tells the nodes, and publishes their addresses once it works", async () => {
    await patch("clusterconfiguration/cluster", { spec: { ingress: "Enabled" } });
    await prints(CONDITION, /needs x86-64.*"Unavailable"/);
    await patch("clusternode/n1 --subresource=status", {
      status: { ingress: { state: "Serving", hasTraefik: true } },
    });
    await prints(`get ${TRAEFIK} -o=jsonpath={.spec.replicas}`, /^1$/);
    await prints(ROUTES, /"address":"[\d.]+","hosts":\["wiki.lab.example"\]/, asAgent("n1"));
    await prints("events --for=ingress/wiki", /TraefikNotReady/);
    await patch(`${TRAEFIK} --subresource=status`, { status: { replicas: 1, readyReplicas: 1 } });
    await prints(`get ingress -l=${INGRESS_LABEL}=accepted`, /wiki .*192\.0\.2\.1 /);
    await prints(CONDITION, /"status":"True"/);
  });

  it("is the default class unless the cluster has one", async () => {
    await run("create ingress second --rule=second.lab.example/*=missing:80");
    await prints("get ingress/second", /second +traefik /);
    await prints("events --for=ingress/second", /NoService .*default\/missing/);
    await prints(ROUTES, /"second.lab.example","wiki/);
    const metadata = {
      name: "nginx",
      annotations: { "ingressclass.kubernetes.io/is-default-class": "true" },
    };
    await run("create -f-", {
      input: {
        apiVersion: "networking.k8s.io/v1",
        kind: "IngressClass",
        metadata,
        spec: { controller: "example.com/nginx" },
      },
    });
    await prints("get ingressclass/traefik -o=jsonpath={.metadata.annotations}", /"false"/);
    await prints("get ingress/wiki -o=jsonpath={.metadata.labels}{.status}", /^{"loadBalancer":{}}$/);
    await run("delete ingressclass/nginx ingress/second");
  });

  it("needs an administrator's permission in a user's namespace", async () => {
    const ada = { user: "ada" };
    await run("create namespace user-ada");
    await run(`label namespace user-ada ${USER_ACCESS_LABEL}=ada`);
    await run("create role own -n=user-ada --verb=* --resource=ingresses,namespaces");
    await run("create rolebinding own -n=user-ada --role=own --user=ada");
    await run("create ingress own -n=user-ada --rule=ada.lab.example/*=web:80", ada);
    await prints("events -n=user-ada", /NotAllowed .*kubectl label namespace user-ada/);
    await prints(CONDITION, /user-ada\/own is not fully served.*"Rejected"/);
    await prints(
      `label ingress/own -n=user-ada --dry-run=server ${INGRESS_LABEL}=accepted`,
      /administrator's permission/,
      ada,
    );
    await run(`label ingress/own -n=user-ada --dry-run=server ${INGRESS_LABEL}=accepted`);
    await run(`label namespace user-ada ${INGRESS_LABEL}=allowed`);
    await prints(ROUTES, /ada.lab.example/);
    await prints(`get ingress -n=user-ada -l=${INGRESS_LABEL}`, /own/);
    await run("annotate ingress/own -n=user-ada a=b", ada);
    await run(`label namespace user-ada ${INGRESS_LABEL}-`);
    await prints(`get ingress -n=user-ada -l=${INGRESS_LABEL}`, /No resources/);
    await prints(ROUTES, /"hosts":\["wiki.lab.example"\]/);
  });

  it("stops Traefik with the last Ingress, and removes the class when it is turned off", async () => {
    await run("delete ingress/wiki");
    await prints(`get ${TRAEFIK} -o=jsonpath={.spec.replicas}`, /^0$/);
    await prints(ROUTES, /NotFound/);
    await patch("clusterconfiguration/cluster", { spec: { ingress: "Disabled" } });
    await prints("get ingressclass/traefik", /NotFound/);
  });
});
