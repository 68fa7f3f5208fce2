/** `make compose` with Debian 13's Docker. It runs in a guest, because the nodes need cgroup v2 and every capability. */
import { mkdtempDisposable, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LAN } from "@cluster-os/lab";
import { KUBECTL } from "@cluster-os/lab-cluster";
import { JupyterClient } from "@cluster-os/tools/jupyter-client";
import { expect } from "chai";
import { lanAddressOf, newPassword } from "../../support/jupyter.ts";
import { eventually, MINUTE_MS, scenario, tearDownLab } from "../../support/scenario.ts";
import { DockerHost } from "./docker-host.ts";

const NODES = ["m1", "m2", "m3"];
const HUB = "https://127.0.0.1:8443";
const USER = "hedy";
const FILE = `/home/${USER}/from-notebook`;

const MPI_PROGRAM = `from mpi4py import MPI
hosts = MPI.COMM_WORLD.gather(MPI.Get_processor_name())
if hosts: print(len(set(hosts)))`;
const CELL = `import socket
print(socket.gethostbyname("${LAN.outsideName}"))
with open("${FILE}", "w") as file: file.write("hello")`;
/** The hub is published only to the guest's loopback address. Two relays bring it to the laptop's. */
const RELAY_PORT = 9443;
const LAPTOP_RELAY = `net.createServer((near) => stream.pipeline(near, net.connect(${RELAY_PORT}, process.argv[1]), near, () => {}))
  .listen(8443, "127.0.0.1")`;

const cluster = scenario({
  nodes: 1,
  capabilities: ["own-kernel"],
  env: { CLUSTER_OS_VM_MEMORY: "12288" },
  waits: { atLeastMs: 5 * MINUTE_MS, everyMs: 3000 },
  minutes: 85,
  diskGib: 30,
});

describe("three nodes under Docker Compose", function () {
  this.timeout(60 * MINUTE_MS);
  this.bail();
  let host: DockerHost;

  before("a guest has Docker and the image", async () => void (host = await DockerHost.boot(cluster)));
  after(tearDownLab);

  const expectMpiJob = async (): Promise<void> => {
    const srun = ["srun", "--mpi=pmix", "--nodes=3", "--ntasks=3", "--chdir=/tmp", "--time=10"];
    expect(await host.run("m1", ...srun, "python3", "-c", MPI_PROGRAM)).to.equal("3");
  };

  it("start with one command, which prints the hub's address and setup code", async () => {
    const output = await host.up(NODES.length);
    expect(output).to.include("JupyterHub: https://localhost:8443");
    expect(output).to.match(/Setup code: \S+/);
    expect(await host.machine.run(["stat", "--format=%a", "/root/node/cluster-os.yaml"])).to.equal("600\n");
  });

  it("run an MPI job", expectMpiJob);

  it("run a notebook cell, which resolves an outside name and writes to the shared /home", async () => {
    const address = await lanAddressOf(host.machine);
    const listen = `TCP-LISTEN:${RELAY_PORT},fork,reuseaddr`;
    await host.machine.run(["systemd-run", "--collect", "socat", listen, "TCP:127.0.0.1:8443"]);
    const laptop = cluster.lab.laptop();
    const stop = new AbortController();
    const relay = laptop.exec([process.execPath, "--eval", LAPTOP_RELAY, address], { signal: stop.signal });
    try {
      await using directory = await mkdtempDisposable(join(tmpdir(), "compose-"));
      const caFile = join(directory.path, "ca.crt");
      const curl = ["curl", "--silent", "--show-error", "--fail", "--insecure", `${HUB}/hub/ca.crt`];
      await eventually("the CA's certificate", async () => writeFile(caFile, await laptop.run(curl)));
      const added = await host.run("m1", "cluster-os", "user", "add", USER, "-o", "json");
      const { passwordLink } = JSON.parse(added) as { readonly passwordLink: string };
      const client = new JupyterClient(laptop, caFile, cluster.slowness);
      const user = await client.redeemLink(HUB, USER, passwordLink, newPassword());
      await user.start("pod");
      expect(await user.runCell(CELL)).to.equal(`${LAN.router}\n`);
      await user.stop();
    } finally {
      stop.abort();
      await relay.catch(() => undefined);
    }
    for (const node of NODES) expect(await host.run(node, "cat", FILE), node).to.equal("hello");
  });

  it("keep their names, users, files and job numbers when the containers are replaced", async () => {
    const names = (): Promise<string> => host.run("m1", ...KUBECTL, "get", "nodes", "--output=name");
    const nextJob = async (): Promise<number> =>
      Number(await host.run("m1", "sbatch", "--parsable", "--chdir=/tmp", "--wrap=true"));
    const [before, job] = [await names(), await nextJob()];
    await host.compose("down");
    await host.up(NODES.length);
    expect(await names()).to.equal(before);
    for (const node of NODES) {
      expect(await host.run(node, "stat", "--format=%U", FILE), node).to.equal(USER);
      expect(await host.run(node, "cat", FILE), node).to.equal("hello");
    }
    expect(await nextJob()).to.be.above(job);
    await expectMpiJob();
  });

  it("leave no container, volume or loop device when they are deleted", async () => {
    await host.compose("down", "--volumes");
    const list = "docker ps --all --quiet; docker volume ls --quiet; losetup --list";
    expect(await host.machine.run(["sh", "-ec", list])).to.equal("");
  });
});
