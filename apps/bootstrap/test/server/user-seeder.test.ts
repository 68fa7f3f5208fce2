import { parseSecretJson, USER_SEED_KEY, UserSeed } from "@cluster-os/api";
import type { ConfigUser } from "@cluster-os/config";
import type { KubeClient, Secret } from "@cluster-os/kube";
import { silentLogger } from "@cluster-os/std";
import { waitFor } from "@cluster-os/std/drivers";
import { compare } from "bcryptjs";
import { expect } from "chai";
import { UserSeeder } from "../../src/server/user-seeder.ts";

describe("UserSeeder", function () {
  this.timeout(120_000);
  let created: Secret[];
  let isDown: boolean;
  beforeEach(() => void ([created, isDown] = [[], false]));

  const kube = {
    find: () => (isDown ? Promise.reject(new Error("unreachable")) : Promise.resolve(created[0])),
    create: (_: unknown, secret: Secret) => Promise.resolve(void created.push(secret)),
  } as unknown as KubeClient;
  const seederOf = (users: readonly ConfigUser[]) => new UserSeeder({ kube, users, logger: silentLogger });

  it("creates nothing without users, so that another node's file can still seed them", async () => {
    await seederOf([]).round();
    expect(created).to.deep.equal([]);
  });

  it("retries, stores only hashes, and seeds a cluster once", async () => {
    const seeder = seederOf([{ name: "ada", password: "top secret" }, { name: "bob" }]);
    for (isDown of [true, false]) await seeder.round();
    await waitFor(() => seeder.round().then(() => created.length > 0), {
      what: "the seed",
      timeoutMs: 100_000,
    });
    const later = seederOf([{ name: "eve" }]);
    for (const one of [later, seeder, later]) await one.round();
    expect(created).to.have.length(1);
    const value = created[0]?.data?.[USER_SEED_KEY] ?? "";
    const [ada, bob] = parseSecretJson(UserSeed, value) ?? [];
    expect(await compare("top secret", ada?.passwordHash ?? "")).to.equal(true);
    expect(bob).to.deep.equal({ name: "bob" });
    expect(atob(value)).not.to.include("top secret");
  });
});
