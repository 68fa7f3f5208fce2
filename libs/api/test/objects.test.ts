import {
  admissionPolicyObjects,
  agentAccessObjects,
  baseObjects,
  clusterNodeObject,
  CLUSTER_CONFIGURATION_NAME,
  DIRECTORIES_CONFIG_MAP,
  MOUNTS_SECRET,
  ENVIRONMENTS_CONFIG_MAP,
  FRONT_DOOR_SECRET,
  INGRESS_ROUTES,
  nodeIndexObject,
  SETUP_CODE_SECRET,
  SLURM_CLUSTER_NAME,
  slurmConfigName,
  slurmDatabaseLoginName,
  slurmKeysName,
  slurmLeaseName,
  slurmMailLoginName,
  nodeLeaseObject,
  USER_ACCOUNTS_SECRET,
  type PlainObject,
} from "@cluster-os/api";
import { expect } from "chai";
import { stringify } from "yaml";
import { expectGolden } from "./golden.ts";

const NODE = "n-mfzwizltoq";
const KEY = `ed25519:${"0a".repeat(32)}`;

const yaml = (objects: readonly PlainObject[]): string =>
  objects.map((object) => stringify(object, { lineWidth: 0, aliasDuplicateObjects: false })).join("---\n");

describe("objects", () => {
  it("of a node", () => {
    const objects = [
      nodeIndexObject(7, KEY),
      clusterNodeObject(NODE),
      nodeLeaseObject(NODE),
      ...agentAccessObjects(NODE),
    ];
    expectGolden("node-objects.yaml", yaml(objects));
  });

  it("of a cluster, except its CRDs", () => {
    const objects = baseObjects().filter(({ kind }) => kind !== "CustomResourceDefinition");
    expectGolden("base-objects.yaml", yaml(objects));
  });

  it("of the admission policies", () => {
    expectGolden("admission-policies.yaml", yaml(admissionPolicyObjects()));
  });

  it("start with the namespace and the CRDs, which the others need", () => {
    const kinds = baseObjects().map(({ kind }) => kind);
    expect(kinds.slice(0, 2)).to.deep.equal(["Namespace", "CustomResourceDefinition"]);
  });

  it("grant an agent access only to named objects, either its node's or shared ones", () => {
    const rules = agentAccessObjects(NODE).flatMap(
      (object) => (object["rules"] as { resourceNames?: string[]; verbs: string[] }[] | undefined) ?? [],
    );
    expect(rules).to.have.length.greaterThan(0);
    const shared = [
      CLUSTER_CONFIGURATION_NAME,
      MOUNTS_SECRET.name,
      USER_ACCOUNTS_SECRET,
      DIRECTORIES_CONFIG_MAP,
      ENVIRONMENTS_CONFIG_MAP,
      FRONT_DOOR_SECRET,
      INGRESS_ROUTES.name,
      SETUP_CODE_SECRET,
      SLURM_CLUSTER_NAME,
      slurmConfigName(SLURM_CLUSTER_NAME),
      slurmDatabaseLoginName(SLURM_CLUSTER_NAME),
      slurmMailLoginName(SLURM_CLUSTER_NAME),
      slurmKeysName(SLURM_CLUSTER_NAME),
      slurmLeaseName(SLURM_CLUSTER_NAME),
    ];
    for (const { resourceNames } of rules)
      expect(resourceNames?.every((name) => name.endsWith(NODE) || shared.includes(name))).to.equal(true);
    const writing = rules.filter(({ verbs }) =>
      verbs.some((verb) => !["get", "list", "watch"].includes(verb)),
    );
    const written = writing.flatMap(({ resourceNames = [] }) => resourceNames);
    expect(written.filter((name) => !name.endsWith(NODE))).to.deep.equal([
      slurmLeaseName(SLURM_CLUSTER_NAME),
    ]);
  });
});
