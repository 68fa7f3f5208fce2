import { createHmac } from "node:crypto";
import {
  ACCOUNTS_AUDIENCE,
  ClusterNode,
  ClusterUser,
  clusterUserObject,
  encodeSecretJson,
  JUPYTERHUB_HUB_USER,
  newPasswordLink,
  newSetupCode,
  passwordLinksData,
  readSetupCode,
  setupCodeData,
  SLURM_CLUSTER_NAME,
  slurmKeysObject,
  type ClusterUserObject,
} from "@cluster-os/api";
import { KubeClient, resourceOfDefinition, RESOURCES } from "@cluster-os/kube";
import { FakeApiServer } from "@cluster-os/kube/testing";
import { signToken } from "@cluster-os/slurm";
import { silentLogger } from "@cluster-os/std";
import { systemRng } from "@cluster-os/std/drivers";
import { compare, hashSync } from "bcryptjs";
import { expect } from "chai";
import { startAccountsService, type AccountsService } from "../src/accounts/index.ts";
import { LoginLimits, UNVERIFIED } from "../src/accounts/limits.ts";

const PASSWORD = "pä ss'$(word)";
const START_MS = 1_700_000_000_000;
const TOKENS: Record<string, object> = {
  hub: { authenticated: true, user: { username: JUPYTERHUB_HUB_USER }, audiences: [ACCOUNTS_AUDIENCE] },
  other: { authenticated: true, user: { username: "someone" }, audiences: [ACCOUNTS_AUDIENCE] },
  "hub-for-kubernetes": { authenticated: true, user: { username: JUPYTERHUB_HUB_USER }, audiences: ["api"] },
};

