/** Follows docs/guides/install-packages.md on two machines that have only a minimal Debian 13. */
import { createReadStream } from "node:fs";
import { mkdtempDisposable, readdir, readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { DEFAULT_LAN, LAN, type Machine } from "@cluster-os/lab";
import { findReadyServer } from "@cluster-os/lab-cluster";
import { expect } from "chai";
import { execa } from "execa";
import { buildRepository, serveRepository, useRepository } from "../../support/apt-mirror.ts";
import { examine } from "../../support/doctor.ts";
import { allReady } from "../../support/nodes.ts";
import { eventually, MINUTE_MS, scenario, tearDownLab, timed } from "../../support/scenario.ts";
import { waitForIdle, withController } from "../../support/slurm.ts";
import { hasSharedHome } from "../../support/storage.ts";

const REPOSITORY = join(import.meta.dirname, "../../..");
const NODES = 2;
/** Where the administrator copies the config file and the packages. */
const UPLOADS = "/root/uploads";
/** Debian's own units are left out: some fail when apt starts them without a configuration or without their hardware. */
const FAILED_UNITS = [
  "systemctl",
  "list-units",
  "--failed",
  "--no-legend",
  "cluster-os-*",
  "kubelet*",
  "containerd*",
];

/** The shell commands in a section of the guide. */
async function commandsOf(heading: string): Promise<string> {
  const guide = await readFile(join(REPOSITORY, "docs/guides/install-packages.md"), "utf8");
  const section = guide.split(/^## /m).find((text) => text.startsWith(heading)) ?? "";
  return /```sh\n(.+?)```/s.exec(section)?.[1] ?? expect.fail(`the guide has no commands under "${heading}"`);
}

/** Runs a build that reports its progress on standard error and prints paths. */
async function build(program: string, ...args: readonly string[]): Promise<readonly string[]> {
  return (await execa(program, args, { cwd: REPOSITORY, lines: true, stderr: "inherit" })).stdout;
}

async function upload(machine: Machine, file: string): Promise<void> {
  const target = `of=${UPLOADS}/${basename(file)}`;
  await machine.run(["dd", target, "bs=1M", "status=none"], { stdin: createReadStream(file) });
}

const cluster = scenario({
  nodes: NODES,
  features: "storage,jupyter",
  capabilities: ["host-files"],
  waits: { atLeastMs: 2 * MINUTE_MS, everyMs: 1500, outageMs: 4 * MINUTE_MS },
  minutes: 20,
  diskGib: 18,
});

describe("the Debian packages on a plain Debian 13", function () {
  this.timeout(15 * MINUTE_MS);
  this.bail(true);
  const { lab } = cluster;
  let machines: readonly Machine[] = [];
  let debs: readonly string[] = [];

  before("two machines boot, and the router mirrors Debian", async function () {
    this.timeout(30 * MINUTE_MS);
    await cluster.down();
    await build(join(REPOSITORY, "tools/root-tree/build.sh"));
    const install = await commandsOf("3.");
    const built = await build(process.execPath, "tools/deb/build.ts");
    debs = built.filter((path) => install.includes(`./${basename(path).replace(/_.*/, "")}_*.deb`));
    const [baseTree = "", dependencies = ""] = await build(
      join(import.meta.dirname, "plain-debian.sh"),
      ...debs,
    );
    const root = { driver: "nspawn", baseTree, debs: [], cacheFolder: dirname(baseTree) } as const;
    machines = await lab.up({
      ...root,
      nodes: NODES,
      config: "",
      lan: DEFAULT_LAN,
      features: ["storage", "jupyter"],
    });

    await using scratch = await mkdtempDisposable(join(tmpdir(), "apt-mirror-"));
    const files = (await readdir(dependencies)).map((name) => join(dependencies, name));
    const repository = await buildRepository(scratch.path, files);
    const url = await serveRepository(lab.router(), repository);
    for (const machine of machines) {
      await machine.waitBooted();
      // The lab writes a config file to every machine.
      await machine.run(["rm", "--recursive", "/etc/cluster-os"]);
      await useRepository(machine, url, repository);
      await eventually(`${machine.name} has a lease`, () =>
        machine.run(["getent", "hosts", LAN.outsideName]),
      );
    }
  });

  after(tearDownLab);

  it("install with the guide's commands, and apt resolves their dependencies", async () => {
    await using scratch = await mkdtempDisposable(join(tmpdir(), "install-packages-"));
    const config = join(scratch.path, "cluster-os.yaml");
    const writeConfig = (await commandsOf("2."))
      .replace("expect: 3\\n", `expect: ${NODES}\\ntimeoutScale: 3\\n`)
      .replace("> cluster-os.yaml", '> "$1"');
    await execa("sh", ["-ec", writeConfig, "sh", config], { cwd: REPOSITORY });
    expect(await readFile(config, "utf8")).to.match(/^joinKey: \S+\nexpect: 2\n/);

    const install = await commandsOf("3.");
    const started = performance.now();
    await Promise.all(
      machines.map(async (machine) => {
        await machine.run(["mkdir", UPLOADS]);
        for (const file of [config, ...debs]) await upload(machine, file);
        // The only input is the answer to apt's question.
        const { exitCode, stdout } = await machine.exec(
          ["sh", "-ec", `exec 2>&1; cd ${UPLOADS}\n${install}`],
          {
            stdin: Buffer.from("y\n"),
          },
        );
        expect(exitCode, `${machine.name}:\n${stdout.slice(-8000)}`).to.equal(0);
        expect(await machine.run(["dpkg", "--audit"])).to.equal("");
        await machine.run(["rm", "--recursive", UPLOADS]);
      }),
    );
    console.log(`        (apt: ${Math.round((performance.now() - started) / 1000)} s)`);
  });

  it("form one cluster without a reboot", async () => {
    await timed("all Ready", () => allReady(NODES), 8 * MINUTE_MS);
    for (const machine of machines) {
      await timed(`the shared /home on ${machine.name}`, () => hasSharedHome(machine), 6 * MINUTE_MS);
      expect(await machine.run(["hostname"])).to.match(/^n-\w+\n$/);
    }
  });

  it("run a SLURM job on both nodes", async () => {
    await waitForIdle(machines);
    const names = await Promise.all(machines.map(async (one) => (await one.run(["hostname"])).trim()));
    const srun = ["timeout", "5m", "srun", "--chdir=/tmp", `--nodes=${NODES}`, "hostname"];
    const output = await withController(async () => (await lab.machine(1)).run(srun));
    expect(output.trim().split("\n")).to.have.members(names);
  });

  it("leave no error for doctor to find, and no failed unit", async () => {
    const server = (await findReadyServer(lab)) ?? expect.fail("no server is ready");
    await server.run(["cluster-os", "status"]);
    await server.run(["kubectl", "get", "clusternodes"]);
    for (const machine of machines) {
      // Two nodes get warnings about their redundancy.
      await eventually(`no error on ${machine.name}`, async () => {
        const errors = (await examine(machine.name)).filter(({ severity }) => severity === "error");
        expect(errors, JSON.stringify(errors)).to.have.length(0);
      });
    }
    const failed = await Promise.all(machines.map((machine) => machine.run(FAILED_UNITS)));
    expect(failed.join("")).to.equal("");
  });

  it("keep the units that they replace stopped when Debian's packages are updated", async () => {
    const machine = await lab.machine(NODES);
    const replaced = ["haproxy", "slurmctld", "slurmdbd", "slurmrestd", "avahi-daemon"];
    await machine.run(["apt-get", "install", "--yes", "--reinstall", ...replaced]);
    const { stdout } = await machine.exec(["systemctl", "is-enabled", ...replaced]);
    expect(stdout.trim().split("\n")).to.have.length(replaced.length).and.not.include("enabled");
    expect((await machine.exec(["systemctl", "is-active", "--quiet", ...replaced])).exitCode).not.to.equal(0);
  });
});
