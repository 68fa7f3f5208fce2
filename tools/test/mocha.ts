/**
 * Runs the current project's mocha tests directly on the TypeScript sources (Node.js strips the types), and writes the counts to
 * dist/test-results.json for the summary of `make test`. Accepts mocha's options, and optionally the files to run.
 */
import { spawnSync } from "node:child_process";
import { mkdirSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join, resolve } from "node:path";

const root = resolve(import.meta.dirname, "../..");
const mocha = join(dirname(createRequire(import.meta.url).resolve("mocha/package.json")), "bin/mocha.js");
const reporter = join(root, "tools/test/reporter.cjs");
const wholeMessages = join(root, "tools/test/whole-messages.ts");
const options = process.argv.slice(2);
const namesFiles = options.some((option, at) => option.endsWith(".ts") && options[at - 1] !== "--ignore");
const files = namesFiles ? [] : ["test/**/*.test.ts"];
// Type stripping and compilation dominate the time of a short test run, and of the programs that it starts.
process.env["NODE_COMPILE_CACHE"] ??= join(root, "node_modules/.cache/node");

mkdirSync("dist", { recursive: true });
const run = spawnSync(
  process.execPath,
  [
    ...[mocha, "--config", join(root, ".mocharc.json"), "--require", wholeMessages, "--reporter", reporter],
    ...options,
    ...files,
  ],
  { stdio: "inherit" },
);
process.exit(run.status ?? 1);
