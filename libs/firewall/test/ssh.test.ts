import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect } from "chai";
import { sshPorts } from "../src/index.ts";
import { readSshFacts } from "../src/drivers/index.ts";

/** Listens on an ephemeral port under the name sshd, and prints the port. */
const PROGRAM = `
  process.title = "sshd";
  const server = require("node:net").createServer().listen(0, "0.0.0.0", () => console.log(String(server.address().port)));`;

if (process.geteuid?.() !== 0)
  it("sshd's listening sockets are not tested here: only root can see a socket's process");
else {
  it("finds an sshd that listens on a port other than the configured one", async () => {
    const sshd = spawn(process.execPath, ["-e", PROGRAM], { stdio: ["ignore", "pipe", "inherit"] });
    try {
      const [port] = (await once(sshd.stdout, "data")) as [Buffer];
      expect(sshPorts(await readSshFacts())).to.include(Number(port));
    } finally {
      sshd.kill("SIGKILL");
    }
  });
}