describe("the accounts service, as two replicas on an API server in memory", function () {
  this.timeout(300_000);
  let fake: FakeApiServer;
  let client: KubeClient;
  let replicas: AccountsService[];
  let reconcilers: (() => Promise<unknown>)[];
  let log: string[];
  let nowMs: number;
  /** Calls to the Kubernetes API that fail. */
  let failing: RegExp | undefined;

  beforeEach(async () => {
    const own = [ClusterUser, ClusterNode].map((definition) => resourceOfDefinition(definition));
    fake = await FakeApiServer.start([...own, RESOURCES.secret] as never);
    client = new KubeClient(fake.connection);
    [reconcilers, log, nowMs, failing] = [[], [], START_MS, undefined];
    const request = client.request.bind(client);
    client.request = async (doing, call, options) => {
      if (failing?.test(doing)) throw new Error("the API is down");
      if (!call.path.endsWith("/tokenreviews")) return request(doing, call, options);
      return { status: TOKENS[(call.body as { spec: { token: string } }).spec.token] ?? {} } as never;
    };
    // What workspace-operator does.
    fake.world.onEntry(({ resource, type, key }) => {
      if (resource === "clusterusers" && type === "ADDED")
        fake.world.mergePatch(resource, key, { status: { uid: 10_000 } }, { subresource: "status" });
    });
    const record = (...line: unknown[]) => void log.push(JSON.stringify(line));
    const context = {
      client,
      clock: { now: () => nowMs, wallTime: () => nowMs },
      logger: { ...silentLogger, info: record, warn: record },
      clusterUsers: { store: { onChange: () => undefined } },
      addController: (_: string, reconcile: () => Promise<unknown>) => {
        reconcilers.push(reconcile);
        return { enqueue: () => undefined };
      },
    };
    const start = () => startAccountsService(context as never, { port: 0, host: "127.0.0.1" });
    replicas = [await start(), await start()];
  });

  afterEach(async () => {
    await Promise.all(replicas.map((replica) => replica.close()));
    client[Symbol.dispose]();
    await fake[Symbol.asyncDispose]();
  });

  async function call(route: string, body?: unknown, { replica = 0, token = "hub" } = {}) {
    const [method = "", path] = route.split(" ");
    const response = await fetch(`http://127.0.0.1:${replicas[replica]?.port}/v1${path}`, {
      method,
      headers: { authorization: `Bearer ${token}` },
      ...(body !== undefined && { body: typeof body === "string" ? body : JSON.stringify(body) }),
    });
    return { status: response.status, text: await response.text(), headers: response.headers };
  }
  const statusOf = async (...args: Parameters<typeof call>) => (await call(...args)).status;
  const reconcile = () => Promise.all(reconcilers.map((one) => one()));
  const dataOf = (name: string) =>
    fake.world.get("secrets", `cluster-os/${name}`)["data"] as Record<string, string>;
  const code = () => readSetupCode({ data: dataOf("jupyterhub-setup") });
  const addUser = (name: string, spec = {}) =>
    fake.world.create("clusterusers", clusterUserObject(name, spec) as never) as unknown as ClusterUserObject;
  function putSecret(name: string, data: object): void {
    const secret = { apiVersion: "v1", kind: "Secret", metadata: { name, namespace: "cluster-os" }, data };
    if (fake.world.at("secrets").has(`cluster-os/${name}`)) fake.world.replace("secrets", secret);
    else fake.world.create("secrets", secret);
  }
  function linkFor(user: ClusterUserObject): string {
    const { token, link } = newPasswordLink(user, nowMs, systemRng);
    putSecret("password-links", passwordLinksData(new Map([[user.metadata.name, link]])));
    return token;
  }

  it("finds the one enabled user with an address", async () => {
    const find = (name: string) => call("POST /find-by-email", { email: `${name}@example.org` });
    addUser("u2023", { email: "2023@example.org" });
    addUser("ada");
    addUser("off", { email: "off@example.org", disabled: true });
    addUser("twin1", { email: "twin@example.org", disabled: true });
    addUser("twin2", { email: "twin@example.org" });
    expect(JSON.parse((await find("2023")).text)).to.include({ name: "u2023" });
    for (const [name, status] of Object.entries({ ada: 404, off: 404, twin: 409 }))
      expect((await find(name)).status, name).to.equal(status);
    expect(await statusOf("POST /find-by-email", {})).to.equal(400);
  });

  it("names the time zone of most nodes that are Ready", async () => {
    expect((await call("GET /time-zone")).text).to.equal("{}");
    const nodes = ["Etc/UTC True", "Etc/UTC False", "Etc/UTC False", "Asia/Tokyo True", "Asia/Tokyo True"];
    for (const [index, [timeZone, status]] of nodes.map((one) => one.split(" ")).entries()) {
      const node = {
        metadata: { name: `n-${index}` },
        status: { timeZone, conditions: [{ type: "Ready", status }] },
      };
      fake.world.create("clusternodes", node as never);
    }
    expect((await call("GET /time-zone")).text).to.equal('{"name":"Asia/Tokyo"}');
  });

  it("serves only the hub, and only with a token for this service", async () => {
    expect(await statusOf("GET /setup")).to.equal(200);
    for (const token of ["other", "hub-for-kubernetes", "invalid", ""])
      expect(await statusOf("GET /setup", undefined, { token }), token).to.equal(403);
  });

  it("rejects bad requests without quoting them", async () => {
    for (const [body, status] of [
      ['{"password": secret', 400],
      [{ name: ["secret"], password: "secret" }, 400],
      [{ name: "ada", password: "secret".repeat(5000) }, 413],
      [{ name: "Secret\n", password: "x" }, 401],
    ] as const) {
      const response = await call("POST /login", body);
      expect(response.status).to.equal(status);
      expect(response.text + log.join()).not.to.match(/secret/i);
    }
  });

  it("logs in enabled users only, and does not reveal which exist", async () => {
    for (const name of ["ada", "constructor"]) addUser(name, { fullName: "Ada" });
    addUser("bob", { disabled: true });
    const hash = btoa(hashSync(PASSWORD, 4));
    putSecret("user-passwords", { ada: hash, bob: hash, gone: hash });
    const { text } = await call("POST /login", { name: "ada", password: PASSWORD });
    expect(JSON.parse(text)).to.include({ name: "ada", uid: 10_000, fullName: "Ada", admin: false });
    const wrong = await call("POST /login", { name: "ada", password: "wrong" });
    for (const name of ["bob", "gone", "constructor"])
      expect(await call("POST /login", { name, password: PASSWORD })).to.include({
        status: 401,
        text: wrong.text,
      });
    expect([await statusOf("GET /users/ada"), await statusOf("GET /users/bob")]).to.deep.equal([200, 404]);
  });

  it("limits parallel guesses, but neither right passwords nor other addresses", async () => {
    addUser("ada");
    putSecret("user-passwords", { ada: btoa(hashSync(PASSWORD, 4)) });
    const login = (password: string, from: string) =>
      statusOf("POST /login", { name: "ada", password, client: from });
    const guesses = await Promise.all(Array.from({ length: 8 }, () => login("wrong", "192.0.2.1")));
    expect(guesses.sort()).to.deep.equal([401, 401, 401, 401, 401, 429, 429, 429]);
    for (let count = 0; count < 7; count++) expect(await login(PASSWORD, "192.0.2.2")).to.equal(200);
    nowMs += 30_000;
    expect(await login(PASSWORD, "192.0.2.1")).to.equal(200);
  });

  it("accepts the setup code exactly once, and issues no other", async () => {
    await reconcile();
    const issued = code() ?? expect.fail("no code");
    const typed = issued.toLowerCase().replaceAll("-", " ").replaceAll("0", "o");
    const statuses = await Promise.all(
      ["ada", "bob", "eve", "joe"].map((name, index) =>
        statusOf("POST /setup", { code: typed, name, password: PASSWORD }, { replica: index % 2 }),
      ),
    );
    expect(statuses.filter((status) => status === 200)).to.have.length(1);
    const [name = "", ...others] = fake.world.at("clusterusers").keys();
    expect(others).to.deep.equal([]);
    const login = await call("POST /login", { name, password: PASSWORD });
    expect(JSON.parse(login.text)).to.include({ admin: true });
    expect((await call("GET /setup")).text).to.equal('{"needed":false}');
    fake.world.delete("clusterusers", name);
    await reconcile();
    expect(code()).to.equal(undefined);
    for (const again of [issued, ""])
      expect(await statusOf("POST /setup", { code: again, name, password: PASSWORD })).to.equal(401);
    expect(log.join()).not.to.include(issued).and.not.include(typed).and.not.include(PASSWORD);
  });

  it("keeps the code after bad input or a failure, and limits wrong codes per address", async () => {
    addUser("bob");
    await reconcile();
    const good = { code: code(), name: "ada", password: PASSWORD };
    for (const change of [{ name: "root" }, { name: "A" }, { password: "short" }, { fullName: "a:b" }])
      expect(await statusOf("POST /setup", { ...good, ...change })).to.equal(400);
    expect(await statusOf("POST /setup", { ...good, name: "bob" })).to.equal(409);
    failing = /create ClusterUser/;
    expect(await statusOf("POST /setup", good)).to.equal(503);
    failing = undefined;
    const wrong = { ...good, code: newSetupCode(systemRng), client: "192.0.2.1" };
    for (let count = 0; count < 10; count++) expect(await statusOf("POST /setup", wrong)).to.equal(401);
    expect((await call("POST /setup", wrong)).headers.get("retry-after")).to.equal("10");
    expect(await statusOf("POST /setup", good)).to.equal(200);
  });

  it("has no code while there is an administrator", async () => {
    addUser("bob", { admin: true });
    await reconcile();
    expect(code()).to.equal(undefined);
    putSecret("jupyterhub-setup", setupCodeData(newSetupCode(systemRng)));
    expect(await statusOf("POST /setup", { code: code(), name: "ada", password: PASSWORD })).to.equal(409);
    await reconcile();
    expect(code()).to.equal(undefined);
  });

  it("sets a password through a link exactly once", async () => {
    const token = linkFor(addUser("ada"));
    expect(await statusOf("POST /password", { token, password: "short" })).to.equal(400);
    failing = /Secret cluster-os\/user-passwords/;
    expect(await statusOf("POST /password", { token, password: PASSWORD })).to.equal(503);
    failing = undefined;
    const statuses = await Promise.all(
      [0, 1].map((replica) =>
        statusOf("POST /password", { token, password: PASSWORD + replica }, { replica }),
      ),
    );
    expect(statuses.toSorted()).to.deep.equal([200, 401]);
    const hash = atob(dataOf("user-passwords")["ada"] ?? "");
    expect(await compare(PASSWORD + statuses.indexOf(200), hash)).to.equal(true);
    expect(log.join()).not.to.include(token);
  });

  it("rejects a link that expired, or whose user was disabled or replaced", async () => {
    const use = (token: string) => statusOf("POST /password", { token, password: PASSWORD });
    expect(await use(linkFor(addUser("bob", { disabled: true })))).to.equal(409);
    const old = linkFor(addUser("ada"));
    fake.world.delete("clusterusers", "ada");
    const ada = addUser("ada");
    expect(await use(old)).to.equal(401);
    const late = linkFor(ada);
    nowMs += 7 * 86_400_000;
    expect(await use(late)).to.equal(401);
  });

  describe("for a user with a password", () => {
    let ada: ClusterUserObject;
    const setPassword = () => putSecret("user-passwords", { ada: btoa(hashSync(PASSWORD, 4)) });
    const account = async (route = "GET /users/ada", body?: object) =>
      JSON.parse((await call(route, body)).text) as { stamp: string; sshKeys: { fingerprint: string }[] };
    const login = (password: string, from = {}) =>
      statusOf("POST /login", { name: "ada", password, ...from });
    const key = (byte: number) =>
      `ssh-ed25519 ${btoa(`\0\0\0\vssh-ed25519\0\0\0 ${String.fromCharCode(byte).repeat(32)}`)}`;
    const changeKeys = (texts: string[], more = {}) =>
      statusOf("POST /users/ada/ssh-keys", { password: PASSWORD, add: texts.map(btoa), remove: [], ...more });

    beforeEach(() => {
      ada = addUser("ada");
      setPassword();
    });

    it("changes the stamp exactly when sessions must end", async () => {
      const stamps = [(await account("POST /login", { name: "ada", password: PASSWORD })).stamp];
      fake.world.mergePatch("clusterusers", "ada", { spec: { fullName: "Ada", sshKeys: [key(1)] } });
      expect((await account()).stamp).to.equal(stamps[0]);
      const status = { disabledGeneration: 3 };
      for (const change of [
        setPassword,
        () => putSecret("user-passwords", {}),
        () => fake.world.mergePatch("clusterusers", "ada", { status }, { subresource: "status" }),
        () => fake.world.mergePatch("clusterusers", "ada", { spec: { email: "ada@example.org" } }),
        () => [fake.world.delete("clusterusers", "ada"), addUser("ada")],
      ]) {
        change();
        stamps.push((await account()).stamp);
      }
      expect(new Set(stamps).size).to.equal(6);
    });

    it("does not let a user set an address", async () => {
      const email = "boss@example.org";
      expect(await changeKeys([key(1)], { email, spec: { email } })).to.equal(200);
      expect(await statusOf("POST /find-by-email", { email })).to.equal(404);
    });

    it("keeps unsigned claims away from a signed address, and still admits older front doors", async () => {
      const spec = { version: 1, url: "", announcers: [], addressKey: btoa("key") };
      putSecret("jupyter-front-door", { "front-door.json": encodeSecretJson(spec) });
      const sign = (address: string) =>
        createHmac("sha256", "key").update(address).digest("hex").toUpperCase();
      const from = { client: "192.0.2.1" };
      expect(await login(PASSWORD, from)).to.equal(200);
      for (const signature of [undefined, "", "zz", 7, sign("192.0.2.2")])
        expect(await login("wrong", { ...from, signature })).to.equal(401);
      expect(await login("wrong", from)).to.equal(429);
      expect(await login(PASSWORD, { ...from, signature: sign(from.client) })).to.equal(200);
      expect(await login(PASSWORD, { client: "192.0.2.3" })).to.equal(200);
    });

    it("changes the password once with the current one, and revokes the link", async () => {
      const token = linkFor(ada);
      const change = (password: string, newPassword: string, replica = 0) =>
        statusOf("POST /users/ada/password", { password, newPassword }, { replica });
      expect([await change("wrong", PASSWORD), await change(PASSWORD, "short")]).to.deep.equal([401, 400]);
      const statuses = await Promise.all([0, 1].map((index) => change(PASSWORD, PASSWORD + index, index)));
      expect(statuses.toSorted()).to.deep.equal([200, 401]);
      expect([await login(PASSWORD), await login(PASSWORD + statuses.indexOf(200))]).to.deep.equal([
        401, 200,
      ]);
      expect(await statusOf("POST /password", { token, password: PASSWORD })).to.equal(401);
      expect(log.join()).not.to.include(PASSWORD);
    });

    it("adds and removes SSH keys, and changes nothing else", async () => {
      expect(await changeKeys([`${key(1)}\r\n${key(2)} old\r\n`])).to.equal(200);
      const remove = [(await account()).sshKeys[0]?.fingerprint];
      expect(await changeKeys([`${key(2)} new`], { remove, admin: true })).to.equal(200);
      const tooMany = Array.from({ length: 16 }, (_, index) => key(index + 3));
      for (const texts of [[], [key(3), "no key"], tooMany]) expect(await changeKeys(texts)).to.equal(400);
      const labels = { "cluster-os.dev/source": "slurmcluster" };
      fake.world.mergePatch("clusterusers", "ada", { metadata: { name: "ada", labels } });
      expect(await changeKeys([key(3)])).to.equal(409);
      expect(fake.world.get("clusterusers", "ada")["spec"]).to.deep.equal({ sshKeys: [`${key(2)} new`] });
    });

    it("counts a wrong current password as a failed login", async () => {
      for (let count = 0; count < 5; count++)
        expect(await changeKeys([key(1)], { password: "" })).to.equal(401);
      expect(await login(PASSWORD)).to.equal(429);
      expect((await account()).sshKeys).to.deep.equal([]);
    });
  });

  it("signs SLURM tokens for enabled users whose name is theirs on every node", async () => {
    for (const name of ["ada", "slurm", "debian"]) addUser(name);
    addUser("bob", { disabled: true });
    expect(await statusOf("POST /users/ada/slurm-token")).to.equal(503);
    const jwt = new Uint8Array(32).fill(7);
    const current = { generation: 1, madeAt: "2026-01-01T00:00:00Z", secret: jwt };
    const keys = { current, jwt, askedBy: "", revocations: "" };
    fake.world.create("secrets", slurmKeysObject(SLURM_CLUSTER_NAME, keys));
    const status = { conditions: [{ type: "Ready", status: "False", reason: "AccountFailed" }] };
    for (const name of ["ada", "debian"])
      fake.world.mergePatch("clusterusers", name, { status }, { subresource: "status" });
    const accounts = { problems: [{ user: "debian", message: "a local account has this name" }] };
    fake.world.create("clusternodes", { metadata: { name: "n-a" }, status: { accounts } } as never);
    const issuedAt = START_MS / 1000;
    expect(JSON.parse((await call("POST /users/ada/slurm-token")).text)).to.include({
      token: signToken({ user: "ada", issuedAt, expiresAt: issuedAt + 600 }, jwt),
    });
    for (const [name, expected] of Object.entries({ root: 404, bob: 404, slurm: 409, debian: 409 }))
      expect(await statusOf(`POST /users/${name}/slurm-token`), name).to.equal(expected);
  });

  it("serves the CA's certificate without its key", async () => {
    expect(await statusOf("GET /ca.crt")).to.equal(404);
    putSecret("jupyter-ca", { "tls.crt": btoa("certificate"), "tls.key": btoa("key") });
    expect((await call("GET /ca.crt")).text).to.equal("certificate");
  });
});

