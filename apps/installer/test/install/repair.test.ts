import * as fs from "node:fs";
import { join } from "node:path";
import { CONFIG_FILE_PATH } from "@cluster-os/config";
import { expect } from "chai";
import { applyConfigFile } from "../../src/setup/apply.ts";
import { idleHost } from "../setup-host.ts";
import { Bench, GB, KEY, sh, type Loop } from "./bench.ts";

const SSH_KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPQJfVL0mGg8DWRZrCCqR92/DtQDn7JhalnBE03wPhvk you@laptop";
const ON_NODE = `# Rack 4\njoinKey: ${KEY}\nwifi:\n  ssid: lab\n  password: wrong-horse\nlabel: node7\n`;
const CORRECTED = `wifi: { ssid: lab, password: correct-horse }\nsshKeys: [${SSH_KEY}]\nexpect: 5\n`;

describe("the repair of an installed node", function () {
  this.timeout(300_000);
  let bench: Bench;
  let stick: Loop;
  let disk: Loop;
  beforeEach(async () => {
    bench = new Bench();
    stick = bench.stick(ON_NODE);
    disk = bench.disk(20 * GB);
    await bench.run();
  });
  afterEach(() => bench.close());

  const write = (device: string, path: string, text: string): void =>
    bench.within(device, (directory) => fs.writeFileSync(join(directory, path), text));
  const nodeFile = ({ path }: Loop = disk): string =>
    bench.within(`${path}p3`, (root) => fs.readFileSync(join(root, CONFIG_FILE_PATH), "utf8"));
  const repair = (settings: string, answers = ["YES"]) => {
    write(`${stick.path}p1`, "cluster-os.yaml", settings);
    return bench.run({ task: "repair", answers });
  };

  it("copies only wifi and sshKeys, which the next boot applies", async () => {
    const { next, screen, journal } = await repair(`joinKey: ${KEY}\n${CORRECTED}`);
    expect(next).to.equal("reboot");
    expect(screen).to.contain("sshKeys: 1 added, 0 removed").and.contain("Repair complete");
    expect(journal).not.to.contain("horse").and.not.contain(KEY);
    expect(nodeFile()).to.equal(
      `# Rack 4\njoinKey: ${KEY}\nwifi:\n  ssid: "lab"\n  password: "correct-horse"\nlabel: node7\nsshKeys:\n  - "${SSH_KEY}"\n`,
    );

    const root = fs.mkdtempSync(join(bench.directory, "node-"));
    sh("mount", [`${disk.path}p3`, root]);
    await applyConfigFile(idleHost(root));
    expect(fs.statSync(join(root, CONFIG_FILE_PATH)).mode & 0o777).to.equal(0o600);
    expect(fs.readFileSync(join(root, "root/.ssh/authorized_keys"), "utf8")).to.contain(SSH_KEY);
    expect(fs.readFileSync(join(root, "var/lib/iwd/lab.psk"), "utf8")).to.contain("correct-horse");
  });

  it("keeps a setting that the stick does not have", async () => {
    await repair(`joinKey: ${KEY}\nsshKeys: [${SSH_KEY}]\n`);
    expect(nodeFile()).to.equal(`${ON_NODE}sshKeys:\n  - "${SSH_KEY}"\n`);
  });

  it("changes nothing without the node's join key, a difference or consent", async () => {
    const otherKey = Buffer.alloc(32, 8).toString("base64");
    for (const [settings, answers, message] of [
      [`joinKey: ${otherKey}\n${CORRECTED}`, [], "does not have the join key"],
      [CORRECTED, [], "does not have the join key"],
      [ON_NODE, [], "no wifi or sshKeys that differ"],
      [`joinKey: ${KEY}\n${CORRECTED}`, [""], "was not confirmed"],
    ] as const) {
      expect((await repair(settings, [...answers])).screen)
        .to.contain("Repair stopped:")
        .and.contain(message);
      expect(nodeFile()).to.equal(ON_NODE);
    }
  });

  it("changes no node whose file is invalid or has no join key", async () => {
    for (const text of ["expect: 3\n", `${ON_NODE}expct: 3\n`]) {
      write(`${disk.path}p3`, CONFIG_FILE_PATH, text);
      const { screen } = await repair(CORRECTED, []);
      expect(screen).to.contain("Repair stopped:");
      expect(screen.includes("line 7: there is no field expct")).to.equal(text.includes("expct"));
      expect(nodeFile()).to.equal(text);
    }
  });

  it("finds a node that was installed over the network by its clusterId, and no other", async () => {
    const [own, other] = [`clusterId: ${"a".repeat(32)}\n`, `clusterId: ${"b".repeat(32)}\n`];
    for (const [onNode, onStick, message] of [
      [own, `joinKey: ${KEY}\n`, "does not have its clusterId"],
      [own, other, "does not have its clusterId"],
      [`${ON_NODE}${own}`, own, "does not have the join key"],
    ] as const) {
      write(`${disk.path}p3`, CONFIG_FILE_PATH, onNode);
      expect((await repair(`${onStick}${CORRECTED}`, [])).screen).to.contain(message);
      expect(nodeFile()).to.equal(onNode);
    }
    write(`${disk.path}p3`, CONFIG_FILE_PATH, `${own}sshKeys: []\n`);
    await repair(`joinKey: ${KEY}\n${own}sshKeys: [${SSH_KEY}]\n`);
    expect(nodeFile()).to.equal(`${own}sshKeys:\n  - "${SSH_KEY}"\n`);
  });

  it("has the new file on the disk when it reports success", async () => {
    const cut = join(bench.directory, "cut");
    write(`${stick.path}p1`, "cluster-os.yaml", `joinKey: ${KEY}\n${CORRECTED}`);
    const onLine = (line: string): void => {
      if (line.startsWith("Repair complete")) sh("cp", ["--sparse=always", disk.file, cut]);
    };
    await bench.run({ task: "repair", answers: ["yes"], onLine });
    const copy = bench.disk(0, { copyOf: cut });
    sh("flock", [copy.path, "partx", "--update", copy.path]);
    sh("e2fsck", ["-fn", `${copy.path}p3`]);
    expect(nodeFile(copy)).to.contain("correct-horse");
  });

  it("never installs", async () => {
    bench.unplug(disk);
    bench.disk(20 * GB);
    const { screen } = await repair(ON_NODE, []);
    expect(screen).to.contain("not installed on this PC").and.not.contain("Installing on ");
  });
});
