import { JupyterHubSpec } from "@cluster-os/api";
import { hubConfig, type HubConfig } from "@cluster-os/jupyter-hub-config";
import { Timeouts } from "@cluster-os/std";
import { helm } from "@cluster-os/tools/helm";
import type { V1ConfigMap, V1Deployment } from "@kubernetes/client-node";
import { expect } from "chai";
import { execa } from "execa";
import { parseAllDocuments } from "yaml";
import { asYaml } from "../src/release/helm.ts";
import { chartValues, type Values } from "../src/release/values.ts";
import { CHART, IMAGES } from "./support.ts";

async function render(values: Values) {
  const args = ["template", "jupyterhub", CHART, "--namespace=jupyterhub", "--values=-"];
  const { stdout } = await execa(await helm(), args, { input: asYaml(values) });
  const objects = parseAllDocuments(stdout).map((document) => document.toJS() as V1Deployment & V1ConfigMap);
  const find = (kind: string, name: string) =>
    objects.find((one) => one.kind === kind && one.metadata?.name === name);
  return {
    config: JSON.parse(find("ConfigMap", "hub")?.data?.["cluster-os.json"] ?? "") as HubConfig,
    pod: (name: string) => find("Deployment", name)?.spec?.template.spec,
  };
}

describe("the Helm chart jupyterhub", function () {
  this.timeout(120_000);
  const url = "https://id.example.org/x";
  const spec = JupyterHubSpec.parse({
    authenticator: {
      oidc: { clientId: "hub", clientSecretName: "oidc", authorizeUrl: url, tokenUrl: url, userInfoUrl: url },
    },
    tls: { secretName: "site", hostname: "hub.example.org", userDomains: true },
    profiles: [
      {
        name: "a",
        spawner: "slurm",
        memory: "2Ti",
        description: `"'\n---\n$(id) {{ .Values }} <no value> \u007f\u0085\u2028 ü 🙂`,
      },
    ],
    values: { hub: { extraEnv: { A: "b" }, resources: { limits: { memory: "2Gi" } } } },
  });
  let rendered: Awaited<ReturnType<typeof render>>;
  before(async () => {
    rendered = await render(chartValues(spec, IMAGES, new Timeouts(1.5)));
  });

  it("gives the hub its configuration unchanged, whatever text it holds", () => {
    const { accountsUrl, hubConnectUrl, slurmRestUrl } = rendered.config;
    const site = { notebookImage: IMAGES.notebookImage, accountsUrl, hubConnectUrl, slurmRestUrl };
    expect(rendered.config).to.deep.equal(hubConfig(spec, site));
  });

  it("merges extra values, and passes secrets by reference", () => {
    const container = rendered.pod("hub")?.containers[0];
    expect(container?.resources?.limits).to.deep.equal({ memory: "2Gi" });
    const plain = container?.env?.filter(({ value }) => value !== undefined).map(({ name }) => name);
    expect(plain).to.have.members(["HOME", "USER", "CLUSTER_OS_PATIENCE", "A"]);
    expect(container?.env).to.deep.include({
      name: "CLUSTER_OS_OIDC_CLIENT_SECRET",
      valueFrom: { secretKeyRef: { name: "oidc", key: "client-secret" } },
    });
  });

  it("routes by name with user domains", () => {
    expect(rendered.config.subdomainHost).to.equal("https://hub.example.org");
    expect(rendered.pod("proxy")?.containers[0]?.args).to.include("--host-routing");
  });

  it("gives the hub more time on slow nodes", () => {
    const container = rendered.pod("hub")?.containers[0];
    expect(container?.env).to.deep.include({ name: "CLUSTER_OS_PATIENCE", value: "1.5" });
    expect(container?.startupProbe).to.include({ periodSeconds: 2, timeoutSeconds: 15 });
    expect(container?.livenessProbe).to.include({ periodSeconds: 45, timeoutSeconds: 15 });
  });

  for (const name of ["hub", "proxy"]) {
    it(`runs the ${name} without root on a node with this build, and leaves a dead node soon`, () => {
      const pod = rendered.pod(name);
      expect(pod?.securityContext).to.include({ runAsNonRoot: true });
      expect(pod?.nodeSelector).to.include({ "cluster-os.dev/jupyter-build": "0123456789ab" });
      const toleration = pod?.tolerations?.find(({ key }) => key === "node.kubernetes.io/unreachable");
      expect(toleration?.tolerationSeconds).to.equal(15);
    });
  }

  it("protects the hub and the proxy from the OOM killer in the pool", async () => {
    const sharing = { isPooled: true, podsBorrow: true };
    const pooled = await render(chartValues(spec, IMAGES, Timeouts.DEFAULT, undefined, sharing));
    for (const name of ["hub", "proxy"]) {
      expect(pooled.pod(name)?.priorityClassName).to.equal("system-node-critical");
      expect(rendered.pod(name)?.priorityClassName).to.equal("system-cluster-critical");
    }
  });

  it("renders by hand with only the two tags", async () => {
    const { config } = await render({
      hub: { image: { tag: "a" } },
      proxy: { chp: { image: { tag: "b" } } },
    });
    expect(config).to.include({
      notebookImage: "registry.local/cluster-os/jupyter:a",
      idleTimeoutSeconds: 3600,
    });
  });

  it("reports where the tags are if they are missing", async () => {
    expect(await render({}).then(() => "", String)).to.contain("jupyter-package.json");
  });
});
