import { expect } from "chai";
import { execa } from "execa";
import { loadTree } from "../src/command-line/tree.ts";
import { CHECKOUT_COMMANDS } from "../src/lab/commands.ts";
import { type } from "./support.ts";

/** What bash offers when Tab is pressed at the end of the line. */
async function offers(line: string): Promise<readonly string[]> {
  const { stdout: script } = await type("completion bash");
  const pressTab = `
    COMP_WORDS=(cluster-os "$@"); COMP_CWORD=$#
    read -r _ _ handler _ < <(complete -p cluster-os)
    "$handler"; echo "\${COMPREPLY[*]}"`;
  const { stdout, stderr } = await execa("bash", [
    "--norc",
    "-c",
    script + pressTab,
    "bash",
    ...line.split(" "),
  ]);
  expect(stderr).to.equal("");
  return stdout.split(" ").filter((word) => word !== "");
}

describe("shell completion", () => {
  const cases = {
    st: ["status", "storage", "start"],
    la: ["lab"],
    "lab ": ["up", "down", "open", "shell", "logs", "info", "kill", "start", "partition", "heal"],
    "lab up --no": ["--nodes", "--no-wait"],
    "up --network ": ["lan", "link-local"],
    "up --nodes ": [],
    "logs m1 --f": ["--follow"],
    "status --output ": ["text", "json"],
    "key r": ["rotate"],
    "key rotate r": [],
    "upgrade ": ["kubernetes", "status", "cancel"],
    "upgrade --d": ["--dry-run", "--debian"],
    "backup restore /home/ada -": ["--to", "--from", "--ignore-space", "--cancel", "--yes", "--help"],
    "key -o json ": ["rotate", "status"],
    "netboot s": ["start", "status", "stop"],
    "alerts setup s": ["slack"],
    "config check ": [],
    "help unc": ["uncordon"],
    "completion z": ["zsh"],
    "frobnicate ": [],
  };
  for (const [line, expected] of Object.entries(cases))
    it(`bash completes "${line}"`, async () => expect(await offers(line)).to.deep.equal(expected));

  it("bash offers every command", async () =>
    expect(await offers("")).to.have.members(
      (await loadTree(CHECKOUT_COMMANDS)).children.map(({ name }) => name),
    ));
});
