import { once } from "node:events";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { connect } from "node:tls";
import { AlertSettings } from "@cluster-os/api";
import { generateSharedTlsKey, waitFor } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { callAlertmanager } from "../../src/monitoring/alerts/client.ts";
import { testDelivery, type DeliveryTest } from "../../src/monitoring/alerts/delivery.ts";
import { planReceivers } from "../../src/monitoring/alerts/receivers.ts";
import { alertmanagerFiles, HEARTBEAT_ALERT, TLS_NAME } from "../../src/monitoring/alerts/render.ts";
import { describeFailingRules } from "../../src/monitoring/alerts/rules.ts";
import { getText } from "../../src/monitoring/http.ts";
import { prometheusConfig } from "../../src/monitoring/prometheus-config.ts";
import { Debian, REPOSITORY } from "./debian.ts";

const PASSWORD = 'p"ä$s {{ word';
/** Requires STARTTLS and a login, and prints its port and every mail. */
const MAIL_SERVER = `import asyncio, ssl, sys
from aiosmtpd.handlers import Debugging
from aiosmtpd.smtp import SMTP
tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
tls.load_cert_chain(sys.argv[1])
check = lambda _, user, password: (user, password) == (b"ada", sys.argv[2].encode())
SMTP.AuthLoginUsernameChallenge, SMTP.AuthLoginPasswordChallenge = "Username:", "Password:"
loop = asyncio.new_event_loop()
session = lambda: SMTP(Debugging(), hostname="mail", tls_context=tls, auth_required=True, auth_callback=check)
print("port", loop.run_until_complete(loop.create_server(session, "127.0.0.1", 0)).sockets[0].getsockname()[1])
loop.run_forever()`;

/** On 127.0.0.1, another test's socket could take a free port before the server has started. */
const HOST = "127.0.90.93";

async function freeAddress(): Promise<string> {
  await using server = createServer();
  await once(server.listen(0, HOST), "listening");
  return `${HOST}:${(server.address() as AddressInfo).port}`;
}

