import { generateKeyPairSync } from "node:crypto";
import { mkdtemp, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { newSetupCode } from "@cluster-os/api";
import { seededRng } from "@cluster-os/std";
import { expect } from "chai";
import { execa } from "execa";
import type { Host } from "../src/cluster/hosts.ts";
import { redactJson, redactText } from "../src/commands/support-bundle/redact.ts";
import { FakeMachine, MEMBERS, NAMES, type } from "./support.ts";

const KEY = Buffer.alloc(32, 251).toString("base64");

describe("support bundle: redaction", () => {
  for (const [line, secret] of [
    ["proxy http://%@proxy.example.org:3128", "ada:p@ss"],
    ["GET https://example.org/t/%/channel", "ab-12345678"],
    ["GET /callback?code=%&next=1", "abc"],
    ["Authorization: Basic %", "YWRhOnNlY3JldA=="],
    ['{"password":%,"a":1}', '"two \\" words"'],
    ["  Setup code: % (creates the first administrator)", newSetupCode(seededRng(1))],
    ["with the setup code %.", newSetupCode(seededRng(2))],
    ["open https://hub.example.org/hub/set-password#% now", "aB3_x-9"],
    ["StoragePass=% next", "hunter2"],
    ["kubeadm join --certificate-key % --v=2", "0a1b"],
    ["using % now", "abcdef.0123456789abcdef"],
    ["using % now", KEY],
    ["using % now", `AQ${"b".repeat(36)}==`],
    ["using % now", "eyJhbGc.eyJzdWI.c2ln"],
    ["using % now", `$2b$10$${"a".repeat(53)}`],
    [
      "a\n%\nb",
      generateKeyPairSync("ed25519").privateKey.export({ type: "pkcs8", format: "pem" }).toString().trim(),
    ],
  ] as const) {
    it(`removes ${secret.slice(0, 20)}`, () => {
      expect(redactText(line.split("%").join(secret))).to.equal(line.replace("%", "[redacted]"));
    });
  }

  it("keeps identifiers and addresses", () => {
    const line = `ed25519:${"a".repeat(64)} at https://10.86.0.1:6443/readyz?verbose: the token has expired`;
    expect(redactText(line)).to.equal(line);
  });

  it("removes the files and scripts of spec.hosts", () => {
    const hosts = [{ script: "hunter2", files: [{ path: "/etc/a", content: "hunter2" }] }];
    expect(redactJson(JSON.stringify({ hosts })))
      .to.contain("/etc/a")
      .and.not.contain("hunter2");
  });

  it("keeps JSON valid, and omits Helm values", () => {
    const text = JSON.stringify({
      values: { a: "b" },
      clientSecretName: "oidc",
      token: "t",
      url: "http://a:b@c",
    });
    expect(JSON.parse(redactJson(text))).to.deep.equal({
      clientSecretName: "oidc",
      token: "[redacted]",
      url: "http://[redacted]@c",
    });
  });
});

describe("cluster-os support-bundle", function () {
  this.timeout(60_000);
  const config = `joinKey: ${KEY}\n# was: old horse\nusers:\n  - name: ada\n    password: correct horse\n`;
  let file: string;
  beforeEach(async () => void (file = join(await mkdtemp(join(tmpdir(), "bundle-")), "b.tar.gz")));
  afterEach(() => rm(join(file, ".."), { recursive: true }));

  function server(uid = "0"): Host {
    const fake = new FakeMachine(1);
    const outputs: Record<string, string> = { id: uid, base64: btoa(config) };
    const reportOf = (node: string) => ({ [node === NAMES[1] ? "status.txt" : "../status.txt"]: "remote" });
    return {
      name: fake.name,
      isRunning: () => Promise.resolve(true),
      kubernetes: fake.kubernetes,
      run: () => Promise.resolve(0),
      capture: ([program = "", ...args]) =>
        Promise.resolve({
          exitCode: 0,
          stdout: outputs[program] ?? (args.includes("journalctl") ? "saw correct horse" : ""),
          stderr: "",
        }),
      api: async () => ({
        ...(await fake.api()),
        members: () => Promise.resolve(NAMES.map((name) => ({ ...(MEMBERS[0] ?? expect.fail()), name }))),
        supportReport: (node) =>
          Promise.resolve({ report: gzipSync(JSON.stringify(reportOf(node))).toString("base64") }),
      }),
    };
  }
  const run = (localHost = server()) => type(`support-bundle ${file}`, { localHost });
  const tar = async (flags: string) => (await execa("tar", [flags, file])).stdout;

  it("writes a private archive without secrets, and names a node whose report is invalid", async () => {
    expect((await run()).stderr).to.contain(`${NAMES[2]}: missing`);
    const names = await tar("-tf");
    for (const name of [
      "cluster/nodes.json",
      `${NAMES[0]}/config.json`,
      `${NAMES[1]}/status.txt`,
      `${NAMES[2]}/missing.txt`,
    ])
      expect(names).to.contain(name);
    expect(await tar("-xOf"))
      .to.contain("saw [redacted]")
      .and.not.contain("horse")
      .and.not.contain(KEY);
    expect((await stat(file)).mode & 0o777).to.equal(0o600);
  });

  it("collects this node while bootstrap is down", async () => {
    await run({ ...server(), api: () => Promise.reject(new Error("down")) });
    expect(await tar("-tf"))
      .to.contain("this-node/bootstrap.log")
      .and.contain("other-nodes/missing.txt");
  });

  it("needs root, and overwrites no file", async () => {
    expect((await run(server("1000"))).stderr).to.contain("only root");
    expect((await run()).exitCode).to.equal(0);
    expect((await run()).stderr).to.contain("already exists");
    expect(await tar("-tf")).to.contain("cluster/");
  });
});
