import { expect } from "chai";
import * as fc from "fast-check";
import { sshPorts, type SshFacts } from "../src/index.ts";

const NOTHING: SshFacts = {
  effective: undefined,
  configuration: undefined,
  sockets: undefined,
  waiting: undefined,
};
/** A line of `ss -Hltnpe`. */
const line = (
  address: string,
  holders: string,
  more = "ino:36399 sk:2 cgroup:/system.slice/ssh.service <->",
) => `LISTEN 0      128    ${address} 0.0.0.0:* users:(${holders}) ${more}\n`;
const SSHD = '("sshd",pid=845,fd=3)';

const ROWS: readonly {
  readonly name: string;
  readonly facts: Partial<SshFacts>;
  readonly ports: readonly number[];
}[] = [
  { name: "no source is available", facts: {}, ports: [22] },
  {
    name: "sshd reports its port",
    facts: { effective: "port 2222\naddressfamily any\nlistenaddress [::]:2222\n" },
    ports: [2222],
  },
  { name: "sshd reports several ports", facts: { effective: "port 22\nport 2022\n" }, ports: [22, 2022] },
  {
    name: "a port appears only in a listen address",
    facts: { effective: "listenaddress 10.0.0.7:2022\nlistenaddress [fe80::1%eth0]:2023\n" },
    ports: [2022, 2023],
  },
  {
    name: "systemd listens for sshd",
    facts: { effective: "port 22\n", sockets: "Listen=[::]:2200 (Stream)\nListen=0.0.0.0:2201 (Stream)\n" },
    ports: [22, 2200, 2201],
  },
  {
    name: "a socket of another kind",
    facts: { sockets: "Listen=/run/ssh.sock (Stream)\nListen=[::]:53 (Datagram)\n" },
    ports: [22],
  },
  {
    name: "sshd -T fails: uses its files and port 22",
    facts: { configuration: "# Port 99\nPort 2222\n  port=2223\nMatch all\n" },
    ports: [22, 2222, 2223],
  },
  {
    name: "sshd -T succeeds: ignores its files",
    facts: { effective: "port 2222\n", configuration: "Port 22\n" },
    ports: [2222],
  },
  {
    name: "sshd has not restarted since its port was changed",
    facts: { effective: "port 2222\n", waiting: line("0.0.0.0:22", SSHD) + line("[::]:22", SSHD) },
    ports: [22, 2222],
  },
  {
    name: "sshd listens on a scoped address, with a socket from systemd",
    facts: {
      effective: "port 22\n",
      waiting: line("[fe80::1]%eth0:2022", `${SSHD},("systemd",pid=1,fd=49)`) + line("*:2023", SSHD),
    },
    ports: [22, 2022, 2023],
  },
  {
    name: "ignores the sockets of other processes",
    facts: {
      effective: "port 2222\n",
      waiting:
        line("0.0.0.0:9090", '("systemd",pid=1,fd=50)') +
        line("0.0.0.0:80", '("not-sshd",pid=7,fd=5)') +
        "LISTEN 0      128    0.0.0.0:2024  0.0.0.0:* ino:166 sk:1 cgroup:/ <->\n",
    },
    ports: [2222],
  },
  {
    name: "ignores ports that sshd forwards for logged-in users",
    facts: {
      effective: "port 2222\n",
      waiting:
        line("0.0.0.0:6443", SSHD, "uid:1000 ino:9 sk:3 cgroup:/ <->") +
        line("127.0.0.1:6010", SSHD) +
        line("[::1]:6010", SSHD),
    },
    ports: [2222],
  },
  { name: "ignores invalid ports", facts: { effective: "port 0\nport 70000\nport x\n" }, ports: [22] },
];

describe("sshPorts", () => {
  for (const { name, facts, ports } of ROWS) {
    it(name, () => expect(sshPorts({ ...NOTHING, ...facts })).to.deep.equal(ports));
  }

  it("returns at least one valid port for any input", async () => {
    await fc.assert(
      fc.property(fc.option(fc.string(), { nil: undefined }), fc.string(), (effective, text) => {
        const ports = sshPorts({ effective, configuration: text, sockets: text, waiting: text });
        expect(ports).to.not.be.empty;
        expect(ports.every((port) => Number.isInteger(port) && port >= 1 && port <= 65_535)).to.equal(true);
      }),
    );
  });
});
