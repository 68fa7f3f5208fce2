import {
  AccountList,
  agentUser,
  AGENTS_GROUP,
  ClusterGroup,
  clusterGroupObject,
  ClusterUser,
  clusterUserObject,
  encodeSecretJson,
  findCondition,
  NAMESPACE,
  parseSecretJson,
  USER_ACCOUNTS_KEY,
  USER_ACCOUNTS_SECRET,
  USER_PASSWORDS_SECRET,
  USER_SEED_KEY,
  USER_SEED_SECRET,
  WORKSPACE_OPERATOR_USER,
  ClusterNode,
  SlurmCluster,
  type ClusterGroupObject,
  type ClusterUserObject,
  type ClusterUserSpec,
} from "@cluster-os/api";
import { KubeClient, resourceOfDefinition, RESOURCES, type AnyObject } from "@cluster-os/kube";
import { KubeMetrics } from "@cluster-os/kube/metrics";
import { describeError, seededRng, silentLogger, Timeouts } from "@cluster-os/std";
import { systemClock, waitFor } from "@cluster-os/std/drivers";
import type { ApiServer } from "@cluster-os/tools/api-server";
import { asServer, connectAs, requireKubectlSuccess, startCluster } from "@cluster-os/tools/cluster";
import { expect } from "chai";
import { createContext } from "../../src/operator.ts";
import { addUserControllers } from "../../src/users/index.ts";

const USERS = resourceOfDefinition<ClusterUserObject>(ClusterUser);
const GROUPS = resourceOfDefinition<ClusterGroupObject>(ClusterGroup);
const HASH = `$2b$04$${"a".repeat(53)}`;
const inNamespace = (name: string) => ({ name, namespace: NAMESPACE });
const until = (what: string, check: () => Promise<unknown>) =>
  waitFor(check, { what, timeoutMs: 60_000, everyMs: 100 });

