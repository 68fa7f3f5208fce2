import { checkConfigFile, MAX_CONFIG_FILE_BYTES, type ConfigCheckReport } from "@cluster-os/config";
import { command, OUTPUT, type Command } from "../command-line/command.ts";

const check: Command = command({
  summary: "read a cluster-os.yaml as a node or the installer does, and list each problem with its line",
  args: "FILE",
  flags: OUTPUT,
  example: "cluster-os.yaml",
  async run({ args: [file], flags, print }, { readFile, stderr }) {
    const report = checkConfigFile(await readFile(file, MAX_CONFIG_FILE_BYTES + 1));
    if (report.isValid || flags.output === "json") print(report, renderValues(file, report));
    else stderr.write(renderProblems(file, report));
    return report.isValid ? 0 : 1;
  },
});

export const config: Command = command({
  summary: "validate a config file and print its values",
  details: [
    "It needs no cluster and changes nothing. The join key and the WiFi password are not printed.",
    "The exit code is 1 if the file is invalid or cannot be read.",
  ],
  flags: OUTPUT,
  commands: { check },
});

function renderValues(file: string, report: ConfigCheckReport): string {
  const lines = Object.entries(report.config ?? {}).flatMap(([name, value]) => linesOf(name, value));
  return lines.length === 0
    ? `${file} is valid and sets no fields\n`
    : `${file} is valid:\n${lines.join("")}`;
}

/** One line per value. Text is in quotes, so that spaces at its ends are visible. */
function linesOf(path: string, value: unknown): readonly string[] {
  if (typeof value !== "object" || value === null || Object.keys(value).length === 0)
    return [`  ${path}: ${JSON.stringify(value)}\n`];
  return Object.entries(value).flatMap(([key, part]) =>
    linesOf(Array.isArray(value) ? `${path}[${key}]` : `${path}.${key}`, part),
  );
}

function renderProblems(file: string, { problems }: ConfigCheckReport): string {
  const lines = problems.map(
    ({ line, message }) => `  ${line === undefined ? "" : `line ${line}: `}${message}\n`,
  );
  return `cluster-os: ${file} is not valid:\n${lines.join("")}`;
}
