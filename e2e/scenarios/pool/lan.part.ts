import { createReadStream } from "node:fs";
import { join } from "node:path";
import type { Lab } from "@cluster-os/lab";
import { expect } from "chai";
import { execa } from "execa";
import { labNodes, type LabNode } from "../../support/machines.ts";
import { eventually, MINUTE_MS } from "../../support/scenario.ts";
import { runAs } from "../../support/users.ts";

const DASK = join(import.meta.dirname, "dask");
const LIBRARIES = join(import.meta.dirname, "../hpc/workflows/libraries.sh");
/** On the nodes' own disks, because the lab's shared file system is slow for many files. */
const VENV = "/opt/dask";
const PORT = 18_786;
const UNIT = "lan-address-server";
/** Responds with each client's address. */
const SERVER = `import socket, sys
server = socket.create_server((sys.argv[1], ${PORT}))
while True:
    connection, (address, _) = server.accept()
    connection.sendall(address.encode())
    connection.close()`;

export function lanAddresses(lab: Lab): void {
  it("a user reaches a server on another node's LAN address, and the LAN does not", async () => {
    const [server, client] = await twoNodes(lab);
    const address = await lanAddressOf(server);
    const connect = `timeout 3 bash -c 'cat </dev/tcp/${address}/${PORT}'`;
    await server.machine.run([
      "systemd-run",
      "--collect",
      `--unit=${UNIT}`,
      "--uid=ada",
      "python3",
      "-c",
      SERVER,
      address,
    ]);
    try {
      await eventually("ada's connection", async () => {
        expect((await runAs(client.machine, "ada", connect)).stdout).to.equal(await lanAddressOf(client));
      });
      // Root's connections use the LAN.
      for (const host of [client.machine, lab.laptop()])
        expect(
          (await host.run(["sh", "-c", `${connect}; echo $?`])).trim(),
          "the exit code of timeout",
        ).to.equal("124");
    } finally {
      await server.machine.exec(["systemctl", "stop", UNIT]);
    }
  }).timeout(2 * MINUTE_MS);

  it("dask-jobqueue gets a worker on another node without an interface option", async () => {
    const [login, compute] = await twoNodes(lab);
    const machines = [login.machine, compute.machine];
    const { stdout: archive } = await execa(LIBRARIES, [DASK]);
    const install = `umask 022; python3 -m venv --without-pip ${VENV}; tar -x -C ${VENV}/lib/python3*/site-packages; chown -R ada ${VENV}`;
    try {
      await Promise.all(
        machines.map((machine) => machine.run(["sh", "-ec", install], { stdin: createReadStream(archive) })),
      );
      await login.machine.run(["sh", "-ec", `umask 022; cat >${VENV}/cluster.py`], {
        stdin: createReadStream(join(DASK, "cluster.py")),
      });
      const script = `cd ${VENV} && timeout ${140 * login.machine.slowness} ${VENV}/bin/python cluster.py ${compute.name}`;
      const { stdout, stderr } = await runAs(login.machine, "ada", script);
      const worker = await compute.machine.exec(["sh", "-c", `cat ${VENV}/slurm-*.out`]);
      expect(stdout.trim().replace(/:\d+ /, " "), `${stderr}\n${worker.stdout}`).to.equal(
        `tcp://${await lanAddressOf(login)} ${compute.name}`,
      );
    } finally {
      await login.machine.exec(["scancel", "--user=ada", "--name=dask-worker"]);
      await Promise.all(machines.map((machine) => machine.exec(["rm", "-rf", VENV])));
    }
  }).timeout(4 * MINUTE_MS);
}

async function twoNodes(lab: Lab): Promise<readonly [LabNode, LabNode]> {
  const [first, second] = await labNodes(lab);
  return first && second ? [first, second] : expect.fail("the lab needs two nodes");
}

async function lanAddressOf({ machine }: LabNode): Promise<string> {
  return (await machine.lanAddress()) ?? expect.fail(`${machine.name} has no LAN address`);
}
