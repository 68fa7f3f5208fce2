import { nearest, type ConfigProblem } from "@cluster-os/config";
import { readChannels } from "./channels.ts";
import { packageName, readDependencies } from "./dependencies.ts";
import { EnvironmentDocument, MAX_ENVIRONMENT_FILE_BYTES, quote, type Field } from "./document.ts";
import { otherFileProblem } from "./other-files.ts";
import { readPip } from "./pip.ts";
import { checkPlatform } from "./platform.ts";
import type { EnvironmentRequest } from "./request.ts";
import { readVariables } from "./variables.ts";

const SECTIONS = ["name", "prefix", "channels", "dependencies", "variables"];
const MAX_MESSAGES = 10;
const NO_PACKAGES =
  "the file lists no packages; write `dependencies:` and below it lines such as `- python=3.12`. " +
  "The lines of a requirements.txt belong under `- pip:` in that list";

export interface EnvironmentFileOptions {
  /** What the channel `defaults` stands for. Default: conda-forge, with a note. */
  readonly defaultChannels?: readonly string[] | undefined;
}

export type EnvironmentFileReading =
  | { readonly ok: true; readonly request: EnvironmentRequest; readonly notes: string[] }
  | { readonly ok: false; readonly problems: ConfigProblem[]; readonly message: string };

/** Reads the text of an environment.yml; `decodeConfigFile` gets it from the bytes. Never throws. */
export function readEnvironmentFile(
  text: string,
  { defaultChannels = [] }: EnvironmentFileOptions = {},
): EnvironmentFileReading {
  if (Buffer.byteLength(text) > MAX_ENVIRONMENT_FILE_BYTES) {
    const message = `the file is larger than the limit of ${MAX_ENVIRONMENT_FILE_BYTES / 1024} KiB; check that it is the right file`;
    return refusal([{ message }]);
  }
  const source = text.replace(/^\uFEFF/, "").replaceAll(/\r{0,2}\n|\r/g, "\n");
  const other = otherFileProblem(source);
  if (other) return refusal([other]);
  const document = new EnvironmentDocument(source);
  if (document.problems.length > 0) return refusal(document.problems);
  const request = readRequest(document, defaultChannels);
  if (document.problems.length > 0) return refusal(document.problems);
  if (request.dependencies.length === 0) return refusal([{ line: 1, message: NO_PACKAGES }]);
  return { ok: true, request, notes: [...new Set(document.notes)].slice(0, MAX_MESSAGES) };
}

function readRequest(document: EnvironmentDocument, defaultChannels: readonly string[]): EnvironmentRequest {
  const fields = document.fields(document.root) ?? [];
  const section = (name: string): Field | undefined => fields.find(({ text }) => text === name);
  for (const field of fields) if (!SECTIONS.includes(field.text)) checkUnknownSection(document, field);
  const found = readDependencies(document, section("dependencies"));
  checkPlatform(document, found);
  const pip = readPip(document, found.pip);
  const dependencies = [...new Set(found.conda.map(({ text }) => text))];
  if (pip.requirements.length > 0 && !dependencies.map(packageName).includes("pip")) dependencies.push("pip");
  const listed = section("channels");
  const channels = readChannels(
    document,
    listed ? document.entries(listed) : [],
    found.channels,
    defaultChannels,
  );
  return { channels, dependencies, pip, variables: readVariables(document, section("variables")) };
}

/** conda ignores unknown sections. One that is probably a mistake is rejected, because its content would be lost. */
function checkUnknownSection(document: EnvironmentDocument, field: Field): void {
  const meant = nearest(field.text, SECTIONS);
  if (field.text === "pip")
    document.refuse(field, "`pip:` belongs in the list of `dependencies:`; write it there as `- pip:`");
  else if (meant === undefined) document.notes.push(`the section ${quote(field.text)} is ignored`);
  else document.refuse(field, `unknown section ${quote(field.text)}; did you mean "${meant}"?`);
}

function refusal(all: readonly ConfigProblem[]): EnvironmentFileReading {
  const problems = all.toSorted((left, right) => (left.line ?? 0) - (right.line ?? 0)).slice(0, MAX_MESSAGES);
  const lines = problems.map(({ line, message }) =>
    line === undefined ? message : `line ${line}: ${message}`,
  );
  if (all.length > problems.length) lines.push("there are more problems; fix these first");
  return { ok: false, problems, message: lines.join("\n") };
}
