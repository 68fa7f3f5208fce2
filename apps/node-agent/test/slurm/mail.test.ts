import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { createServer, type AddressInfo, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { SlurmClusterSpecSchema } from "@cluster-os/api";
import { expect } from "chai";
import { execa } from "execa";
import { mailSettingsOf } from "../../src/roles/slurm/mail.ts";

const PROGRAM = join(import.meta.dirname, "../../../../infra/systemd/libexec/slurm-mail");
const SECRET = { data: { username: btoa("slurm"), password: btoa("hunter2") } };
const REPLIES: Readonly<Record<string, string>> = { data: "354 send", quit: "221 bye" };

/** An SMTP server without TLS. */
function serve(socket: Socket, received: string[]): void {
  let isInMessage = false;
  socket.write("220 relay\r\n");
  createInterface(socket).on("line", (line) => {
    received.push(line);
    if (isInMessage && line !== ".") return;
    isInMessage = line.toLowerCase() === "data";
    socket.write(`${REPLIES[line.toLowerCase()] ?? "250 ok"}\r\n`);
  });
}

async function send(relay: object, subject: string, recipients: string) {
  const received: string[] = [];
  await using server = createServer((socket) => serve(socket, received)).listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const mail = { host: "127.0.0.1", port, sender: "slurm@example.org", encryption: "None", ...relay };
  const directory = await mkdtemp(join(tmpdir(), "slurm-mail-"));
  const env = { SLURM_MAIL_SETTINGS: join(directory, "mail.json") };
  await writeFile(
    env.SLURM_MAIL_SETTINGS,
    mailSettingsOf(SlurmClusterSpecSchema.parse({ mail }), SECRET) ?? "",
  );
  const { stderr } = await execa(PROGRAM, ["-s", subject, recipients], { env, reject: false });
  await rm(directory, { recursive: true });
  return { stderr, session: received.join("\n") };
}

describe("slurm: the mail program", function () {
  this.timeout(60_000);

  it("completes a user name with the domain, and sends no login without encryption", async () => {
    const { stderr, session } = await send({ domain: "example.org" }, "Ended", "ada,bob@example.net");
    expect(stderr).to.equal("");
    expect(session).to.include("<ada@example.org>").and.include("<bob@example.net>").and.not.match(/^auth/im);
  });

  it("keeps a job's name within the subject", async () => {
    const { session } = await send({}, "a\nBcc: b =?utf-8?q?=0ACc:_c?=", "ada@example.org");
    expect(session)
      .to.include("Subject: a Bcc: b")
      .and.not.match(/^B?cc:/im);
  });

  it("rejects a recipient that is not an address", async () => {
    const { stderr, session } = await send({}, "Ended", "ada");
    expect(stderr).to.include("--mail-user");
    expect(session).to.equal("");
  });

  it("sends nothing to a relay that lacks the required encryption", async () => {
    const { stderr, session } = await send({ encryption: "StartTLS" }, "Ended", "ada@example.org");
    expect(stderr).to.include("STARTTLS").and.not.include("hunter2");
    expect(session).not.to.match(/^(auth|mail)/im);
  });
});
