import { expect } from "chai";
import { scaleHostTimeouts, type Command, type Host } from "../src/drivers/index.ts";
import { execute } from "../src/drivers/host/programs.ts";
import { pollOn } from "../src/drivers/host/timeouts.ts";

describe("scaleHostTimeouts", () => {
  const signal = new AbortController().signal;
  const commands: Command[] = [];
  const host = {
    patience: 1,
    run: (command: Command) => {
      commands.push(command);
      return Promise.resolve({ exitCode: 0, stdout: "", stderr: "" });
    },
    readFile: () => Promise.resolve("content"),
  } as unknown as Host;

  it("scales each command's timeout, and changes nothing else", async () => {
    const scaled = scaleHostTimeouts(host, 6);
    await scaled.run({ file: "true", args: [], timeoutMs: 1000 }, signal);
    expect(commands.map(({ timeoutMs }) => timeoutMs)).to.deep.equal([6000]);
    expect(scaled.patience).to.equal(6);
    expect(await scaled.readFile("/x")).to.equal("content");
  });

  it("reports the scaled time of a command that did not finish", async () => {
    const run = () => Promise.resolve({ exitCode: undefined, stdout: "", stderr: "" });
    const context = { host: scaleHostTimeouts({ ...host, run }, 6) };
    expect(await execute(context, "sync", [], signal).catch(String)).to.include("within 180 s");
  });

  it("makes a poll wait longer and check less often", async () => {
    let checks = 0;
    const wait = { what: "nothing", timeoutMs: 10, everyMs: 5 };
    const message = await pollOn(scaleHostTimeouts(host, 20), () => ++checks < 0, wait).catch(String);
    expect(message).to.include("timed out after 0.2 s");
    expect(checks).to.be.within(2, 4);
  });

  it("returns the host itself for a scale of 1", () => expect(scaleHostTimeouts(host, 1)).to.equal(host));
});
