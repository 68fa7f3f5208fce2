import { expect } from "chai";
import { applyExample } from "../../support/cluster-os.ts";
import { asUser, onMachine, USER, waitForUser } from "../../support/slurm.ts";
import type { LanCluster } from "./lan-cluster.ts";

/** Open MPI and PRRTE may read their parameter files instead of variables, so the MPI rings below test them. */
const VARIABLES = ["UCX_NET_DEVICES", "GLOO_SOCKET_IFNAME", "NCCL_SOCKET_IFNAME"];
const USER_CHOICE = [...VARIABLES, "OMPI_MCA_btl_tcp_if_include"].map((name) => `${name}=eth0`);

/** The time limit stops a job that hangs. */
const JOB = ["--chdir=/tmp", "--time=1"];
const ON_ALL_NODES = [...JOB, "--nodes=3", "--ntasks=3"];

/** A megabyte travels around the ranks: Open MPI spreads a message that large over every interface it has chosen. */
const RING = `
from mpi4py import MPI
world = MPI.COMM_WORLD
after, before = (world.rank + 1) % world.size, (world.rank - 1) % world.size
hosts, payload = ([], bytes(2**20)) if world.rank == 0 else world.recv(source=before)
world.send((hosts + [MPI.Get_processor_name()], payload), dest=after)
if world.rank == 0:
    hosts, payload = world.recv(source=before)
    print(len(payload), *hosts)
`;

/** The usual rendezvous of distributed training. The other node prints the name that it called and the address that responded. */
const RENDEZVOUS = `
import socket, subprocess, time
first = subprocess.check_output(["scontrol", "show", "hostnames"], text=True).split()[0]
if socket.gethostname() == first:
    socket.create_server((first, 29500)).accept()[0].sendall(b"welcome")
else:
    while True:
        try:
            connection = socket.create_connection((first, 29500))
            break
        except ConnectionRefusedError:
            time.sleep(0.2)
    print(first, connection.getpeername()[0], connection.recv(7).decode())
`;

export function describeJobs({ lab, nodes }: LanCluster): void {
  before("a user is declared", async () => {
    await applyExample("slurmcluster.yaml");
    await waitForUser(await lab.machines());
  });

  for (const [name, launcher] of [
    ["srun", ["srun", "--mpi=pmix", ...ON_ALL_NODES]],
    ["mpirun", ["salloc", "--quiet", ...ON_ALL_NODES, "mpirun"]],
  ] as const) {
    it(`an mpi4py ring over three nodes completes under ${name}`, async () => {
      const printed = await asUser(1, ...launcher, "python3", "-c", RING);
      const [bytes, ...hosts] = printed.split("\n").at(-1)?.split(" ") ?? [];
      expect(Number(bytes)).to.equal(2 ** 20);
      expect(hosts).to.have.members(nodes().map((node) => node.name));
    });
  }

  it("a job connects to the first name of `scontrol show hostnames` over the mesh", async () => {
    const printed = await asUser(1, "srun", ...JOB, "--nodes=2", "--ntasks=2", "python3", "-c", RENDEZVOUS);
    expect(printed).to.be.oneOf(nodes().map(({ name, meshAddress }) => `${name} ${meshAddress} welcome`));
  });

  it("UCX, Gloo and NCCL use the mesh interface in a job", async () => {
    for (const { name } of nodes())
      expectMeshInterface(await asUser(1, "srun", ...JOB, `--nodelist=${name}`, "printenv"));
  });

  it("UCX, Gloo and NCCL use the mesh interface in a login shell", async () => {
    for (const { machine } of nodes())
      expectMeshInterface(await onMachine(machine.number, "su", "-", USER, "-c", "printenv"));
  });

  it("a job and a login shell keep the interface that the user chose", async () => {
    for (const command of [
      ["srun", ...JOB, "printenv"],
      ["bash", "--login", "-c", "printenv"],
    ]) {
      const environment = await asUser(1, "env", ...USER_CHOICE, ...command);
      expect(environment.split("\n"), command.join(" ")).to.include.members(USER_CHOICE);
    }
  });
}

/** NCCL takes a leading "=" for an exact match. */
function expectMeshInterface(environment: string): void {
  for (const name of VARIABLES) expect(environment).to.match(new RegExp(`^${name}==?(.*,)?cos0(,.*)?$`, "m"));
}
