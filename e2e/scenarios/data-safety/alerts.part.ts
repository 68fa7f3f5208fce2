/** Alerts by mail, to a server on the lab's LAN. Other parts may run between the two, and cut a node's power. */
import { ALERTMANAGER_PORTS, type MemberList } from "@cluster-os/api";
import type { Lab, Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { must, patch } from "../../support/cluster-os.ts";
import { labNodes } from "../../support/machines.ts";
import { startMailServer, type MailServer } from "../../support/mail-server.ts";
import { eventually, MINUTE_MS } from "../../support/scenario.ts";

const KEY = "/run/cluster-os-monitoring/alertmanager/key.pem";

let mailServer: MailServer | undefined;

async function stopMailServer(): Promise<void> {
  await mailServer?.[Symbol.asyncDispose]();
  mailServer = undefined;
}

/** The mail server runs until the second part, or until the end of the run. */
async function setUpMail(lab: Lab, { test }: Mocha.Context): Promise<MailServer> {
  let root = test?.parent;
  while (root?.parent) root = root.parent;
  root?.afterAll(stopMailServer);
  mailServer ??= await startMailServer(lab);
  const output = await must([
    "alerts",
    "setup",
    "email",
    "--to=ada@example.org",
    `--smtp=${mailServer.address}`,
    "--no-tls",
  ]);
  expect(output).to.include("email: delivered");
  return mailServer;
}

function setAlerts(alerts: object | null): Promise<void> {
  return eventually(
    "spec.alerts",
    () => patch("clusterconfiguration", "cluster", { spec: { alerts } }),
    3 * MINUTE_MS,
  );
}

/** Leaves the receiver set up, for {@link alertsForDeadNode}. */
export function alertsSetup(lab: Lab): void {
  it("`status` shows that alerts have no receiver", async () => {
    await setAlerts(null);
    await eventually("the line", async () =>
      expect(await must(["status"])).to.include("Alerts are not sent"),
    );
  });

  it("`alerts setup` delivers a mail", async function () {
    expect((await setUpMail(lab, this)).received()).to.include("Subject: Cluster-OS: Test");
  });

  it("`alerts test` on another server delivers one too, and names an invalid rule", async () => {
    await setAlerts({ rules: [{ alert: "Broken", expr: "up ==" }] });
    try {
      const { exitCode, stdout, stderr } = await (
        await lab.machine(2)
      ).exec(["cluster-os", "alerts", "test"]);
      expect(stdout, stdout + stderr).to.match(/^email: delivered.*\nproblem: correct the rule Broken.*\n$/);
      expect(exitCode).to.equal(1);
    } finally {
      await setAlerts({ rules: null });
    }
  });

  it("the Alertmanagers form one cluster, and a user can neither reach it nor read its key", async () => {
    const { machine, meshAddress } = (await labNodes(lab))[0] ?? expect.fail("the lab is down");
    const curl = [
      "curl",
      "-sSk",
      "--max-time",
      "20",
      `https://${meshAddress}:${ALERTMANAGER_PORTS.api}/metrics`,
    ];
    await eventually("three members", async () => {
      const metrics = await machine.run([...curl, "--cert", KEY]);
      expect(/^alertmanager_cluster_members (\d+)/m.exec(metrics)?.[1]).to.equal("3");
    });
    const asUser = (argv: readonly string[]) => machine.exec(["runuser", "-u", "ada", "--", ...argv]);
    expect((await asUser(curl)).stderr).to.match(/^curl: \(\d+\)/);
    expect((await asUser(["cat", KEY])).stderr).to.include("Permission denied");
    const bind = `import socket; socket.socket().bind(("127.0.0.1", ${ALERTMANAGER_PORTS.api}))`;
    expect((await asUser(["python3", "-c", bind])).stderr).to.include("Permission denied");
  });
}

/** Uses the node that is off, or else kills one. Afterwards, it starts that node and removes the receiver. */
export function alertsForDeadNode(lab: Lab): void {
  it("a mail names the dead node and the remedy", async function () {
    const machines = await lab.machines();
    const states = await Promise.all(machines.map((machine) => machine.status()));
    const off = machines.find((_, index) => !states[index]?.isRunning);
    const victim = off ?? (await lab.machine(machines.length));
    try {
      const { received } = mailServer ?? (await setUpMail(lab, this));
      if (!off) await victim.kill();
      const name = await missingNode(machines.filter(({ number }) => number !== victim.number));
      // The last line, because the node may have been off before.
      const latest = (): string | undefined =>
        received()
          .split("\n")
          .findLast((line) => line.includes(`${name} does not respond`));
      await eventually(
        "the mail",
        async () =>
          expect(latest(), received()).to.match(
            new RegExp(`^${name} does not respond; check its power and network`),
          ),
        4 * MINUTE_MS,
      );
    } finally {
      await victim.start();
      await stopMailServer();
      await setAlerts(null);
    }
  });
}

async function missingNode(survivors: readonly Machine[]): Promise<string> {
  const names = await Promise.all(survivors.map(async (machine) => (await machine.run(["hostname"])).trim()));
  const members = JSON.parse(await must(["members", "-o", "json"])) as MemberList;
  const missing = members.find(({ name, status }) => status !== "removed" && !names.includes(name));
  return missing?.name ?? expect.fail("every member is running");
}
