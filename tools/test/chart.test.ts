import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { withOperatorReplicas } from "@cluster-os/api";
import { expect } from "chai";
import { execa } from "execa";
import { POD_PROGRAMS } from "../deb/bundle.ts";
import { CHART, renderChart, renderManifests } from "../deb/chart.ts";
import { helm } from "../deb/helm.ts";

const IMAGE = "registry.local/cluster-os/operators:0.2.0-abc";

const ROLES: readonly string[] = ["ClusterRole", "Role"];

interface Rule {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly resourceNames?: readonly string[];
  readonly verbs: readonly string[];
}
interface Container {
  readonly image: string;
  readonly args: readonly string[];
  readonly resources: { readonly limits: Record<string, string> };
  readonly securityContext: Record<string, unknown>;
}
interface ChartObject {
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  readonly rules?: readonly Rule[];
  readonly spec?: {
    readonly replicas?: number;
    readonly template?: {
      readonly spec: {
        readonly securityContext: Record<string, unknown>;
        readonly containers: readonly Container[];
        readonly priorityClassName: string;
        readonly serviceAccountName: string;
        readonly affinity: {
          readonly podAntiAffinity: {
            readonly requiredDuringSchedulingIgnoredDuringExecution: readonly {
              readonly labelSelector: { readonly matchLabels: Readonly<Record<string, string>> };
            }[];
          };
        };
        readonly tolerations: readonly { readonly key: string }[];
      };
    };
  };
}

