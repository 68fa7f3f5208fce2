import { DEFAULT_ARCHITECTURE, type Architecture } from "@cluster-os/api";
import type { ConfigProblem } from "@cluster-os/config";
import { readChannels } from "./channels.ts";
import { packageName } from "./dependencies.ts";
import { EnvironmentDocument, MAX_ENVIRONMENT_FILE_BYTES } from "./document.ts";
import { formatOf, withUnixLineEnds } from "./lines.ts";
import type { LocalFiles, MissingFile } from "./local-files.ts";
import { otherFileProblem } from "./other-files.ts";
import { PipSection } from "./pip.ts";
import { forLinux } from "./platform.ts";
import type { EnvironmentRequest } from "./request.ts";
import { sectionsOfList, sectionsOfYaml, type Sections } from "./sections.ts";

const MAX_MESSAGES = 10;
const MAX_NOTES = 64;
const NO_PACKAGES =
  "the file lists no packages for Linux; write `dependencies:` and below it lines such as `- python=3.12`";
const TOO_LARGE =
  `the file, with those that it includes, is larger than the limit of ${MAX_ENVIRONMENT_FILE_BYTES / 1024} KiB; ` +
  "check that it is the right file, and export requirements without hashes";

export interface EnvironmentFileOptions extends LocalFiles {
  /** What the channel `defaults` stands for. Default: conda-forge, with a note. */
  readonly defaultChannels?: readonly string[] | undefined;
  /** The architecture to adapt the request to. Default: amd64. */
  readonly architecture?: Architecture;
}

interface Content {
  readonly request: EnvironmentRequest;
  /**
   * The request before anything is added or dropped. Clusters store a hash of its JSON and build again when that changes, so
   * a file must give the same JSON in every release.
   */
  readonly written: EnvironmentRequest;
  /** Whether only a node that reports `buildsSources` understands the request. */
  readonly needsSources: boolean;
}

export type EnvironmentFileReading = { readonly missing: readonly MissingFile[] } & (
  | ({ readonly ok: true; readonly notes: string[] } & Content)
  | { readonly ok: false; readonly problems: ConfigProblem[]; readonly message: string }
);

/** Reads the text of an environment.yml or a requirements.txt; `decodeConfigFile` gets it from the bytes. Never throws. */
export function readEnvironmentFile(
  text: string,
  options: EnvironmentFileOptions = {},
): EnvironmentFileReading {
  const included = (options.includes ?? []).map((file) => file.text).join("");
  if (Buffer.byteLength(text + included) > MAX_ENVIRONMENT_FILE_BYTES)
    return rejection([{ message: TOO_LARGE }]);
  const source = withUnixLineEnds(text);
  const other = otherFileProblem(source);
  if (other) return rejection([other]);
  const format = formatOf(source);
  const document = new EnvironmentDocument(format === "yaml" ? source : "");
  const { problems, notes, missing } = document;
  if (problems.length > 0) return rejection(problems);
  const sections = format === "yaml" ? sectionsOfYaml(document) : sectionsOfList(document, source, format);
  const content = contentOf(document, sections, source, options);
  if (problems.length > 0) return rejection(problems, missing);
  if (content.request.dependencies.length === 0) return rejection([{ line: 1, message: NO_PACKAGES }]);
  return { ok: true, ...content, missing, notes: [...new Set(notes)].slice(0, MAX_NOTES) };
}

function contentOf(
  document: EnvironmentDocument,
  { dependencies, channels: listed, variables }: Sections,
  source: string,
  { defaultChannels = [], architecture = DEFAULT_ARCHITECTURE, ...files }: EnvironmentFileOptions,
): Content {
  const pip = new PipSection(document, dependencies.pip, files);
  const conda = [...new Set(dependencies.conda.map(({ text }) => text))];
  if (pip.written.length > 0 && !conda.map(packageName).includes("pip")) conda.push("pip");
  const { written, ...channels } = readChannels(document, listed, dependencies.channels, defaultChannels);
  const linux = forLinux({ conda, pip: pip.requirements }, source, document.notes, architecture);
  const { constraints, uploads } = pip;
  const rest = (
    specs: readonly string[],
    requirements: readonly string[],
  ): Omit<EnvironmentRequest, "channels"> => ({
    dependencies: [...specs],
    pip: { requirements: [...requirements], ...pip.options, ...(constraints.length > 0 && { constraints }) },
    variables,
    ...(uploads.length > 0 && { uploads }),
  });
  return {
    request: { ...channels, ...rest(linux.conda, linux.pip) },
    written: { channels: written, ...rest(conda, pip.written) },
    needsSources: pip.hasSourceUrls || constraints.length > 0 || uploads.length > 0,
  };
}

function rejection(
  all: readonly ConfigProblem[],
  missing: readonly MissingFile[] = [],
): EnvironmentFileReading {
  const problems = all.toSorted((left, right) => (left.line ?? 0) - (right.line ?? 0)).slice(0, MAX_MESSAGES);
  const lines = problems.map(({ line, message }) =>
    line === undefined ? message : `line ${line}: ${message}`,
  );
  if (all.length > problems.length) lines.push("there are more problems; fix these first");
  return { ok: false, missing, problems, message: lines.join("\n") };
}
