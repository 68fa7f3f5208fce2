import {
  CLUSTER_CONFIGURATION_DEFAULTS,
  ClusterConfiguration,
  clusterConfigurationObject,
  ClusterConfigurationSpecSchema,
  crdOf,
  SEEDING_FIELDS,
  settingsOfFile,
  structuralViolations,
} from "@cluster-os/api";
import { ClusterConfigFile, fieldMeta, parseConfigFile } from "@cluster-os/config";
import { expect } from "chai";
import { HOST_ENTRIES, INVALID_CONFIGURATIONS, OPEN_PORT_ENTRIES } from "./invalid-configurations.ts";

describe("ClusterConfiguration", () => {
  it("has a structural schema", () => {
    const schema = crdOf(ClusterConfiguration).spec.versions[0]?.schema.openAPIV3Schema ?? {};
    expect(structuralViolations(schema)).to.deep.equal([]);
  });

  for (const { name, spec, field, reason } of INVALID_CONFIGURATIONS) {
    it(`rejects ${name}, with the field and the reason`, () => {
      const { error } = ClusterConfigurationSpecSchema.safeParse(spec);
      const issue = error?.issues.find(({ path }) => path.join(".") === field);
      expect(issue?.message, JSON.stringify(error?.issues)).to.contain(reason);
    });
  }
});

describe("spec.hosts", () => {
  it("accepts only safe paths and package names", () => {
    for (const [entry, reason] of HOST_ENTRIES) {
      const { error } = ClusterConfigurationSpecSchema.safeParse({ hosts: [{ name: "a", ...entry }] });
      expect(error?.issues[0]?.message ?? "accepted", JSON.stringify(entry)).to.contain(reason ?? "accepted");
    }
  });
});

describe("spec.openPorts", () => {
  const accepts = (entry: string) => ClusterConfigurationSpecSchema.safeParse({ openPorts: [entry] }).success;

  it("has the syntax of the config file's openPorts", () => {
    for (const [entry, isValid] of OPEN_PORT_ENTRIES) {
      expect(accepts(entry), entry).to.equal(isValid);
      expect(ClusterConfigFile.safeParse({ openPorts: [entry] }).success, entry).to.equal(isValid);
    }
  });

  it("is not seeded from a node's config file", () => {
    expect(settingsOfFile({ openPorts: ["443/tcp"] })).to.not.have.property("openPorts");
  });
});

describe("seeding the cluster's settings from a config file", () => {
  it("gives the defaults for an empty file", () => {
    expect(settingsOfFile({})).to.deep.equal(CLUSTER_CONFIGURATION_DEFAULTS);
    expect(clusterConfigurationObject(settingsOfFile({})).metadata.name).to.equal("cluster");
  });

  it("copies each seeding field into the spec", () => {
    const file = parseConfigFile(
      "admission: approve\nmaxServers: 3\nfailedServerGrace: 99999h\ncertificateLife: 99999h\nsnapshotInterval: 1s\ntimeZone: UTC\n",
    );
    expect(Object.keys(file)).to.have.members(Object.keys(SEEDING_FIELDS));
    expect(settingsOfFile(file)).to.deep.equal({
      admission: { mode: "Approve" },
      servers: {
        maximum: 3,
        thresholds: { three: 3, five: 7 },
        failedServerGrace: "99999h",
        zones: "Spread",
      },
      certificateLife: "99999h",
      snapshotInterval: "1s",
      timeZone: "UTC",
    });
  });

  it("is documented for exactly the seeding fields", () => {
    const seeds = Object.keys(ClusterConfigFile.shape).filter((name) =>
      fieldMeta(name).description.includes("Seeds the ClusterConfiguration"),
    );
    expect(seeds).to.have.members(Object.keys(SEEDING_FIELDS));
  });
});
