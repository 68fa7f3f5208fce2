import { expect } from "chai";
import { scaleHostTimeouts, type Command, type Host } from "../src/drivers/index.ts";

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

  it("returns the host itself for a scale of 1", () => expect(scaleHostTimeouts(host, 1)).to.equal(host));
});
