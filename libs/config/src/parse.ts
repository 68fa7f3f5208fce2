import { isMap, isScalar, LineCounter, parseDocument, type Document } from "yaml";
import { ClusterConfigFile, CONFIG_FILE_PATH } from "./schema/config-file.ts";
import { MAX_CONFIG_FILE_BYTES, withoutPadding } from "./encoding.ts";
import { ConfigFileError, type ConfigProblem } from "./error.ts";
import { describeIssue, fieldName, valueAt, type Path } from "./messages.ts";
import { repair } from "./repair.ts";
import { routeConflicts } from "./schema/static-routes.ts";
import { describeSyntaxError, foreignContent } from "./syntax.ts";
import { unwrapKeys } from "./unwrap-keys.ts";
import { REJECTED, ValueReader } from "./values.ts";

/** More problems than this do not fit on a console. */
const MAX_PROBLEMS = 20;

/** More than a valid file has. The YAML parser is slow on deep nesting. */
const MAX_BRACKETS = 2000;

type Reading = { readonly config: ClusterConfigFile } | { readonly problems: readonly ConfigProblem[] };

/**
 * Reads the text of `cluster-os.yaml`; `decodeConfigFile` gets it from the bytes. A valid file is read as it is. Any other
 * file is read after its layout has been repaired. Throws a {@link ConfigFileError} with what is still wrong.
 */
export function parseConfigFile(text: string, path: string = CONFIG_FILE_PATH): ClusterConfigFile {
  if (Buffer.byteLength(text) > MAX_CONFIG_FILE_BYTES) {
    const message = `the file is larger than the limit of ${MAX_CONFIG_FILE_BYTES / 1024} KiB; check that it is the right file`;
    throw new ConfigFileError(path, [{ message }]);
  }
  const source = withoutPadding(text).replaceAll(/\r{0,2}\n|\r/g, "\n");
  const asWritten = read(source);
  if ("config" in asWritten) return asWritten.config;
  const unwrapped = unwrapKeys(source);
  const foreign = foreignContent(unwrapped);
  if (foreign) throw new ConfigFileError(path, [foreign]);
  const repaired = read(repair(unwrapped));
  if ("config" in repaired) return repaired.config;
  // In a file with other line ends, a stray CR may be part of a comment.
  const withStrayCr = text.includes("\n") && /\r(?!\n)/.test(text) ? read(text) : repaired;
  if ("config" in withStrayCr) return withStrayCr.config;
  throw new ConfigFileError(path, inOrder(repaired.problems));
}

function read(text: string): Reading {
  if (text.replaceAll(/^ *#.*/gm, "").split(/[[{]/).length > MAX_BRACKETS)
    return { problems: [{ message: "the file has too many brackets; check that it is the right file" }] };
  try {
    return readYaml(text);
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    return { problems: [{ message: "the file is nested too deeply; write each field as `name: value`" }] };
  }
}

function readYaml(text: string): Reading {
  const lineCounter = new LineCounter();
  // Pretty errors and logged warnings quote the line, which may hold a secret.
  const document = parseDocument(text, {
    lineCounter,
    prettyErrors: false,
    logLevel: "error",
    uniqueKeys: false,
    version: "1.2",
  });
  // Errors after the first one are usually its consequences.
  const [error] = document.errors.toSorted((left, right) => left.pos[0] - right.pos[0]);
  if (error) return { problems: [describeSyntaxError(error, document, lineCounter)] };
  const { contents } = document;
  if (contents === null || (isScalar(contents) && contents.value === null)) return { config: {} };
  if (!isMap(contents)) {
    const message =
      "the file is not a YAML mapping; write each field as `name: value`, for example `expect: 3`";
    return { problems: [{ line: lineCounter.linePos(contents.range[0]).line, message }] };
  }
  const reader = new ValueReader(text, document, lineCounter);
  const reading = validate(reader.read(), (path) => reader.lineOf(path));
  if (reader.problems.length === 0) return reading;
  const merged = /<<\s*:/.test(text) ? readWithMergeKeys(document) : undefined;
  return merged ?? { problems: [...reader.problems, ...("problems" in reading ? reading.problems : [])] };
}

/** Only the library applies the merge keys of YAML 1.1. It does not keep the exact text that `wifi` needs. */
function readWithMergeKeys(document: Document): Reading | undefined {
  try {
    const reading = validate(document.toJS(), () => undefined);
    return "config" in reading && reading.config.wifi === undefined ? reading : undefined;
  } catch {
    return undefined;
  }
}

function validate(values: unknown, lineOf: (path: Path) => number | undefined): Reading {
  const problemAt = (path: Path, message: string): ConfigProblem => {
    const line = lineOf(path);
    return line === undefined ? { message } : { line, message };
  };
  const parsed = ClusterConfigFile.safeParse(values);
  const problems = [
    ...(parsed.error?.issues ?? [])
      .filter(({ path }) => valueAt(values, path) !== REJECTED)
      .map((issue) => problemAt(issue.path, describeIssue(issue, values))),
    ...aliasConflicts(values).map((message) => problemAt(["patience"], message)),
    ...routeConflicts(parsed.data ?? {}).map(({ path, message }) =>
      problemAt(path, `${fieldName(path)} ${message}`),
    ),
  ];
  return parsed.success && problems.length === 0 ? { config: resolveAliases(parsed.data) } : { problems };
}

/** Moves `timeoutScale` to `patience`, the name that the code reads. */
function resolveAliases({ timeoutScale, ...config }: ClusterConfigFile): ClusterConfigFile {
  return timeoutScale === undefined ? config : { ...config, patience: timeoutScale };
}

function aliasConflicts(values: unknown): readonly string[] {
  const [timeoutScale, patience] = [valueAt(values, ["timeoutScale"]), valueAt(values, ["patience"])];
  if (timeoutScale === undefined || patience === undefined || timeoutScale === patience) return [];
  return ["timeoutScale and patience are the same setting but have different values; remove patience"];
}

/** Sorts by line, and lists a problem that two checks found only once. */
function inOrder(problems: readonly ConfigProblem[]): readonly ConfigProblem[] {
  const unique = [
    ...new Map(problems.map((problem) => [`${problem.line} ${problem.message}`, problem])).values(),
  ];
  const sorted = unique.sort((left, right) => (left.line ?? 0) - (right.line ?? 0));
  if (sorted.length <= MAX_PROBLEMS) return sorted;
  return [...sorted.slice(0, MAX_PROBLEMS), { message: "there are more problems; fix these first" }];
}
