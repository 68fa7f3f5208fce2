import { mkdir, mkdtemp, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  NETBOOT_ADOPT_UNIT,
  NETBOOT_ADOPTED_MARKER,
  NETBOOT_STATE_DIRECTORY,
  SHARED_HOME_FILE,
} from "@cluster-os/api";
import { parseConfigFile, type ClusterConfigFile } from "@cluster-os/config";
import { Notifier } from "@cluster-os/reconcile";
import { Timeouts } from "@cluster-os/std";
import { writeFileAtomic } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { readNetbootPorts } from "../src/firewall/netboot-ports.ts";
import type { Module, ModuleContext } from "../src/module.ts";
import { adoptLoop, netbootModule } from "../src/netboot/module.ts";

function key(fill: number, comment: string): string {
  const parts = [
    Buffer.of(0, 0, 0, 11),
    Buffer.from("ssh-ed25519"),
    Buffer.of(0, 0, 0, 32),
    Buffer.alloc(32, fill),
  ];
  return `ssh-ed25519 ${Buffer.concat(parts).toString("base64")} ${comment}`;
}

describe("bootstrap's part of network boot", () => {
  const clusterId = "a".repeat(32);
  const { signal } = new AbortController();
  let root = "";
  let configPath = "";
  let servers: Record<string, Module | undefined> = {};

  function moduleOf(config: ClusterConfigFile): Module {
    return netbootModule({
      config,
      readConfig: () => Promise.resolve(config),
      settings: { configPath, runtimeRoot: root },
      view: {
        epoch: { epoch: 0 },
        readyMembers: () => [...Object.keys(servers), "worker"].map((nodeId) => ({ member: { nodeId } })),
        isServer: (nodeId: string) => nodeId !== "worker",
      },
      viewChanged: new Notifier().trigger,
      peers: {
        request: async ({ to, topic }: { to: string; topic: string }) => {
          const handler = servers[to]?.peerHandlers?.[topic] ?? expect.fail(`${to} does not respond`);
          return (handler as () => Promise<Uint8Array>)();
        },
      },
      timeouts: Timeouts.DEFAULT,
      clock: { now: () => 0 },
      logger: { info: () => undefined },
    } as unknown as ModuleContext);
  }
  const keysLoop = (config: ClusterConfigFile) =>
    moduleOf(config).loops?.find(({ name }) => name === "root-keys");
  const stored = async () => parseConfigFile(await readFile(configPath, "utf8"));

  beforeEach(async () => {
    root = await mkdtemp(join(tmpdir(), "netboot-"));
    configPath = join(root, "cluster-os.yaml");
    await writeFile(configPath, `clusterId: ${clusterId}\n`);
  });

  afterEach(() => rm(root, { recursive: true }));

  it("copies root's keys from the servers once one responds, without restricted and repeated ones", async () => {
    await mkdir(join(root, "root/.ssh"), { recursive: true });
    const lines = [
      "# a comment",
      key(1, "ada (from cluster-os.yaml)"),
      `${key(2, "“Bø” #1: ssh-rsa AAAA")}\r`,
      `command="true" ${key(3, "restricted")}`,
    ];
    await writeFile(join(root, "root/.ssh/authorized_keys"), lines.join("\n"));
    const loop = keysLoop({ clusterId });
    for (servers of [{}, { old: undefined }]) await loop?.round(signal);
    expect(await stored()).to.deep.equal({ clusterId });
    servers = {
      old: undefined,
      one: moduleOf({ sshKeys: [key(1, "ada")] }),
      two: moduleOf({ sshKeys: [key(4, "eve")] }),
    };
    await loop?.round(signal);
    expect((await stored()).sshKeys).to.deep.equal([
      key(1, "ada"),
      key(2, "_B____1__ssh-rsa_AAAA"),
      key(4, "eve"),
    ]);
    expect((await stat(configPath)).mode & 0o777).to.equal(0o600);
  });

  it("leaves other nodes and an administrator's own keys alone", async () => {
    expect([keysLoop({}), keysLoop({ clusterId, sshKeys: [] })]).to.deep.equal([undefined, undefined]);
    servers = { one: moduleOf({ sshKeys: [key(1, "ada")] }) };
    await writeFile(configPath, `clusterId: ${clusterId}\nsshKeys: []\n`);
    await keysLoop({ clusterId })?.round(signal);
    expect((await stored()).sshKeys).to.deep.equal([]);
  });

  it("has a server with shared storage adopt the installer, until that is settled", async () => {
    const started = async (isServer: boolean): Promise<unknown[]> => {
      const units: unknown[] = [];
      const context = { settings: { runtimeRoot: root }, view: { isServer: () => isServer } };
      await adoptLoop(context as unknown as ModuleContext, {
        command: (_, unit) => Promise.resolve(void units.push(unit)),
      }).round(signal);
      return units;
    };
    expect(await started(true)).to.deep.equal([]);
    await writeFileAtomic(join(root, SHARED_HOME_FILE), "", { mode: 0o600 });
    expect([await started(false), await started(true)]).to.deep.equal([[], [NETBOOT_ADOPT_UNIT]]);
    await writeFileAtomic(join(root, NETBOOT_STATE_DIRECTORY, NETBOOT_ADOPTED_MARKER), "", { mode: 0o600 });
    expect(await started(true)).to.deep.equal([]);
  });

  it("opens only the ports of network boot, and only while they are listed", async () => {
    const path = join(root, "ports");
    expect(await readNetbootPorts(path)).to.deep.equal([]);
    await writeFile(path, "296/tcp\n2379/tcp\n");
    expect(await readNetbootPorts(path)).to.deep.equal(["296/tcp"]);
  });
});