describe("users: the operator with its own permissions, on a real API server", function () {
  this.timeout(400_000);
  let api: ApiServer;
  let admin: KubeClient;
  let agent: KubeClient;
  let operator: KubeClient;
  let running: Promise<void> | undefined;
  const stopping = new AbortController();

  before(async function () {
    const started = await startCluster(["n-a"]);
    if ("missing" in started) {
      console.log(`      skipped: ${started.missing}`);
      return this.skip();
    }
    api = started;
    requireKubectlSuccess(
      await api.kubectl([
        "create",
        "clusterrolebinding",
        "admin",
        "--clusterrole=cluster-admin",
        "--user=admin",
      ]),
    );
    admin = new KubeClient(await connectAs(api, "admin"));
    agent = new KubeClient(await connectAs(api, agentUser("n-a"), AGENTS_GROUP));
    operator = new KubeClient(await connectAs(api, WORKSPACE_OPERATOR_USER), { timeouts: new Timeouts(10) });
    const context = createContext({
      client: operator,
      metrics: new KubeMetrics(),
      identity: "test",
      listen: { port: 0, host: "127.0.0.1" },
      onLost: () => undefined,
      clock: systemClock,
      rng: seededRng(5),
      logger: silentLogger,
    });
    addUserControllers(context);
    running = context.manager.run(stopping.signal);
    running.catch(() => undefined);
  });

  after(async () => {
    stopping.abort();
    await running;
    for (const client of [admin, agent, operator]) client?.[Symbol.dispose]();
    await api?.[Symbol.asyncDispose]();
  });

  const add = (name: string, spec: ClusterUserSpec = {}) =>
    admin.create(USERS, clusterUserObject(name, spec));
  const find = (name: string) => admin.find(USERS, clusterUserObject(name, {}).metadata);
  const hasUid = (name: string, uid: number) =>
    until(`uid ${uid} of ${name}`, async () => (await find(name))?.status?.uid === uid);
  const list = async () =>
    parseSecretJson(
      AccountList,
      (await agent.find(RESOURCES.secret, inNamespace(USER_ACCOUNTS_SECRET)))?.data?.[USER_ACCOUNTS_KEY],
    );
  const accountOf = async (name: string) => (await list())?.accounts.find((account) => account.name === name);
  const rejection = (call: Promise<unknown>) => call.then(() => "accepted", describeError);
  const declare = (users: readonly object[]) =>
    admin.apply(
      resourceOfDefinition<AnyObject>(SlurmCluster),
      {
        apiVersion: "cluster-os.dev/v1alpha1",
        kind: "SlurmCluster",
        metadata: { name: "default" },
        spec: { users },
      },
      { fieldManager: "test", force: true },
    );

  it("rejects invalid and reserved names in the schema", async () => {
    for (const name of ["root", "ceph", "mysql", "systemd-x", "cluster-os-admins"]) {
      expect(await rejection(add(name))).to.include("reserved for a system user");
      expect(await rejection(add("fine", { loginName: name }))).to.include("reserved for a system user");
    }
    for (const name of ["1ada", "1.b", "a".repeat(32)])
      expect(await rejection(add(name))).to.include("must start with a lowercase letter");
  });

  it("creates the seeded users, and empties the seed", async () => {
    const data = { [USER_SEED_KEY]: encodeSecretJson([{ name: "ada", admin: true, passwordHash: HASH }]) };
    const input = { apiVersion: "v1", kind: "Secret", metadata: inNamespace(USER_SEED_SECRET), data };
    requireKubectlSuccess(await api.kubectl(["create", "-f", "-"], { ...asServer, input }));
    await hasUid("ada", 10_000);
    expect(await accountOf("ada")).to.include({ uid: 10_000, admin: true, passwordHash: HASH });
    expect((await admin.get(RESOURCES.secret, inNamespace(USER_SEED_SECRET))).data).to.equal(undefined);
  });

  it("reports Ready once the node has applied the list", async () => {
    const conditions = [
      {
        type: "Ready",
        status: "True",
        reason: "Test",
        message: "",
        lastTransitionTime: "2026-01-01T00:00:00Z",
      },
    ];
    const status = { conditions, accounts: { observedRevision: (await list())?.revision } };
    await admin.patch(
      resourceOfDefinition(ClusterNode),
      { name: "n-a" },
      { status },
      { subresource: "status" },
    );
    await until(
      "Ready",
      async () => findCondition((await find("ada"))?.status?.conditions, "Ready")?.status === "True",
    );
  });

  it("keeps a removed user's UID for them, but not the password", async () => {
    await admin.delete(USERS, { name: "ada" });
    await until("the removal", async () => (await accountOf("ada")) === undefined);
    expect((await admin.get(RESOURCES.secret, inNamespace(USER_PASSWORDS_SECRET))).data).to.equal(undefined);
    await add("bob");
    await hasUid("bob", 10_001);
    await add("ada");
    await hasUid("ada", 10_000);
  });

  it("rejects a change of a uid or a login name", async () => {
    await add("eve_", { uid: 3000 });
    const patch = (name: string, spec: object | null) =>
      rejection(admin.patch(USERS, clusterUserObject(name, {}).metadata, { spec }));
    for (const spec of [{ uid: 3001 }, { uid: null }, null])
      expect(await patch("eve_", spec)).to.include("uid cannot be");
    expect(await patch("bob", { uid: 3002 })).to.include("uid cannot be");
    expect(await patch("bob", { loginName: "rob" })).to.include("loginName cannot be");
    expect(await patch("bob", { disabled: true })).to.equal("accepted");
  });

  it("follows SlurmCluster.spec.users, with every name that it accepts", async () => {
    await declare([
      { name: "old_one", uid: 2000, fullName: "A" },
      { name: "mysql", uid: 2001 },
    ]);
    await hasUid("old_one", 2000);
    expect(await accountOf("mysql")).to.include({ uid: 2001 });
    await declare([{ name: "old_one", uid: 2002 }]);
    await hasUid("old_one", 2002);
    await until("the edit", async () => (await find("old_one"))?.spec?.fullName === undefined);
    await declare([]);
    await until("the removal", async () => (await find("old_one")) === undefined);
    expect((await list())?.accounts.map(({ name }) => name)).to.deep.equal(["eve_", "ada", "bob"]);
  });

  it("publishes a name with a dot apart, and waits for a node that skips it", async () => {
    const ready = async () => findCondition((await find("ada.lovelace"))?.status?.conditions, "Ready");
    const report = (accounts: object) =>
      admin.patch(
        resourceOfDefinition(ClusterNode),
        { name: "n-a" },
        { status: { accounts } },
        { subresource: "status" },
      );
    await add("ada.lovelace", { uid: 4000 });
    await hasUid("ada.lovelace", 4000);
    expect((await list())?.accounts.map(({ name }) => name))
      .to.include("ada")
      .and.not.include("ada.lovelace");
    await report({ observedRevision: (await list())?.revision });
    await until("the advice", async () => (await ready())?.message?.includes("needs an upgrade"));
    await report({ hasDottedNames: true });
    await until("Ready", async () => (await ready())?.status === "True");
  });

  it("publishes a group, and a user who is added again is no member", async () => {
    expect(await rejection(admin.create(GROUPS, clusterGroupObject("sudo")))).to.include("reserved");
    expect(await rejection(admin.create(GROUPS, clusterGroupObject("a.b")))).to.include("a group name must");
    await admin.create(GROUPS, clusterGroupObject("lab"));
    await add("emmy", { groups: ["lab", "sudo"] });
    const status = async () => (await admin.get(GROUPS, { name: "lab" })).status;
    await until("the member", async () => (await status())?.members?.includes("emmy"));
    await until("the user's groups", async () => (await find("emmy"))?.status?.groups);
    expect((await find("emmy"))?.status?.groups).to.deep.equal([{ name: "lab", gid: (await status())?.gid }]);
    expect((await accountOf("emmy"))?.groups).to.deep.equal(["lab"]);
    await admin.delete(USERS, { name: "emmy" });
    await add("emmy");
    await until("the account", async () => (await find("emmy"))?.status?.uid);
    expect(await accountOf("emmy")).to.not.have.property("groups");
  });
});
