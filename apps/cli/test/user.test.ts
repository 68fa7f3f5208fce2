import { PassThrough, Readable } from "node:stream";
import {
  baseObjects,
  clusterUserObject,
  linkDigest,
  readPasswordLinks,
  readSetupCode,
} from "@cluster-os/api";
import { describeError } from "@cluster-os/std";
import { systemClock, waitFor } from "@cluster-os/std/drivers";
import { findHyperkube, startApiServer, type ApiServer } from "@cluster-os/tools/api-server";
import { compare } from "bcryptjs";
import { expect } from "chai";
import { readSshKeys } from "../src/commands/user/keys.ts";
import { readPasswordHash } from "../src/commands/user/password.ts";
import { throughRelay } from "./real-api.ts";
import { runIn, FakeLab, FakeMachine, type } from "./support.ts";

/** Kept apart from its armor, so that scanners for committed keys do not report this file. */
const PRIVATE_LABEL = "OPENSSH PRIVATE KEY";
const KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPQJfVL0mGg8DWRZrCCqR92/DtQDn7JhalnBE03wPhvk";
const PASSWORD = "pä ss'$(word)";
const fileOf = (text: string) => () => Promise.resolve(Buffer.from(text));
const failure = (call: Promise<unknown>) => call.then(() => "no error", describeError);
const outputTo = (lines: string[]) => ({
  write: (text: string) => void lines.push(text),
  isTerminal: false,
  columns: 80,
});

describe("user: input", function () {
  this.timeout(120_000);

  for (const [line, message] of Object.entries({
    user: "a subcommand is missing",
    "user add Ada": "must start with a lowercase letter",
    "user add ceph": "reserved for a system user",
    "user add ada --uid 0": "--uid must be",
    "user add ada --home-quota 5": "for example 50Gi",
    "user add ada --full-name a:b": "without colons",
    "user email ada ada": "for example ada@example.org",
    "user add ada --password secret": "unknown option",
    "user passwd ada secret": "unexpected argument",
  })) {
    it(`rejects \`${line}\` before it contacts the cluster`, async () => {
      const { exitCode, stderr } = await type(line);
      expect(exitCode).to.equal(2);
      expect(stderr).to.include(message);
    });
  }

  it("reads key files as Windows writes them", async () => {
    const text = `\uFEFF# mine\r\n${KEY} LAB\\ada@pc\r\n`;
    expect(await readSshKeys(["a", "b"], fileOf(text))).to.deep.equal([`${KEY} LAB_ada@pc`]);
  });

  for (const [text, message] of [
    [`-----BEGIN ${PRIVATE_LABEL}-----\nsecret`, "private key"],
    [`command="secret" ${KEY}`, "key: line 1 does not start with a key type"],
    ["", "contains no key"],
    ["secret".repeat(20_000), "too large"],
  ] as const) {
    it(`rejects a key file without quoting it: ${message}`, async () => {
      expect(await failure(readSshKeys(["key"], fileOf(text))))
        .to.include(message)
        .and.not.include("secret");
    });
  }

  function prompt(keys: string, shown: string[] = []): Promise<string> {
    const terminal = Object.assign(new PassThrough(), { isTTY: true });
    terminal.write(keys);
    return readPasswordHash("prompt", terminal, outputTo(shown));
  }

  it("asks twice for a password, and does not show it", async () => {
    const shown: string[] = [];
    expect(await compare(PASSWORD, await prompt(`${PASSWORD}\r${PASSWORD}\r`, shown))).to.equal(true);
    expect(shown.join("")).to.equal("New password: \nRepeat it: \n");
    expect(await failure(prompt(`${PASSWORD}\rother\r`))).to.include("differ");
    expect(await failure(prompt("abc\u0003"))).to.include("nothing was changed");
  });

  it("rejects passwords that are short, have two lines, or would be cut off by bcrypt", async () => {
    const pipe = (text: string) => failure(readPasswordHash("stdin", Readable.from([text]), outputTo([])));
    expect(await pipe("short\n")).to.include("too short");
    expect(await pipe("first line\nsecond line\n")).to.include("line break");
    expect(await pipe("ä".repeat(37))).to.include("too long");
    expect(await failure(readPasswordHash("prompt", Readable.from([]), outputTo([])))).to.include(
      "--password-stdin",
    );
  });
});

