import { readFileSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { seededRng } from "@cluster-os/std";
import { expect } from "chai";
import { parse } from "../src/command-line/parse.ts";
import { runCommandLine } from "../src/command-line/run.ts";
import { loadTree } from "../src/command-line/tree.ts";
import { CHECKOUT_COMMANDS } from "../src/lab/commands.ts";
import type { LabContext } from "../src/lab/control.ts";

/** `words` are the command's name and its arguments. */
type Outcome = "usage error" | "help" | { readonly words: readonly string[]; readonly flags?: object };

/**
 * How commit f5527f7 parsed the command lines in its docs, tests and units, and unusual spellings. Remove a line only if it was a
 * usage error and a new feature makes it valid.
 */
const RECORDED = readFileSync(join(import.meta.dirname, "released-lines.jsonl"), "utf8")
  .trimEnd()
  .split("\n")
  .map((line) => JSON.parse(line) as [argv: string[], outcome: Outcome]);

/** Runs a command until it first uses a host, a file or standard input. */
async function start(argv: readonly string[], isCheckout: boolean): Promise<Outcome | undefined> {
  let printed = "";
  const context = {
    stdout: { write: (text: string) => (printed += text), columns: 80 },
    stderr: { write() {} },
    lab: { isPossible: isCheckout, timeoutScale: () => 1 },
    rng: seededRng(1),
  };
  const exitCode = await runCommandLine(argv, context as unknown as LabContext, CHECKOUT_COMMANDS);
  if (exitCode === 2) return "usage error";
  return exitCode === 0 && printed.startsWith("usage: ") ? "help" : undefined;
}

async function parsed(argv: readonly string[]): Promise<Outcome> {
  const { entry, args, rest = [], flags } = parse(await loadTree(CHECKOUT_COMMANDS, argv[0]), argv);
  const words = [...entry.path.replace(/^cluster-os (lab )?/, "").split(" "), ...args, ...rest];
  return { words, ...(Object.keys(flags).length > 0 && { flags }) };
}

describe("the command lines of 0.2.0", () => {
  for (const [name, lines] of Map.groupBy(RECORDED, ([[first = ""]]) => first))
    it(`\`cluster-os ${name}\` parses as it did`, async () => {
      const changed: object[] = [];
      for (const [argv, before] of lines) {
        // Services must not start. A checkout leaves some of backup's checks to the node.
        const isService = /^netboot (serve|store)/.test(argv.join(" "));
        const ended = isService
          ? undefined
          : await start(argv, name !== "backup" || before !== "usage error");
        const now = ended ?? (await parsed(name === "--version" ? ["version"] : argv));
        if (!isDeepStrictEqual(now, before)) changed.push({ line: argv.join(" "), before, now });
      }
      expect(changed).to.deep.equal([]);
    });
});
