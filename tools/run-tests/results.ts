/** The latest result of each scenario and stage. The file is committed, so that it survives a fresh clone. */
import { createHash, randomUUID } from "node:crypto";
import { existsSync, lstatSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { execa } from "execa";
import { UsageError } from "./plan.ts";
import { renderTestedPage, TESTED_PAGE } from "./results-table.ts";
import type { Result, Source } from "./schedule.ts";

export const RESULTS_FILE = "docs/test-results.json";

export function readResults(root: string): readonly Result[] {
  const path = join(root, RESULTS_FILE);
  if (!existsSync(path)) return [];
  try {
    const results = JSON.parse(readFileSync(path, "utf8")) as readonly Result[];
    if (results.every(({ name, finishedAt }) => name && finishedAt)) return results;
    throw new Error("an entry has no name or no time");
  } catch (error) {
    throw new UsageError(
      `cannot read ${RESULTS_FILE} (${String(error)}); correct it, or run: git restore ${RESULTS_FILE}`,
    );
  }
}

/** Replaces the earlier result of the same name and driver, and updates the manual's table. */
export function recordResult(root: string, result: Result): void {
  const keyOf = ({ name, driver = "" }: Result): string => `${name} ${driver}`;
  const results = [...readResults(root).filter((one) => keyOf(one) !== keyOf(result)), result];
  results.sort((left, right) => (keyOf(left) < keyOf(right) ? -1 : 1));
  replaceFile(join(root, RESULTS_FILE), `${JSON.stringify(results, null, 2)}\n`);
  replaceFile(join(root, TESTED_PAGE), testedPage(root));
}

/** The manual's page with a current table. */
export function testedPage(root: string): string {
  return renderTestedPage(root, readResults(root), versionOf(root));
}

/** Identifies the checkout. Recording results, or committing them, does not change its digest. */
export async function readSource(root: string): Promise<Source> {
  const version = versionOf(root);
  // A source archive has no list of its files, so none of its results counts as current.
  if (!existsSync(join(root, ".git"))) return { version, commit: "unknown", digest: randomUUID() };
  const git = async (...args: readonly string[]): Promise<string> =>
    (await execa("git", ["--no-optional-locks", ...args], { cwd: root })).stdout;
  const sources = ["--", `:!${RESULTS_FILE}`, `:!${TESTED_PAGE}`];
  const files = await git("ls-files", "-z", "--cached", "--others", "--exclude-standard", ...sources);
  const digest = createHash("sha256");
  for (const file of files.split("\0").sort()) {
    const path = join(root, file);
    if (lstatSync(path, { throwIfNoEntry: false })?.isFile())
      digest.update(`\0${file}\0`).update(readFileSync(path));
  }
  const isEdited = (await git("status", "--porcelain", ...sources)) !== "";
  const commit = `${await git("rev-parse", "--short=8", "HEAD")}${isEdited ? "-dirty" : ""}`;
  return { version, commit, digest: digest.digest("hex").slice(0, 16) };
}

function versionOf(root: string): string {
  return (JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as { version: string }).version;
}

/** A full disk or an interruption leaves the old file. */
function replaceFile(path: string, text: string): void {
  writeFileSync(`${path}.new`, text, { flush: true });
  renameSync(`${path}.new`, path);
}
