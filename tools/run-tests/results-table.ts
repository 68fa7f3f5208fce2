/** The generated part of docs/tested.md. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Result } from "./schedule.ts";

export const TESTED_PAGE = "docs/tested.md";

const GENERATED =
  /(?<=<!-- Generated from test-results\.json\. -->\n).*(?=<!-- End of the generated part\. -->)/s;

export function renderTestedPage(root: string, results: readonly Result[], version: string): string {
  const page = readFileSync(join(root, TESTED_PAGE), "utf8");
  if (!GENERATED.test(page))
    throw new Error(`${TESTED_PAGE} lacks the comments around its generated part; restore them from Git`);
  const files = globSync("**/*.test.ts", { cwd: join(root, "e2e/scenarios") });
  const scenarios = files.map((file) => file.replace(/\.test\.ts$/, "")).sort();
  return page.replace(GENERATED, () => `\n${renderResults(scenarios, results, version)}\n\n`);
}

function renderResults(scenarios: readonly string[], results: readonly Result[], version: string): string {
  const rows = results.filter(({ name }) => scenarios.includes(name)).map(renderRow);
  const header = [
    "| Scenario | Driver | Tests | Minutes | Version | Commit | Date |",
    "| --- | --- | --- | ---: | --- | --- | --- |",
  ];
  const missing = scenarios.filter(
    (name) => !results.some((one) => one.name === name && one.version === version),
  );
  const subjects = [...Map.groupBy(missing, (name) => name.split("/")[0])];
  const list = subjects.map(([, names]) => `- ${names.map((name) => `\`${name}\``).join(", ")}`);
  return [
    ...(rows.length > 0 ? [...header, ...rows, ""] : []),
    ...(missing.length > 0
      ? [`These scenarios have no recorded run on ${version}:`, "", ...list]
      : [`Every scenario has run on ${version}.`]),
  ].join("\n");
}

function renderRow({
  name,
  driver = "none",
  passed,
  failed,
  skipped,
  minutes,
  version,
  commit,
  finishedAt,
}: Result): string {
  const tests = [
    failed > 0 && `**${failed} failed**`,
    `${passed} passed`,
    skipped > 0 && `${skipped} skipped`,
  ];
  const cells = [
    `\`${name}\``,
    driver,
    tests.filter(Boolean).join(", "),
    minutes,
    version,
    `\`${commit}\``,
    finishedAt.slice(0, 10),
  ];
  return `| ${cells.join(" | ")} |`;
}
