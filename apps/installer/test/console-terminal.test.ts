import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { expect } from "chai";
import { waitFor } from "@cluster-os/std/drivers";
import { SERVING } from "./console-facts.ts";
import { CONFIG, KEY, LIBEXEC, NodeTree } from "./node-tree.ts";

const JOIN_KEY = Buffer.alloc(32, 7).toString("base64");

describe("console: the program in a pseudo-terminal", () => {
  it("follows a node from an invalid config file to Ready, and through a stop of bootstrap", async function () {
    this.timeout(600_000);
    using tree = new NodeTree();
    const secrets = `joinKey: ${JOIN_KEY}\nwifi: { ssid: Lab, password: top-secret }\n`;
    tree.write(CONFIG, `${secrets}expect: many\n`);
    tree.write("usr/lib/cluster-os/libexec/has-login", readFileSync(join(LIBEXEC, "has-login")), 0o755);
    // ttyS0 is a console without a port.
    tree.write("sys/class/tty/console/active", "ttyS0 ttyS1 tty0\n");
    tree.write("dev/ttyS1", "");
    for (const [name, content] of Object.entries({ device: "", type: "1\n", carrier: "0\n" }))
      tree.write(`sys/class/net/test0/${name}`, content);
    mkdirSync(join(tree.root, "run/cluster-os"), { recursive: true });

    const env = {
      ...process.env,
      NODE: process.execPath,
      MAIN: join(import.meta.dirname, "../src/console/main.ts"),
      ROOT: tree.root,
      SHELL: "/bin/sh",
    };
    const command = '"$NODE" --conditions=@cluster-os/source "$MAIN" --root "$ROOT"';
    const terminal = spawn("script", ["--quiet", "--return", "--command", command, "/dev/null"], { env });
    const closed = once(terminal, "close");
    let output = "";
    terminal.stdout.on("data", (bytes: Buffer) => (output += bytes.toString()));
    const shows = (text: string) => {
      const from = output.length;
      return waitFor(() => output.includes(text, from), {
        what: `"${text}" on the screen`,
        timeoutMs: 120_000,
      });
    };
    const bootstrap = createServer((_, response) => response.end(JSON.stringify(SERVING)));
    try {
      await Promise.all(["line 3: expect", "there is no WiFi card", "opens a root shell"].map(shows));
      terminal.stdin.write("typed keys");
      tree.write(CONFIG, secrets);
      tree.write("root/.ssh/authorized_keys", KEY);
      tree.write("run/cluster-os/ready.json", '{"status":"True"}');
      bootstrap.listen(join(tree.root, "run/cluster-os/bootstrap.sock"));
      await Promise.all([SERVING.name, "Ready", "for a login prompt"].map(shows));
      bootstrap.close();
      await shows("the bootstrap service to start");
      terminal.stdin.write("\x03");
      expect((await closed)[0]).to.equal(0);
    } finally {
      bootstrap.close();
      terminal.kill();
    }
    const serial = tree.read("dev/ttyS1");
    expect(serial.match(/^cluster-os: Status: Ready\r$/gm)).to.have.length(1);
    expect(serial.match(/no WiFi card/g)).to.have.length(1);
    for (const text of [JOIN_KEY, "top-secret", "typed keys"]) expect(output + serial).not.to.include(text);
  });
});
