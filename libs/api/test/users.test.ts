import { clusterUserObject, USER_SOURCES, userNameOf, UserSeed, usersFeature } from "@cluster-os/api";
import { ClusterConfigFile } from "@cluster-os/config";
import { expect } from "chai";

describe("ClusterUser", () => {
  it("accepts the same names and full names as the config file", () => {
    const valid = [{ name: "ada" }, { name: "a".repeat(31) }, { name: "ada", fullName: "é".repeat(128) }];
    const invalid = [
      ...["", "Ada", "a".repeat(32), "root", "mysql", "systemd-x", "cluster-os-x"].map((name) => ({ name })),
      ...["", "a:b", "a,b", "a\nb", "a".repeat(129)].map((fullName) => ({ name: "ada", fullName })),
    ];
    const users = [...valid, ...invalid];
    expect(users.filter((user) => UserSeed.safeParse([user]).success)).to.deep.equal(valid);
    expect(users.filter((user) => ClusterConfigFile.safeParse({ users: [user] }).success)).to.deep.equal(
      valid,
    );
  });

  it("counts a seeded user as use of the cluster only after an edit", () => {
    const seeded = clusterUserObject("ada", {}, USER_SOURCES.configFile);
    expect(usersFeature.useOf(seeded)).to.equal(undefined);
    expect(usersFeature.useOf({ ...seeded, metadata: { ...seeded.metadata, generation: 2 } })).to.equal(
      "the user ada",
    );
    expect(usersFeature.useOf(clusterUserObject("ada", {}))).to.equal("the user ada");
  });

  it("gives each login name its own valid object name", () => {
    const names = ["a-b", "a_b", "a__b", "a-", "a_", "a"];
    const users = names.map((name) => clusterUserObject(name, {}));
    expect(users.map(userNameOf)).to.deep.equal(names);
    expect(new Set(users.map(({ metadata }) => metadata.name)).size).to.equal(names.length);
    for (const { metadata } of users)
      expect(metadata.name).to.match(/^[a-z]([a-z0-9-]*[a-z0-9])?(\.[0-9a-f]+)?$/);
  });
});