describe("user: with a real API server", function () {
  this.timeout(400_000);
  let api: ApiServer;

  before(async function () {
    const found = await findHyperkube();
    if ("missing" in found) {
      console.log(`      skipped: ${found.missing}`);
      return this.skip();
    }
    api = await startApiServer(found.path);
    await api.kubectl(["create", "-f", "-"], {
      input: { apiVersion: "v1", kind: "List", items: baseObjects() },
    });
    const isServed = async () =>
      (await api.kubectl(["get", "clusterusers,clustergroups,slurmclusters,jupyterhubs"])).isDone;
    await waitFor(isServed, { what: "the custom resources", timeoutMs: 120_000 });
  });

  after(() => api?.[Symbol.asyncDispose]());

  const server = new FakeMachine(1);
  const { ran } = server;

  async function run(line: string, stdin = ""): Promise<string> {
    server.kubernetes = throughRelay(api);
    const lines: string[] = [];
    const context = {
      lab: new FakeLab(server),
      stdout: outputTo(lines),
      stderr: outputTo([]),
      readFile: fileOf(line.startsWith("import") ? stdin : KEY),
      clock: systemClock,
      program: "cluster-os",
      pollMs: 100,
    };
    await runIn(`user ${line}`, { ...context, stdin: () => Readable.from([stdin]) });
    return lines.join("");
  }

  async function hashOf(name: string): Promise<string> {
    const args = ["get", "secret", "user-passwords", "-n", "cluster-os", "-o", `jsonpath={.data.${name}}`];
    return atob((await api.kubectl(args)).stdout);
  }

  /** Writes the status, as workspace-operator does. */
  async function report(
    name: string,
    observedGeneration: number,
    status: string,
    reason: string,
  ): Promise<void> {
    const ready = {
      type: "Ready",
      status,
      reason,
      message: "n-a: full",
      observedGeneration,
      lastTransitionTime: "2026-01-01T00:00:00Z",
    };
    const patch = JSON.stringify({ status: { uid: 10_000, conditions: [ready] } });
    const object = clusterUserObject(name, {}).metadata.name;
    const args = ["patch", "clusteruser", object, "--subresource=status", "--type=merge", "-p", patch];
    await waitFor(async () => (await api.kubectl(args)).isDone, { what: "the user", timeoutMs: 120_000 });
  }

  it("adds a user and waits for the account, with no secret in any argument", async () => {
    const [added] = await Promise.all([
      run("add ada_l --admin --ssh-key key.pub --password-stdin -o json", `${PASSWORD}\n`),
      report("ada_l", 1, "True", "Applied"),
    ]);
    expect(JSON.parse(added)).to.deep.include({
      name: "ada_l",
      uid: 10_000,
      isAdmin: true,
      sshKeys: [KEY],
      state: "Ready",
    });
    const hash = await hashOf("ada_l");
    expect(await compare(PASSWORD, hash)).to.equal(true);
    for (const secret of [PASSWORD, hash, btoa(hash)]) expect(ran.join()).not.to.include(secret);
    expect(await failure(run("add ada_l"))).to.include("already exists");
    expect(await run("list")).to.match(/^ada_l +10000 +yes +1 +- +Ready/m);
  });

  it("disables and enables, and reports a node's failure", async () => {
    expect(JSON.parse(await run("disable ada_l --no-wait -o json"))).to.include({
      isDisabled: true,
      state: "Pending",
    });
    expect(JSON.parse(await run("enable ada_l --no-wait -o json"))).to.include({ isDisabled: false });
    await report("ada_l", 3, "False", "AccountFailed");
    expect(await failure(run("enable ada_l"))).to.include("not applied on every node: n-a: full");
  });

  it("changes a password, and deletes it with the user", async () => {
    await run("passwd ada_l --password-stdin", "another password");
    expect(await compare("another password", await hashOf("ada_l"))).to.equal(true);
    await run("remove ada_l");
    expect(await hashOf("ada_l")).to.equal("");
    expect(await failure(run("remove ada_l"))).to.include("there is no user ada_l");
  });

  it("does not remove a user of the SlurmCluster, who would come back", async () => {
    const spec = { users: [{ name: "bob", uid: 2000 }] };
    const input = {
      apiVersion: "cluster-os.dev/v1alpha1",
      kind: "SlurmCluster",
      metadata: { name: "default" },
      spec,
    };
    await api.kubectl(["create", "-f", "-"], { input });
    expect(await failure(run("remove bob"))).to.include("listed in spec.users");
  });

  async function secret(name: string): Promise<{ data?: Record<string, string> }> {
    const { stdout } = await api.kubectl(["get", "secret", name, "-n", "cluster-os", "-o", "json"]);
    return JSON.parse(stdout) as object;
  }

  it("prints one-time links only with a JupyterHub, and stores only the newest one's digest", async () => {
    expect(await run("add joe --no-wait")).to.equal("joe was added\n");
    expect(await failure(run("link joe"))).to.include("no JupyterHub");
    const input = {
      apiVersion: "cluster-os.dev/v1alpha1",
      kind: "JupyterHub",
      metadata: { name: "default" },
    };
    expect(await api.kubectl(["create", "-f", "-"], { input })).to.include({ isDone: true, stderr: "" });
    const links = async () => readPasswordLinks((await secret("password-links")).data, Date.now());
    for (const line of ["add eve --no-wait", "link eve"]) {
      const token =
        /https:\/\/cluster-os.local\/hub\/set-password#(\S+)/.exec(await run(line))?.[1] ?? "none";
      expect((await links()).get("eve")?.digest).to.equal(linkDigest(token));
      expect(ran.join()).not.to.include(token);
    }
    await run("passwd eve --password-stdin", PASSWORD);
    expect((await links()).size).to.equal(0);
  });

  it("imports a class, and a repeat keeps its passwords and links", async () => {
    const file = "email\nemmy.noether@example.org\nlise@example.org\neve@example.org\n";
    const line = "import class.csv --group physics --no-wait";
    const linked = (text: string) => text.match(/^\S+(?= +https:)/gm);
    expect(await run(`${line} --dry-run`, file)).to.include("2 to add, 1 to keep\nNew groups: physics");
    expect(await failure(run(line, `${file}root@example.org`))).to.include("row 5");
    expect(await run("list")).not.to.include("emmy");

    const printed = await run(line, file);
    expect(linked(printed)).to.deep.equal(["emmy.noether", "lise"]);
    const members = await api.kubectl(["get", "clusterusers", "-o", "jsonpath={.items[*].spec.groups[*]}"]);
    expect(members.stdout).to.equal("physics physics physics");
    await run("passwd lise --password-stdin", PASSWORD);
    const passwords = await secret("user-passwords");
    expect(await run(line, file)).to.include("no new links");
    const link = readPasswordLinks((await secret("password-links")).data, Date.now()).get("emmy.noether");
    expect(link?.digest).to.equal(linkDigest(/#(\S+)/.exec(printed)?.[1] ?? ""));
    expect(linked(await run(`${line} --new-links`, file))).to.deep.equal(["emmy.noether"]);
    expect(await secret("user-passwords")).to.deep.equal(passwords);
  });

  it("gives an address to only one user", async () => {
    for (const line of ["email eve Lise@example.org", "add twin --email lise@example.org"])
      expect(await failure(run(line))).to.include("the user lise already has the address");
    await run("email eve Eve.O'Neil@example.org");
    const stored = await api.kubectl(["get", "clusteruser", "eve", "-o", "jsonpath={.spec.email}"]);
    expect(stored.stdout).to.equal("eve.o'neil@example.org");
  });

  it("imports a removed name only after confirmation, and waits for the account", async () => {
    await api.kubectl([
      "create",
      "configmap",
      "user-ids",
      "-n",
      "cluster-os",
      "--from-literal=uids=gone:10000",
    ]);
    expect(await failure(run("import -", "login\ngone"))).to.include("--yes");
    const [printed] = await Promise.all([
      run("import - --yes -o json", "login\ngone"),
      report("gone", 1, "True", "Applied"),
    ]);
    expect(JSON.parse(printed)).to.have.nested.property("users[0].action", "restore");
    await report("gone", 1, "False", "AccountFailed");
    expect(await failure(run("import -", "login\ngone"))).to.include("not ready; gone: n-a: full");
  });

  it("issues a setup code only while there is no administrator", async () => {
    const { setupCode } = JSON.parse(await run("setup-code -o json")) as { setupCode: string };
    expect(readSetupCode(await secret("jupyterhub-setup"))).to.equal(setupCode);
    expect(ran.join()).not.to.include(setupCode);
    await run("add boss --admin --no-wait");
    expect(await failure(run("setup-code"))).to.include("user link boss");
  });
});