describe("login limits", () => {
  it("do not let one address lock a user out", () => {
    const limits = new LoginLimits();
    for (let now = 0; now < 3_600_000; now += 500) limits.admit("ada", "stranger", now);
    expect(limits.admit("ada", "new laptop", 3_600_000)).to.have.key("refund");
  });

  it("bound all forged addresses together, and do not count them against real ones", () => {
    const limits = new LoginLimits();
    const names = Array.from({ length: 200 }, (_, index) => (index < 100 ? "ada" : `user${index}`));
    const admitted = names.filter((name, index) => "refund" in limits.admit(name, UNVERIFIED + index, 0));
    expect(admitted).to.have.length(48);
    expect(limits.admit("ada", "new laptop", 0)).to.have.key("refund");
  });

  it("bound the guesses from any number of addresses, and still admit a known one", () => {
    const limits = new LoginLimits();
    limits.remember("ada", "laptop");
    let guesses = 0;
    for (let now = 0; now <= 600_000; now += 100)
      if ("refund" in limits.admit("ada", `address ${now}`, now)) guesses += 1;
    expect(guesses).to.equal(20 + 60);
    expect(limits.admit("ada", "laptop", 600_000)).to.have.key("refund");
    expect(limits.admit("ada", "new laptop", 600_000)).to.deep.equal({ waitMs: 10_000 });
  });
});
