import { createReadStream } from "node:fs";
import { join } from "node:path";
import type { Machine } from "@cluster-os/lab";
import type { Cluster } from "@cluster-os/lab-cluster";
import { execa } from "execa";

const REPOSITORY = join(import.meta.dirname, "../../..");
const DIRECTORY = "/root/node";
const IMAGE = "/root/node.tar";

const MAKE_PLAIN = `DEBIAN_FRONTEND=noninteractive apt-get purge --yes 'cluster-os*'
systemctl unmask docker.service docker.socket
systemctl enable docker.service`;

/** Each container has a new /proc, which lacks the clock speed that lab-uml.service adds for the kubelet. */
const ADD_CLOCK_SPEED = `cd ${DIRECTORY}
[ -e /run/lab/cpuinfo ] || exit 0
cp /run/lab/cpuinfo .
{ echo services:; printf '  %s: { volumes: ["./cpuinfo:/proc/cpuinfo:ro"] }\\n' m1 m2 m3; } >compose.override.yaml`;

/** A guest that has Debian's Docker, the node image and the compose file, and none of our packages. */
export class DockerHost {
  readonly machine: Machine;

  private constructor(machine: Machine) {
    this.machine = machine;
  }

  static async boot(cluster: Cluster): Promise<DockerHost> {
    const { stdout: image } = await execa(process.execPath, [join(REPOSITORY, "tools/images/build-node.ts")]);
    await cluster.boot("--no-wait");
    const machine = await cluster.lab.machine(1);
    await machine.start();
    if (!cluster.spec.reuse) {
      await machine.waitBooted();
      await machine.run(["sh", "-ec", MAKE_PLAIN]);
      // Resets the kernel settings and packet rules of our packages.
      await machine.stop();
      await machine.start();
      await machine.waitBooted();
      await machine.run(["dd", `of=${IMAGE}`, "bs=4M", "iflag=fullblock"], {
        stdin: createReadStream(image),
      });
    }
    const { stdout: files } = await execa("tar", ["--create", "node/compose.yaml", "node/up.sh"], {
      cwd: join(REPOSITORY, "infra/containers"),
      encoding: "buffer",
    });
    await machine.run(["tar", "--extract", "--directory=/root"], { stdin: files });
    await machine.run(["sh", "-ec", ADD_CLOCK_SPEED]);
    return new DockerHost(machine);
  }

  /** Runs the script of `make compose` on a terminal, and returns its output. */
  up(nodes: number): Promise<string> {
    const command = `${DIRECTORY}/up.sh ${IMAGE} ${nodes}`;
    return this.machine.run(["script", "--quiet", "--return", "--command", command, "/root/up.log"]);
  }

  async compose(...args: readonly string[]): Promise<string> {
    return (await this.machine.run(["env", `--chdir=${DIRECTORY}`, "docker", "compose", ...args])).trim();
  }

  /** Runs a command that has to succeed on a node. */
  run(node: string, ...argv: readonly string[]): Promise<string> {
    return this.compose("exec", "-T", node, ...argv);
  }
}
