import { expect } from "chai";
import {
  apiVersionOf,
  baseObjects,
  BOOTSTRAP_MANAGER,
  clusterNodeObject,
  clusterUserObject,
  findChangedPassword,
  findUse,
  MANAGED_BY,
  seededUserObject,
  SLURM_TOKEN_API_VERSION,
  SlurmCluster,
  USER_SOURCES,
  ZONE_LABEL,
  type ClusterNodeSpec,
  type ListedObject,
} from "../src/index.ts";

function object(kind: string, name: string, metadata: Partial<ListedObject["metadata"]> = {}): ListedObject {
  return { apiVersion: "v1", kind, metadata: { name, ...metadata } };
}
const inDefault = (kind: string, name: string): ListedObject => object(kind, name, { namespace: "default" });
const slurm = (running: number, pending: number, generation = 1) => ({
  ...object("SlurmCluster", "default", { labels: MANAGED_BY, generation }),
  apiVersion: apiVersionOf(SlurmCluster),
  status: { jobs: { running, pending } },
});
const token = (namespace: string): ListedObject => ({
  ...object("SlurmToken", "alice", { namespace }),
  apiVersion: SLURM_TOKEN_API_VERSION,
});
/** A ClusterNode whose spec this manager wrote, as the API has it. */
const node = (spec: ClusterNodeSpec, manager: string): ListedObject => {
  const labels = Object.fromEntries(Object.keys(spec.labels ?? {}).map((label) => [`f:${label}`, {}]));
  const managedFields = [{ manager, fieldsV1: { "f:spec": { "f:labels": { ".": {}, ...labels } } } }];
  const written = {
    ...object("ClusterNode", "n-a", { labels: MANAGED_BY, generation: 2, managedFields }),
    spec,
  };
  return written;
};
const filesystem = (status: object) => ({
  ...object("SharedFilesystem", "default", { labels: MANAGED_BY, generation: 1 }),
  apiVersion: "cluster-os.dev/v1alpha1",
  status,
});
const nodeWith = (accounts: object) => ({ ...clusterNodeObject("n-a"), status: { accounts } });
const EDITED_NODE = "the changed spec of ClusterNode n-a";
const ZONE = { [ZONE_LABEL]: "room-2" };

describe("what shows that a cluster is in use", () => {
  const cases: readonly (readonly [what: string, listed: ListedObject, use: string | undefined])[] = [
    ["a pod", inDefault("Pod", "web-1"), "Pod default/web-1"],
    ["a deployment", inDefault("Deployment", "web"), "Deployment default/web"],
    ["a service", inDefault("Service", "web"), "Service default/web"],
    ["a config map", inDefault("ConfigMap", "settings"), "ConfigMap default/settings"],
    ["a secret", inDefault("Secret", "password"), "Secret default/password"],
    ["a claim of a volume", inDefault("PersistentVolumeClaim", "data"), "PersistentVolumeClaim default/data"],
    ["a volume", object("PersistentVolume", "disk"), "PersistentVolume disk"],
    [
      "a volume of the default class",
      object("PersistentVolume", "pvc-1", { labels: MANAGED_BY }),
      "PersistentVolume pvc-1",
    ],
    ["a user", clusterUserObject("ada", {}), "the user ada"],
    ["a user from the config file", clusterUserObject("ada", {}, USER_SOURCES.configFile), undefined],
    ["a seeded user with a password", seededUserObject({ name: "ada", passwordHash: "one" }), undefined],
    ["files in a local home", nodeWith({ hasLocalFiles: true }), "users' files on n-a"],
    ["empty local homes", nodeWith({ observedRevision: 1 }), undefined],
    ["shared files", filesystem({ fsid: "f", hasUserFiles: true }), "files in the shared file system"],
    [
      "a file system of unknown content",
      filesystem({ fsid: "f" }),
      "a shared file system that may hold files",
    ],
    ["an empty file system", filesystem({ fsid: "f", hasUserFiles: false }), undefined],
    ["a namespace", object("Namespace", "team"), "Namespace team"],
    [
      "a user's CRD",
      object("CustomResourceDefinition", "widgets.example.org"),
      "CustomResourceDefinition widgets.example.org",
    ],
    ["a token of SLURM's REST API", token("default"), "SlurmToken default/alice"],
    ["a token in a component's namespace", token("cluster-os-jupyter"), undefined],
    ["a cordoned node", node({ unschedulable: true }, "kubectl-edit"), EDITED_NODE],
    ["a node's label", node({ labels: { ...ZONE, rack: "1" } }, BOOTSTRAP_MANAGER), EDITED_NODE],
    ["a node's zone set by an administrator", node({ labels: ZONE }, "kubectl-patch"), EDITED_NODE],
    ["a node's zone from its config file", node({ labels: ZONE }, BOOTSTRAP_MANAGER), undefined],
    ["SLURM's own spec, changed", slurm(0, 0, 2), "the changed spec of SlurmCluster default"],
    ["a job that runs", slurm(1, 0), "1 job of SLURM"],
    ["jobs that wait", slurm(0, 2), "2 jobs of SLURM"],
    ["SLURM without jobs", slurm(0, 0), undefined],
    ["an unedited node", clusterNodeObject("n-a"), undefined],
    ["the namespace default", object("Namespace", "default"), undefined],
    ["a namespace of the system", object("Namespace", "kube-system"), undefined],
    ["something in one", object("ConfigMap", "coredns", { namespace: "kube-system" }), undefined],
    ["the certificate that every namespace has", inDefault("ConfigMap", "kube-root-ca.crt"), undefined],
    ["the account that every namespace has", inDefault("ServiceAccount", "default"), undefined],
    ["the API's own service", inDefault("Service", "kubernetes"), undefined],
    ["the endpoints of that service", inDefault("EndpointSlice", "kubernetes"), undefined],
    ["an event", inDefault("Event", "n-a.187"), undefined],
    ["a CRD that k3s installs", object("CustomResourceDefinition", "addons.k3s.cattle.io"), undefined],
  ];
  for (const [what, listed, use] of cases)
    it(`${what}: ${use ?? "no"}`, () => {
      expect(findUse([inDefault("Event", "x"), listed])).to.equal(use);
    });

  it("not the objects that are installed in every cluster", () => {
    expect(findUse(baseObjects())).to.equal(undefined);
  });
});

describe("the password of a seeded user", () => {
  for (const [what, seeded, current, isUse] of [
    ["absent", undefined, undefined, false],
    ["as seeded", "one", "one", false],
    ["set", undefined, "two", true],
    ["changed", "one", "two", true],
    ["deleted", "one", undefined, true],
  ] as const) {
    it(`${what}: ${isUse ? "counts" : "does not count"} as use`, () => {
      const user = seededUserObject({ name: "a_b", ...(seeded && { passwordHash: seeded }) });
      expect(findChangedPassword([user], current === undefined ? {} : { a_b: btoa(current) })).to.equal(
        isUse ? "the changed password of the user a_b" : undefined,
      );
    });
  }
});
