/** The lines of a `pip:` section or a requirements file, with those of the files that they include. */
import { posix } from "node:path";
import { MAX_ENVIRONMENT_LOCAL_FILES, type EnvironmentUpload } from "@cluster-os/api";
import { quote, type Entry, type EnvironmentDocument } from "./document.ts";
import { readLines, withoutComment, withoutHashes, withUnixLineEnds } from "./lines.ts";
import { localPath, type LocalFiles } from "./local-files.ts";
import { otherFileProblem } from "./other-files.ts";
import { addOption, splitOption, type PipOptions } from "./pip-options.ts";
import { parseRequirement, type Requirement } from "./requirement.ts";

const SEND = "put it beside the environment's file, and give that file's path to `cluster-os env` with -f";

interface Scope {
  readonly directory: string;
  readonly isConstraint: boolean;
}

/** Its private methods return the problem of a line that cannot be added. */
export class PipSection {
  readonly options: PipOptions = { extraIndexUrls: [], findLinks: [], pre: false };
  readonly requirements: string[] = [];
  /** The requirements as the file spells them. */
  readonly written: string[] = [];
  readonly constraints: string[] = [];
  readonly uploads: EnvironmentUpload[] = [];
  hasSourceUrls = false;
  readonly #frozen: string[] = [];
  readonly #included = new Set<string>();
  readonly #document: EnvironmentDocument;
  readonly #files: LocalFiles;
  #localPackages = 0;

  constructor(document: EnvironmentDocument, entries: readonly Entry[], files: LocalFiles) {
    this.#document = document;
    this.#files = files;
    this.#addLines(entries, { directory: ".", isConstraint: false });
    if (this.#frozen.length > 0)
      document.notes.push(
        `pip freeze wrote conda's build directories instead of versions, so these are not pinned: ${this.#frozen.join(", ")}`,
      );
  }

  #addLines(entries: readonly Entry[], scope: Scope): void {
    for (const entry of entries) {
      const text = withoutHashes(this.#document, withoutComment(entry.text));
      const problem = text === "" ? undefined : this.#addLine({ ...entry, text }, scope);
      if (problem !== undefined) this.#document.reject(entry, problem);
    }
  }

  #addLine(entry: Entry, scope: Scope): string | undefined {
    const { option, value } = splitOption(entry.text);
    if (!/^(|-[erc]|--(editable|requirement|constraint))$/.test(option))
      return entry.text
        .split(/ +(?=-)/)
        .map((text) => addOption(this.options, text, this.#document.notes))
        .find((problem) => problem !== undefined);
    if (value === "") return `write a path after ${option}`;
    if (!/^-+[rc]/.test(option)) return this.#addRequirement(value, option !== "", scope);
    if (/^(?!file:).*:\/\//.test(value))
      return `${option} cannot read a URL; download the file, and write its path`;
    return this.#include(entry, localPath(value, scope.directory), /^-+c/.test(option));
  }

  #include({ line }: Entry, path: string, isConstraint: boolean): string | undefined {
    const key = `${isConstraint} ${path}`;
    if (this.#included.has(key)) return undefined;
    if (this.#included.add(key).size > MAX_ENVIRONMENT_LOCAL_FILES)
      return `more than ${MAX_ENVIRONMENT_LOCAL_FILES} files are included; merge some`;
    const file = this.#files.includes?.find((one) => one.path === path);
    if (file === undefined) {
      this.#document.missing.push({ path, kind: "include" });
      return `${quote(path)} was not found; ${SEND}`;
    }
    const text = withUnixLineEnds(file.text);
    const other = otherFileProblem(text);
    if (other) return `${path}: ${other.message}`;
    const entries = readLines(this.#document, text, (inner) => ({ line, within: `${path}, line ${inner}` }));
    this.#addLines(entries, { directory: posix.dirname(path), isConstraint });
    return undefined;
  }

  #addRequirement(text: string, isEditable: boolean, { isConstraint }: Scope): string | undefined {
    const requirement = parseRequirement(text, isEditable);
    if (requirement.kind === "problem") return requirement.message;
    if (isConstraint) {
      if (requirement.kind !== "index")
        return "a constraint can only limit versions; move this line to the requirements";
      // pip rejects the extras that pip-compile writes.
      this.constraints.push(text.replace(/\[.*?\]/, ""));
      return undefined;
    }
    this.written.push(text);
    if (requirement.kind === "local") return this.#addLocal(requirement, isEditable);
    if (requirement.kind === "frozen") this.#frozen.push(requirement.text);
    this.hasSourceUrls ||= requirement.kind === "source";
    this.requirements.push(requirement.text);
    return undefined;
  }

  #addLocal(
    { path, textFor }: Extract<Requirement, { kind: "local" }>,
    isEditable: boolean,
  ): string | undefined {
    if (++this.#localPackages > MAX_ENVIRONMENT_LOCAL_FILES)
      return `there are more than ${MAX_ENVIRONMENT_LOCAL_FILES} local packages; put them on a web server, and use --find-links`;
    const upload = this.#files.uploads?.find((one) => one.path === path);
    if (upload) {
      const { sha256, fileName } = upload;
      this.uploads.push({ sha256, fileName });
      this.requirements.push(textFor(`upload:///${sha256}/${fileName}`));
    } else this.#document.missing.push({ path, kind: "package" });
    const absent = `no wheel, source archive, or directory with a pyproject.toml or setup.py was found at ${quote(path)}`;
    if (!isEditable) return upload ? undefined : `${absent}; ${SEND}`;
    const result = upload ? `${quote(path)} is installed as a copy` : `${absent}, so it is skipped`;
    this.#document.notes.push(
      `${result}; to work on it, load the environment and run \`pip install -e .\` in its directory`,
    );
    return undefined;
  }
}
