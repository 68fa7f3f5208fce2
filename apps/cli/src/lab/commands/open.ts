import { once } from "node:events";
import { createServer, type AddressInfo, type Server, type Socket } from "node:net";
import { CommandError } from "@cluster-os/std";
import type { LabMachine } from "../../cluster/hosts.ts";
import { hasJupyter } from "../../cluster/jupyter.ts";
import { command } from "../../command-line/command.ts";
import { parseWhole } from "../../command-line/parse.ts";
import { describeLogin, OPEN_PORT } from "../../commands/status/jupyter.ts";
import type { LabCommand, LabContext } from "../control.ts";

const HTTPS_PORT = 443;

export const open: LabCommand = command({
  summary: "forward the lab's JupyterHub page to a loopback port of this host",
  details: ["It runs until Ctrl-C. Each connection goes to the first machine that is running."],
  flags: { "--port N": `the port on 127.0.0.1 (default ${OPEN_PORT}); 0 picks a free one` },
  async run({ flags }, context) {
    const port = parseWhole(flags.port ?? String(OPEN_PORT), "--port", 0, 65_535);
    await once(await forwardPage(port, context), "close");
  },
});

export async function forwardPage(port: number, context: LabContext): Promise<Server> {
  const { stdout, stderr, program } = context;
  const machine = await firstRunning(context);
  if (!(await hasJupyter(machine)))
    throw new CommandError("this lab was started without the package cluster-os-jupyter", {
      hint: `${program} down, then ${program} up --features all`,
    });
  const login = await describeLogin(machine, context);
  const forward = async (socket: Socket): Promise<void> => {
    socket.on("error", () => socket.destroy());
    try {
      await (await firstRunning(context)).connect(HTTPS_PORT, socket);
    } catch (error) {
      stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
      socket.destroy();
    }
  };
  const server = createServer({ noDelay: true }, (socket) => void forward(socket));
  await once(server.listen(port, "127.0.0.1"), "listening").catch((cause: unknown) => {
    throw new CommandError(`cannot listen on 127.0.0.1:${port}`, { hint: `${program} open --port 0`, cause });
  });
  const url = `https://localhost:${(server.address() as AddressInfo).port}`;
  stdout.write(`JupyterHub is at ${url} until you press Ctrl-C.\n${login}`);
  return server;
}

async function firstRunning({ lab, program }: LabContext): Promise<LabMachine> {
  for (const machine of await lab.machines()) if (await machine.isRunning()) return machine;
  throw new CommandError("no lab machine is running", { hint: `${program} up` });
}
