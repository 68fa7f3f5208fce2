import { spawnSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { applyConfigFile } from "../src/setup/apply.ts";
import { renderIwdNetwork } from "../src/setup/iwd.ts";
import { CONFIG, KEY, NodeTree } from "./node-tree.ts";
import { idleHost } from "./setup-host.ts";

const AUTHORIZED_KEYS = "root/.ssh/authorized_keys";
const FULL = {
  wifi: { ssid: "Lab", password: "top-secret", country: "GB" },
  sshKeys: [`${KEY} laptop`],
  staticAddresses: [{ address: "192.168.1.10/24", gateway: "192.168.1.1" }],
};

describe("setup: iwd's network file", () => {
  for (const [ssid, name] of [
    ["Lab net_5-G", "Lab net_5-G.open"],
    ["Café", "=436166c3a9.open"],
    ["../x", "=2e2e2f78.open"],
    ["a\n", "=610a.open"],
  ] as const) {
    it(`is named ${name}`, () => expect(renderIwdNetwork({ ssid }).name).to.equal(name));
  }

  it("has no key for an open network, and marks a hidden one", () => {
    expect(renderIwdNetwork({ ssid: "a", hidden: true }).content).to.equal(
      "[Settings]\nAutoConnect=true\nHidden=true\n",
    );
  });

  for (const [what, password, line] of [
    ["spaces and backslashes", " a\\n #b=c ", /^Passphrase=\\sa\\\\n\\s#b=c\\s$/m],
    ["64 hexadecimal digits", "AB".repeat(32), /^PreSharedKey=(ab){32}$/m],
    ["letters outside ASCII", "pässwörter", /^PreSharedKey=[0-9a-f]{64}$/m],
    ["a line break", "password\nHidden=true", /^PreSharedKey=[0-9a-f]{64}\n\n/m],
  ] as const) {
    it(`holds a key with ${what}`, () =>
      expect(renderIwdNetwork({ ssid: "a", password }).content).to.match(line));
  }
});

describe("setup: applying the config file", () => {
  let tree: NodeTree;
  beforeEach(() => void (tree = new NodeTree()));
  afterEach(() => tree[Symbol.dispose]());

  /** Returns the units that were reloaded. */
  async function apply(config: object, onReload = (): void => undefined): Promise<string[]> {
    const reloaded: string[] = [];
    tree.write(CONFIG, JSON.stringify(config));
    const reload = async (unit: string) => {
      reloaded.push(unit);
      onReload();
    };
    await applyConfigFile({ ...idleHost(tree.root), reload });
    return reloaded;
  }

  const list = (path: string): string[] => readdirSync(join(tree.root, path));
  const files = () =>
    readdirSync(tree.root, { recursive: true, encoding: "utf8" })
      .filter((path) => path !== CONFIG && statSync(join(tree.root, path)).isFile())
      .map((path) => ({
        path,
        content: tree.read(path),
        mode: statSync(join(tree.root, path)).mode & 0o777,
      }));
  const runProgram = () =>
    spawnSync(
      process.execPath,
      [
        "--conditions=@cluster-os/source",
        join(import.meta.dirname, "../src/setup/main.ts"),
        "--root",
        tree.root,
      ],
      { encoding: "utf8" },
    );

  it("writes every setting, and the WiFi key only where root alone can read it", async () => {
    expect(await apply(FULL)).to.deep.equal(["systemd-networkd.service", "iwd.service"]);
    expect(tree.read("var/lib/iwd/Lab.psk")).to.include("Passphrase=top-secret");
    expect(tree.read("var/lib/cluster-os-image/iwd/main.conf"))
      .to.include("Country=GB")
      .and.include("PowerSaveDisable=*");
    expect(tree.read(AUTHORIZED_KEYS)).to.include(`${KEY} laptop`);
    expect(list("etc/systemd/network")).to.have.length(1);
    for (const { path, content, mode } of files())
      if (content.includes("top-secret")) expect(mode, path).to.equal(0o600);
  });

  it("changes nothing the second time, even after iwd has added to its file", async () => {
    await apply(FULL);
    tree.append("var/lib/iwd/Lab.psk", "SAE-PT-Group19=00\n");
    const before = files();
    expect(await apply(FULL)).to.deep.equal([]);
    expect(files()).to.deep.equal(before);
  });

  it("replaces a changed key, and restores a lost network file", async () => {
    await apply(FULL);
    const changed = { ...FULL, wifi: { ...FULL.wifi, password: "another-secret" } };
    expect(await apply(changed)).to.deep.equal(["iwd.service"]);
    tree.write("var/lib/iwd/Lab.psk", "");
    await apply(changed);
    expect(tree.read("var/lib/iwd/Lab.psk")).to.include("another-secret");
  });

  it("removes what leaves the file, and nothing that others added", async () => {
    const foreign = Buffer.from(`# Andr\xe9\n${KEY} cloud-init`, "latin1");
    tree.write(AUTHORIZED_KEYS, foreign);
    tree.write("var/lib/iwd/Home.psk", "by hand");
    tree.write("etc/systemd/network/10-own.network", "by hand");
    await apply(FULL);
    tree.write(
      AUTHORIZED_KEYS,
      Buffer.concat([readFileSync(join(tree.root, AUTHORIZED_KEYS)), Buffer.from("later\n")]),
    );
    await apply({});
    expect(readFileSync(join(tree.root, AUTHORIZED_KEYS), "latin1")).to.equal(
      `${foreign.toString("latin1")}\nlater\n`,
    );
    expect(list("var/lib/iwd")).to.deep.equal(["Home.psk"]);
    expect(list("etc/systemd/network")).to.deep.equal(["10-own.network"]);
    expect(files().filter(({ content }) => content.includes("top-secret"))).to.deep.equal([]);
  });

  it("picks up a change that is made while it runs", async () => {
    await apply(FULL, () => tree.write(CONFIG, JSON.stringify({ wifi: { ssid: "Guest" } })));
    expect(list("var/lib/iwd")).to.deep.equal(["Guest.open"]);
  });

  it("sets up the network even if the SSH keys cannot be written", async () => {
    tree.write("root/.ssh", "a file");
    expect(String(await apply(FULL).catch((error: unknown) => error))).to.include("could not apply sshKeys");
    expect(list("var/lib/iwd")).to.deep.equal(["Lab.psk"]);
  });

  it("as a program: keeps the previous settings if the file is invalid, and prints no secret", async function () {
    this.timeout(120_000);
    await apply(FULL);
    const before = files();
    tree.write(CONFIG, "wifi: { ssid: Other, password: new-secret }\nexpect: many\n");
    const { status, stdout, stderr } = runProgram();
    expect(status).to.equal(78);
    expect(stdout + stderr)
      .to.include("line 2")
      .and.not.include("new-secret");
    expect(files()).to.deep.equal(before);
  });

  it("as a program: does nothing without a config file", function () {
    this.timeout(120_000);
    expect(runProgram().status).to.equal(0);
    expect(existsSync(join(tree.root, "var"))).to.equal(false);
  });
});