describe("the Helm chart cluster-os", function () {
  this.timeout(120_000);
  let objects: readonly ChartObject[];
  before(async () => {
    objects = (await renderManifests({ version: "0.2.0", image: IMAGE })).objects as readonly ChartObject[];
  });
  const find = (kind: string, name: string): ChartObject =>
    objects.find((object) => object.kind === kind && object.metadata.name === name) as ChartObject;

  it("helm lint finds nothing", async () => {
    const { stdout } = await execa(await helm(), ["lint", "--strict", CHART]);
    expect(stdout).to.contain("0 chart(s) failed");
  });

  it("matches the golden file", async () => {
    const golden = join(import.meta.dirname, "golden/chart.yaml");
    const text = await renderChart({ image: IMAGE });
    if (process.env["UPDATE_GOLDEN"]) await writeFile(golden, text);
    expect(text === (await readFile(golden, "utf8")), "UPDATE_GOLDEN=1 regenerates the file").to.equal(true);
  });

  it("has a stable digest that changes with the image", async () => {
    const digest = async (image: string): Promise<string> =>
      (await renderManifests({ version: "0.2.0", image })).digest;
    expect(await digest(IMAGE))
      .to.equal(await digest(IMAGE))
      .and.not.equal(await digest(`${IMAGE}d`));
  });

  const invalid: readonly { readonly name: string; readonly values: object; readonly reason: string }[] = [
    { name: "no replica", values: { operators: { replicas: 0 } }, reason: "minimum" },
    {
      name: "an operator without limits",
      values: { operators: { resources: { limits: null } } },
      reason: "limits",
    },
    { name: "an unknown log level", values: { operators: { logLevel: "loud" } }, reason: "logLevel" },
    { name: "a misspelled key", values: { operators: { replica: 2 } }, reason: "replica" },
  ];
  for (const { name, values, reason } of invalid) {
    it(`rejects values with ${name}`, async () => {
      const directory = await mkdtemp(join(tmpdir(), "chart-values-"));
      try {
        const file = join(directory, "values.json");
        await writeFile(file, JSON.stringify(values));
        const error = await renderChart({ image: IMAGE, values: [file] }).then(
          () => "the values were accepted",
          String,
        );
        expect(error).to.contain("values don't meet the specifications").and.contain(reason);
      } finally {
        await rm(directory, { recursive: true });
      }
    });
  }

  for (const name of POD_PROGRAMS) {
    it(`${name} runs as non-root, with a read-only root file system and no capabilities`, () => {
      const pod = find("Deployment", name).spec?.template?.spec;
      expect(pod?.serviceAccountName).to.equal(name);
      expect(pod?.securityContext).to.deep.include({
        runAsNonRoot: true,
        runAsUser: 65532,
        seccompProfile: { type: "RuntimeDefault" },
      });
      expect(pod?.containers).to.have.length(1);
      for (const container of pod?.containers ?? []) {
        expect(container.args[0]).to.equal(`/usr/lib/cluster-os/${name}.js`);
        expect(container.securityContext).to.deep.equal({
          allowPrivilegeEscalation: false,
          readOnlyRootFilesystem: true,
          capabilities: { drop: ["ALL"] },
        });
        expect(container.image).to.equal(IMAGE);
        expect(Object.keys(container.resources.limits)).to.have.members(["cpu", "memory"]);
      }
    });

    it(`two replicas of ${name} run on different nodes, tolerate the control plane and have critical priority`, () => {
      const { spec } = find("Deployment", name);
      expect(spec?.replicas).to.equal(2);
      const pod = spec?.template?.spec;
      expect(pod?.priorityClassName).to.equal("system-cluster-critical");
      const antiAffinity = pod?.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution ?? [];
      expect(
        antiAffinity.map(({ labelSelector }) => labelSelector.matchLabels["app.kubernetes.io/name"]),
      ).to.deep.equal([name]);
      expect(pod?.tolerations.map(({ key }) => key)).to.include("node-role.kubernetes.io/control-plane");
      expect(find("PodDisruptionBudget", name).spec).to.include({ maxUnavailable: 1 });
    });
  }

  it("is installed with at most one replica of an operator per node", () => {
    const replicas = (nodeCount: number) =>
      withOperatorReplicas(objects, nodeCount).flatMap(({ spec }) => spec?.replicas ?? []);
    expect([0, 1, 2, 9].map((count) => replicas(count).join())).to.deep.equal([
      "1,1,1",
      "1,1,1",
      "2,2,2",
      "2,2,2",
    ]);
  });

  const each = (scope: string, verbs: string, resources: string, names = "*"): string[] =>
    resources
      .split(" ")
      .flatMap((resource) => verbs.split(" ").map((verb) => `${scope}: ${verb} ${resource} ${names}`));

  /** Every RBAC permission of each role, listed explicitly so that a new one shows up in review. */
  const permissions: Readonly<Record<string, readonly string[]>> = {
    "metrics-reader": each("cluster", "get list", "nodes pods"),
    "metrics-server": [
      ...each("cluster", "get", "nodes/metrics"),
      ...each("cluster", "get list watch", "nodes pods"),
      ...each("cluster", "get list watch", "configmaps", "extension-apiserver-authentication"),
      ...each("cluster", "create", "tokenreviews subjectaccessreviews"),
    ],
    "network-policy": [
      ...each("cluster", "list watch", "namespaces pods networkpolicies clusterconfigurations"),
      ...each("cluster", "get", "nodes servicecidrs"),
    ],
    traefik: each("cluster", "list watch", "nodes secrets services endpointslices ingressclasses ingresses"),
    "clusternode-operator": [
      ...each("cluster", "list watch", "ingressclasses ingresses jupyterhubs namespaces"),
      "cluster: patch ingresses/status *",
      ...each("cluster", "create patch delete", "ingressclasses", "traefik"),
      ...each("cluster-os", "watch create delete", "configmaps", "ingress-routes"),
      ...each("cluster", "list watch", "clusterconfigurations services endpointslices"),
      ...each("cluster", "patch", "clusterconfigurations/status services/status"),
      ...each("cluster", "list watch patch", "deployments", "cluster-os-metrics-server,cluster-os-traefik"),
      ...each("cluster", "list watch", "deployments", "hub"),
      ...each("cluster-os", "list watch", "deployments"),
      "cluster-os: patch deployments/scale clusternode-operator,slurm-operator,workspace-operator",
      ...each("cluster", "list watch", "daemonsets", "cluster-os-network-policy"),
      ...each("cluster", "list watch create patch delete", "apiservices", "v1beta1.metrics.k8s.io"),
      "cluster: get clusternodes *",
      "cluster: list clusternodes *",
      "cluster: watch clusternodes *",
      "cluster: patch clusternodes *",
      "cluster: patch clusternodes/status *",
      "cluster: get nodes *",
      "cluster: list nodes *",
      "cluster: watch nodes *",
      "cluster: patch nodes *",
      "cluster: delete nodes *",
      "cluster: delete clusterroles *",
      "cluster: delete clusterrolebindings *",
      "cluster: create events *",
      "cluster: patch events *",
      "cluster-os: get leases *",
      "cluster-os: list leases *",
      "cluster-os: watch leases *",
      "cluster-os: create leases *",
      "cluster-os: delete leases *",
      "cluster-os: update leases clusternode-operator",
      "cluster-os: list configmaps *",
      "cluster-os: patch configmaps *",
      "cluster-os: delete roles *",
      "cluster-os: delete rolebindings *",
    ],
    "slurm-operator": [
      "cluster: create slurmclusters *",
      "cluster: list slurmclusters default",
      "cluster: watch slurmclusters default",
      "cluster: patch slurmclusters/status default",
      "cluster: get slurmtokens *",
      "cluster: list slurmtokens *",
      "cluster: watch slurmtokens *",
      "cluster: patch slurmtokens/status *",
      "cluster: create secrets *",
      "cluster: patch secrets *",
      "cluster: list clusternodes *",
      "cluster: watch clusternodes *",
      "cluster: list clusterusers *",
      "cluster: watch clusterusers *",
      "cluster: list jupyterhubs *",
      "cluster: watch jupyterhubs *",
      ...each("cluster", "list watch", "softwareenvironments"),
      "cluster: list nodes *",
      "cluster: watch nodes *",
      ...each("cluster", "list watch patch", "pods"),
      ...each("cluster", "create patch", "events"),
      ...each("cluster-os", "create patch delete", "pods"),
      "cluster-os: patch pods/resize *",
      "cluster-os: create leases *",
      ...each("cluster-os", "get list watch", "leases", "slurm-operator"),
      "cluster-os: update leases slurm-operator",
      "cluster-os: get leases slurm-default-controller",
      "cluster-os: list leases slurm-default-controller",
      "cluster-os: watch leases slurm-default-controller",
      "cluster-os: update leases slurm-default-controller",
      "cluster-os: get secrets slurm-default-munge",
      "cluster-os: update secrets slurm-default-munge",
      "cluster-os: get configmaps slurm-default-config",
      "cluster-os: create configmaps slurm-default-config",
      "cluster-os: patch configmaps slurm-default-config",
      "cluster-os: get endpointslices slurmrestd",
      "cluster-os: create endpointslices slurmrestd",
      "cluster-os: patch endpointslices slurmrestd",
      "cluster-os: list configmaps *",
      "cluster-os: watch configmaps *",
    ],
    "workspace-operator": [
      ...each("cluster", "list watch create patch", "namespaces"),
      ...each(
        "cluster",
        "create patch",
        "mutatingadmissionpolicies mutatingadmissionpolicybindings",
        "cluster-os-user-pods,cluster-os-user-memory,cluster-os-loan-gate",
      ),
      ...each("cluster", "list watch create update delete", "resourcequotas"),
      ...each("cluster", "get list watch create delete", "limitranges"),
      ...each("cluster", "list watch delete", "serviceaccounts"),
      ...each("cluster", "list watch create delete", "rolebindings clusterrolebindings"),
      ...each("cluster", "bind", "clusterroles", "cluster-admin,edit"),
      "cluster: get clusternodes *",
      "cluster: list clusternodes *",
      "cluster: watch clusternodes *",
      "cluster: get slurmclusters *",
      "cluster: list slurmclusters *",
      "cluster: watch slurmclusters *",
      "cluster: get persistentvolumeclaims *",
      "cluster: list persistentvolumeclaims *",
      "cluster: watch persistentvolumeclaims *",
      "cluster: get clusterusers *",
      "cluster: list clusterusers *",
      "cluster: watch clusterusers *",
      "cluster: create clusterusers *",
      "cluster: update clusterusers *",
      "cluster: patch clusterusers *",
      "cluster: delete clusterusers *",
      "cluster: get sharedfilesystems *",
      "cluster: list sharedfilesystems *",
      "cluster: watch sharedfilesystems *",
      "cluster: create sharedfilesystems *",
      "cluster: get storageclasses *",
      "cluster: list storageclasses *",
      "cluster: watch storageclasses *",
      "cluster: create storageclasses *",
      "cluster: update clusterusers/status *",
      "cluster: patch clusterusers/status *",
      "cluster: update sharedfilesystems/status *",
      "cluster: patch sharedfilesystems/status *",
      ...each("cluster", "list watch", "clusterconfigurations"),
      ...each("cluster", "list watch patch", "softwareenvironments"),
      "cluster: update softwareenvironments/status *",
      ...each("cluster", "list watch", "clustergroups"),
      "cluster: update clustergroups/status *",
      "cluster: patch persistentvolumeclaims/status *",
      "cluster: list pods *",
      "cluster: delete pods *",
      "cluster: get persistentvolumes *",
      "cluster: list persistentvolumes *",
      "cluster: watch persistentvolumes *",
      "cluster: create persistentvolumes *",
      "cluster: patch persistentvolumes *",
      "cluster: delete persistentvolumes *",
      "cluster: create events *",
      "cluster: patch events *",
      "cluster-os: create leases *",
      ...each("cluster-os", "get list watch", "leases", "workspace-operator"),
      "cluster-os: update leases workspace-operator",
      "cluster-os: get secrets *",
      "cluster-os: create secrets *",
      "cluster-os: update secrets *",
      "cluster-os: patch secrets *",
      "cluster-os: delete secrets *",
      "cluster-os: list secrets user-accounts,user-passwords,user-seed",
      "cluster-os: watch secrets user-accounts,user-passwords,user-seed",
      "cluster-os: get configmaps *",
      "cluster-os: list configmaps *",
      "cluster-os: watch configmaps *",
      "cluster-os: create configmaps *",
      "cluster-os: update configmaps user-ids,storage-directories,software-environments",
      "cluster-os: patch configmaps user-ids,storage-directories,software-environments",
      ...each("cluster-os", "get create patch delete", "deployments", "jupyterhub-operator"),
    ],
    "jupyterhub-operator": [
      ...each("cluster", "get list watch create patch", "jupyterhubs"),
      ...each("cluster", "patch", "jupyterhubs/status"),
      ...each("cluster", "get", "slurmclusters"),
      ...each("cluster", "list watch", "clusternodes pods"),
      ...each("cluster", "get list watch create patch", "clusterusers"),
      ...each("cluster", "create", "tokenreviews rolebindings"),
      ...each("cluster", "create patch", "events"),
      ...each("cluster", "get", "services", "proxy-public"),
      ...each("cluster", "get create", "namespaces"),
      ...each("cluster", "get", "rolebindings", "jupyterhub-operator"),
      ...each("cluster", "bind", "clusterroles", "cluster-os:jupyterhub-release"),
      ...each("cluster-os", "create", "leases secrets"),
      ...each("cluster-os", "get list watch update", "leases", "jupyterhub-operator"),
      ...each("cluster-os", "get update", "secrets", "user-passwords,password-links,jupyterhub-setup"),
      ...each("cluster-os", "get", "secrets", "slurm-default-munge"),
      ...each("cluster-os", "get patch", "secrets", "jupyter-ca,jupyter-front-door"),
      ...each("cluster-os", "delete", "secrets", "jupyter-front-door"),
      ...each("cluster-os", "get create patch", "configmaps", "jupyterhub-users,jupyterhub-created"),
      ...each("cluster-os", "get", "configmaps", "address-plan"),
    ],
    // Bound in the namespace jupyterhub only.
    "jupyterhub-release": [
      ...each(
        "cluster",
        "get list watch create update patch delete",
        "configmaps pods secrets serviceaccounts services deployments roles rolebindings networkpolicies",
      ),
      ...each("cluster", "get list watch", "replicasets events"),
    ],
  };
  for (const [name, expected] of Object.entries(permissions)) {
    it(`${name} has exactly the listed permissions`, () => {
      const lines = objects
        .filter(({ kind, metadata }) => ROLES.includes(kind) && metadata.name === `cluster-os:${name}`)
        .flatMap(({ metadata, rules = [] }) =>
          rules.flatMap(({ resources, resourceNames = ["*"], verbs }) =>
            resources.flatMap((resource) =>
              verbs.map(
                (verb) => `${metadata.namespace ?? "cluster"}: ${verb} ${resource} ${resourceNames.join()}`,
              ),
            ),
          ),
        );
      expect(lines).to.have.members(expected);
    });
  }

  it("defines no other roles", () => {
    const names = objects.filter(({ kind }) => ROLES.includes(kind)).map(({ metadata }) => metadata.name);
    expect(new Set(names)).to.have.all.keys(...Object.keys(permissions).map((name) => `cluster-os:${name}`));
  });

  it("includes the admission policies that restrict those roles", () => {
    const names = objects
      .filter(({ kind }) => kind === "ValidatingAdmissionPolicy")
      .map(({ metadata }) => metadata.name);
    expect(names).to.have.members([
      "cluster-os-node-agents",
      "cluster-os-clusternode-operator",
      "cluster-os-slurm-operator",
      "cluster-os-placeholders",
      "cluster-os-revoked-nodes",
      "cluster-os-records",
      "cluster-os-reserved-ports",
      "cluster-os-network-policy",
      "cluster-os-dissolving",
      "cluster-os-workspace-operator",
      "cluster-os-user-services",
      "cluster-os-user-ingresses",
      "cluster-os-user-pods",
      "cluster-os-user-jobs",
      "cluster-os-user-access",
      "cluster-os-user-limits",
      "cluster-os-storage-recovery",
      "cluster-os-notebook-pods",
      "cluster-os-notebook-users",
      "cluster-os-jupyterhub-operator",
    ]);
  });
});
