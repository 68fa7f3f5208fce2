import { Readable } from "node:stream";
import { OVERVIEW_PATH, type AlertTestReport } from "@cluster-os/api";
import { expect } from "chai";
import { describeOverview } from "../src/cluster/overview.ts";
import { parse } from "../src/command-line/parse.ts";
import { loadTree } from "../src/command-line/tree.ts";
import { readSecret } from "../src/commands/alerts/read-secret.ts";
import { parseSetup } from "../src/commands/alerts/receiver.ts";
import { CHECKOUT_COMMANDS } from "../src/lab/commands.ts";
import { FakeMachine, type } from "./support.ts";

describe("alerts", () => {
  const stderr = { write: () => undefined, isTerminal: false, columns: 80 };
  const setup = async (line: string, input = "") => {
    const { args, flags } = parse(
      await loadTree(CHECKOUT_COMMANDS, "alerts"),
      `alerts setup ${line}`.split(" "),
    );
    return parseSetup(args[0] ?? "", flags, (what) => readSecret(what, Readable.from([input]), stderr));
  };

  it("derives the encryption and the sender, and reads a password file from Windows", async () => {
    const { setting, secret } = await setup(
      "email --to a@x.org,b@x.org --smtp x.org:465 --user me@x.org",
      "\uFEFFp w\r\n",
    );
    expect(setting).to.deep.equal({
      to: ["a@x.org", "b@x.org"],
      host: "x.org",
      port: 465,
      encryption: "TLS",
      sender: "me@x.org",
    });
    expect(secret).to.deep.equal({ smtpUsername: "me@x.org", smtpPassword: "p w" });
  });

  for (const [line, input, error] of [
    ["pager", "", "name a receiver"],
    ["email --to a@x.org", "", "needs --to ADDRESS and --smtp"],
    ["email --to {{a}}@x.org --smtp x.org", "", "--to: must be a plain mail address"],
    ["email --to a@x.org --smtp smtp://x.org", "", "--smtp: host must be"],
    ["email --to a@x.org --smtp x.org --no-tls --user a", "", "never sent unencrypted"],
    ["slack https://x.org/s3cret", "", "enter the URL at the prompt"],
    ["slack", "x.org/s3cret", "starts with https://"],
    ["ntfy", "https://x.org", "must end with a topic"],
    ["webhook", "\n", "no webhook URL was entered"],
  ] as const)
    it(`rejects \`setup ${line}\``, async () => {
      expect(await setup(line, input).catch(String))
        .to.include(error)
        .and.not.include("s3cret");
    });

  it("`test` fails with a receiver's error or a problem", async () => {
    const run = async (change: Partial<AlertTestReport>) => {
      const machine = new FakeMachine(1);
      const report = { server: "n-a", deliveries: [{ receiver: "ntfy" }], problems: [], ...change };
      const api = { ...(await machine.api()), testAlerts: async () => report };
      return type("alerts test", { localHost: Object.assign(machine, { api: async () => api }) });
    };
    expect(await run({})).to.include({ exitCode: 0, stdout: "ntfy: delivered from n-a\n" });
    expect(await run({ deliveries: [{ receiver: "email", error: "535" }] })).to.include({
      exitCode: 1,
      stdout: "email: failed: 535\n",
    });
    expect(await run({ deliveries: [], problems: ["why"] })).to.include({
      exitCode: 1,
      stdout: "problem: why\n",
    });
  });

  it("`status` has a line while alerts are known to reach no administrator", async () => {
    const hasLine = async (receivers: string[] | undefined): Promise<boolean> => {
      const machine = new FakeMachine(1);
      machine.capture = async (argv) => ({
        exitCode: Number(!argv.includes(OVERVIEW_PATH)),
        stdout: JSON.stringify({ at: 0, receivers }),
        stderr: "",
      });
      return (await describeOverview(machine, 0)).includes("alerts setup");
    };
    expect(await Promise.all([[], ["heartbeat"], ["email"], undefined].map(hasLine))).to.deep.equal([
      true,
      true,
      false,
      false,
    ]);
  });
});