describe("alerts, with Debian's Alertmanager, Prometheus and aiosmtpd", function () {
  this.timeout(240_000);
  const debian = new Debian();
  const { signal } = new AbortController();
  const key = generateSharedTlsKey(TLS_NAME);
  const path = (name: string): string => join(debian.directory, name);
  const until = <T>(what: string, check: () => Promise<T | false> | T | false | undefined) =>
    waitFor<T>(check, { what, timeoutMs: 100_000 });
  const posts: { url: string; body: string }[] = [];
  const postedTo = (name: string): string =>
    posts.flatMap(({ url, body }) => (url.startsWith(`/200/${name}`) ? body : [])).join();
  /** Responds with the status that the path starts with. */
  const web = createServer((request, response) => {
    const { url = "" } = request;
    void text(request).then((body) => {
      posts.push({ url, body });
      response.writeHead(Number(url.slice(1, 4)), { location: "/200/login" }).end("ok");
    });
  });
  const urlOf = (rest: string): string => `http://127.0.0.1:${(web.address() as AddressInfo).port}/${rest}`;
  let mail: () => string;
  let settings: AlertSettings;
  let first: DeliveryTest & { gossip: string };
  let prometheus: string;

  /** Uses the unit's arguments, with shorter waits. */
  async function startAlertmanager(server: string, secret: Record<string, string>, peers: string[] = []) {
    const directory = path(server);
    const [api, gossip] = await Promise.all([freeAddress(), freeAddress()]);
    const { receivers } = planReceivers({ settings, secret, directory });
    const files = alertmanagerFiles({ receivers, key, directory, api, gossip, peers });
    await mkdir(directory);
    for (const [name, content] of Object.entries(files))
      await writeFile(join(directory, name), content.replace('"group_wait":"15s"', '"group_wait":"0s"'));
    const unit = await readFile(join(REPOSITORY, "infra/systemd/cluster-os-alertmanager.service"), "utf8");
    const args = `${files["arguments"]} ${unit}`
      .replace("/var/lib/cluster-os-alertmanager", directory)
      .replaceAll(/(settle|peer)-timeout=\w+/g, "$1-timeout=100ms")
      .match(/--\S+/g);
    const log = debian.start(debian.command("prometheus-alertmanager", args ?? []), {
      SSL_CERT_FILE: path("mail.pem"),
    });
    return {
      api,
      gossip,
      key,
      signal,
      server,
      receivers: receivers.map(({ name }) => name),
      readLog: async () => log(),
    };
  }

  async function startPrometheus(): Promise<void> {
    const rules = [
      { alert: "Clash", expr: '{__name__=~"up|scrape_samples_scraped"} + 1' },
      {
        alert: "Hot",
        expr: 'up{job="alertmanager"} == 1',
        annotations: { summary: "<!channel> is hot; cool it" },
      },
      { alert: HEARTBEAT_ALERT, expr: "vector(1)" },
    ];
    await writeFile(path("rules"), JSON.stringify({ groups: [{ name: "a", rules }] }));
    prometheus = await freeAddress();
    const alertmanagers = { own: first.api, others: [], directory: path("n-a") };
    const config = prometheusConfig({
      name: "n-a",
      discovery: prometheus,
      ruleFiles: [path("rules")],
      alertmanagers,
    });
    await writeFile(path("config"), config.replaceAll(/"\d\ds"/g, '"1s"'));
    const args = [
      `--config.file=${path("config")}`,
      `--storage.tsdb.path=${path("data")}`,
      `--web.listen-address=${prometheus}`,
      "--rules.alert.resend-delay=2s",
    ];
    debian.start(debian.command("prometheus", args));
  }

  before(async () => {
    await once(web.listen(0, "127.0.0.1"), "listening");
    await writeFile(path("mail.pem"), generateSharedTlsKey("localhost"));
    mail = debian.start(
      debian.command("python3", ["-BuXutf8", "-c", MAIL_SERVER, path("mail.pem"), PASSWORD]),
    );
    const port = Number(await until("the mail server", () => /^port (\d+)\n/m.exec(mail())?.[1]));
    const email = { host: "localhost", port, to: ["ada@example.org", "o'neil@example.org"] };
    const others = { ntfy: true, slack: true, webhook: true, heartbeat: true };
    settings = AlertSettings.parse({ email, ...others });
    const urls = Object.fromEntries(
      Object.keys(others).map((name) => [`${name}Url`, `${urlOf(`200/${name}`)}\n`]),
    );
    first = await startAlertmanager("n-a", { ...urls, smtpUsername: "ada", smtpPassword: PASSWORD });
    await startPrometheus();
  });
  after(() => web.close().closeAllConnections());

  it("a test reaches every receiver, each time", async () => {
    const delivered = ["email", "ntfy", "slack", "webhook", "heartbeat"].map((receiver) => ({ receiver }));
    expect(await testDelivery(first)).to.deep.equal(delivered);
    expect(await testDelivery(first)).to.deep.equal(delivered);
    expect(mail().match(/^Subject: Cluster-OS: Test$/gm)).to.have.length(2);
    expect(posts.filter(({ body }) => body.includes("a test from n-a"))).to.have.length(8);
  });

  it("a test reports each receiver's error, and no secret is logged", async () => {
    const broken = await startAlertmanager("n-b", {
      smtpUsername: "ada",
      smtpPassword: "s3cret",
      ntfyUrl: urlOf("302/s3cret"),
      slackUrl: urlOf("403/s3cret"),
      webhookUrl: urlOf("500/s3cret"),
      heartbeatUrl: urlOf("200/s3cret").replace("http:", "https:"),
    });
    const errors = (await testDelivery(broken)).map(({ error }) => error).join("\n");
    expect(errors).to.match(/535.*\n.*302.*\n.*403.*\n.*500.*\n.*HTTP response to HTTPS/);
    expect(errors + (await broken.readLog())).not.to.include("s3cret");
  });

  it("a missing or invalid URL stops no other receiver", () => {
    const secret = { ntfyUrl: urlOf(""), slackUrl: "s3cret", webhookUrl: urlOf("") };
    const { receivers, problems } = planReceivers({ settings, secret, directory: "" });
    expect(receivers.map(({ name }) => name)).to.deep.equal(["email", "webhook"]);
    expect(problems.join())
      .to.match(/topic.*must be one URL.*is missing/)
      .and.not.include("s3cret");
  });

  it("the API and the gossip require the servers' key", async () => {
    const other = generateSharedTlsKey(TLS_NAME);
    for (const address of [first.api, first.gossip])
      for (const identity of [{}, { key: other, cert: other }]) {
        const socket = connect(Number(address.split(":")[1]), HOST, {
          ca: key,
          servername: TLS_NAME,
          ...identity,
        });
        expect(await text(socket).catch(String)).to.match(/alert (certificate required|unknown ca)/);
      }
    await startAlertmanager("n-c", {}, [first.gossip]);
    await until("the peer", async () =>
      (await callAlertmanager(first, "/metrics")).includes("alertmanager_cluster_members 2"),
    );
  });

  it("Prometheus's alerts reach the receivers as text beside a failing rule, and its heartbeat does not", async () => {
    await until("the mail", () => mail().includes("<!channel> is hot; cool it"));
    await until("Slack's message", () => postedTo("slack").includes("lt;!channel"));
    await until("the heartbeat", () => postedTo("heartbeat").includes(HEARTBEAT_ALERT));
    expect(mail() + postedTo("slack")).not.to.include(HEARTBEAT_ALERT);
    expect(postedTo("heartbeat")).not.to.include("Hot");
    const query = (rest: string) => getText(`http://${prometheus}/api/v1/${rest}`, signal);
    expect(await query("alertmanagers")).to.include(first.api);
    await until("the failing rule", async () =>
      /Clash: .*same labelset/.test(describeFailingRules(await query("rules?exclude_alerts=true")).join()),
    );
  });
});
