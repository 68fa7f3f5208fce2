import { POLICIES_ENFORCED_CONDITION } from "@cluster-os/api";
import { expect } from "chai";
import { LaptopKubectl } from "../../support/laptop-kubectl.ts";
import { eventually } from "../../support/scenario.ts";
import { uniqueName } from "../../support/users.ts";
import { PROBE_IMAGE, type KubernetesCluster } from "./cluster.ts";

export const WAIT = "--timeout=240s";

const SERVER = {
  name: "probe",
  image: PROBE_IMAGE,
  args: ["serve"],
  resources: { requests: { memory: "1Mi" } },
};

export const ADMIT_ONE_LABEL = {
  apiVersion: "networking.k8s.io/v1",
  kind: "NetworkPolicy",
  metadata: { name: "access" },
  spec: {
    podSelector: { matchLabels: { app: "guarded" } },
    ingress: [{ from: [{ podSelector: { matchLabels: { access: "true" } } }] }],
  },
};

/** A workload whose pods serve HTTP requests on port 8080. */
export function workload(kind: string, name: string, container: object = {}, spec: object = {}): object {
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { containers: [{ ...SERVER, ...container }] } };
  return {
    apiVersion: "apps/v1",
    kind,
    metadata: { name },
    spec: { selector: { matchLabels: labels }, template, ...spec },
  };
}

/** An administrator on the laptop, in a namespace that exists for the tests of one part. */
export class TestNamespace {
  readonly name = uniqueName("tutorial");
  readonly #cluster: KubernetesCluster;
  #client: LaptopKubectl | undefined;

  /** Adds its hooks to the current suite. */
  constructor(cluster: KubernetesCluster) {
    this.#cluster = cluster;
    before("an administrator has a namespace", async () => {
      this.#client = await LaptopKubectl.forNewUser(cluster.lab, { admin: true });
      await this.run("create", "namespace", this.name);
      await this.run("config", "set-context", "--current", `--namespace=${this.name}`);
      await this.run("wait", "--for=create", "serviceaccount/default", WAIT);
    });
    after("the namespace is deleted", () => this.#client?.remove(this.name));
  }

  get client(): LaptopKubectl {
    return this.#client ?? expect.fail("no kubeconfig was issued");
  }

  run(...args: readonly string[]): Promise<string> {
    return this.client.run(args);
  }

  read(object: string, path: string, ...more: readonly string[]): Promise<string> {
    return this.run("get", object, `-o=jsonpath={${path}}`, ...more);
  }

  async patch(object: string, spec: object): Promise<void> {
    await this.run("patch", object, "--type=merge", `--patch=${JSON.stringify({ spec })}`);
  }

  async rollout(object: string): Promise<void> {
    await this.run("rollout", "status", object, WAIT);
  }

  /** Applies an object, and returns kubectl's warnings. */
  async warningsOf(object: object): Promise<string> {
    const { exitCode, stderr } = await this.client.exec(["apply", "-f-"], { input: JSON.stringify(object) });
    expect(exitCode, stderr).to.equal(0);
    return stderr.match(/^Warning: .*/gm)?.join("\n") ?? "";
  }

  async untilEnforcementIs(status: "True" | "False"): Promise<void> {
    const condition = `--for=condition=${POLICIES_ENFORCED_CONDITION}=${status}`;
    await this.run("wait", "clusterconfiguration/cluster", condition, WAIT);
  }

  /** Creates a LoadBalancer Service for the pods of the workload `web`. */
  async expose(name: string, port: number, protocol = "TCP"): Promise<void> {
    await this.client.apply({
      apiVersion: "v1",
      kind: "Service",
      metadata: { name },
      spec: { type: "LoadBalancer", selector: { app: "web" }, ports: [{ port, protocol, targetPort: 8080 }] },
    });
  }

  /** Waits until the Service has exactly these addresses, and each responds to the laptop. */
  async respondsOn(service: string, port: number, expected: readonly string[]): Promise<void> {
    await eventually(`${service} responds on ${expected.join(", ")}`, async () => {
      const addresses = await this.read(`service/${service}`, ".status.loadBalancer.ingress[*].ip");
      expect(addresses.split(" ")).to.have.members(expected);
      for (const address of expected) {
        const curl = ["curl", "-sS", "-m3", `http://${address}:${port}/`];
        expect(await this.#cluster.lab.laptop().run(curl), address).to.contain(" answers ");
      }
    });
  }

  /** Starts a pod on the node with this index. Returns the address and port of its server. */
  async startPod(name: string, node: 0 | 1 | 2, labels: object = {}): Promise<string> {
    await this.client.apply({
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name, labels },
      spec: { nodeName: this.#cluster.three()[node].name, containers: [SERVER] },
    });
    await this.run("wait", `pod/${name}`, "--for=condition=Ready", WAIT);
    return `${await this.read(`pod/${name}`, ".status.podIP")}:8080`;
  }

  reaches(pod: string, target: string, response = "answers"): Promise<void> {
    return eventually(`${pod} reaches ${target}`, async () =>
      expect(await this.#request(pod, target)).to.contain(response),
    );
  }

  isBlocked(pod: string, target: string): Promise<void> {
    return eventually(`${pod} cannot reach ${target}`, async () =>
      expect(await this.#request(pod, target)).to.match(/^Get .*(connection refused|deadline exceeded)/m),
    );
  }

  async #request(pod: string, target: string): Promise<string> {
    const get = ["exec", pod, "--", "/probe", "get", `http://${target}/`];
    const { stdout, stderr } = await this.client.exec(get);
    return stdout + stderr;
  }
}
