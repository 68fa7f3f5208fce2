/** Sorts the entries of `dependencies:`. Versions and build strings are left to the solver's parser. */
import { isDefaults } from "./channels.ts";
import { quote, type Entry, type EnvironmentDocument, type Field } from "./document.ts";

export interface Dependencies {
  readonly conda: Entry[];
  readonly pip: Entry[];
  /** From `channel::package`. */
  readonly channels: Entry[];
}

/** The lower-case name in a conda spec or a pip requirement. */
export function packageName(spec: string): string {
  return /^(?:.*::)?([\w.-]*)/.exec(spec)?.[1]?.toLowerCase() ?? "";
}

export function readDependencies(document: EnvironmentDocument, list: Field | undefined): Dependencies {
  const found: Dependencies = { conda: [], pip: [], channels: [] };
  const addConda = (node: unknown): void => {
    const entry = document.entry(node);
    if (entry !== undefined) addSpec(document, found, entry);
  };
  const items = list ? document.items(list) : [];
  for (const item of items) {
    const fields = document.fields(item);
    if (fields === undefined) addConda(item);
    for (const field of fields ?? []) {
      if (field.text === "pip") {
        if (document.text(field.value) === "" && item !== items.at(-1))
          document.reject(
            field,
            "`- pip:` has no entries; indent its packages below it, or remove the colon",
          );
        found.pip.push(...document.entries(field));
      }
      // mamba's platform selectors.
      else if (/^sel\((linux|unix)\)$/.test(field.text)) addConda(field.value);
      else if (!/^sel\((win|osx)\)$/.test(field.text))
        document.reject(
          field,
          `${quote(field.text)} is followed by a colon; write a package as \`- NAME=VERSION\``,
        );
    }
  }
  return found;
}

export function addSpec(document: EnvironmentDocument, found: Dependencies, entry: Entry): void {
  const [, channel, spec = entry.text] = /^(\S+)::(.*)$/.exec(entry.text) ?? [];
  const problem = specProblem(spec);
  if (problem !== undefined) document.reject(entry, problem);
  if (channel !== undefined) found.channels.push({ ...entry, text: channel });
  // `conda list` gives this build to the packages that pip installed.
  if (spec.endsWith("=pypi_0")) found.pip.push({ ...entry, text: spec.replace(/=+(.*)=pypi_0$/, "==$1") });
  else found.conda.push(isDefaults(channel ?? "") ? { ...entry, text: spec } : entry);
}

function specProblem(spec: string): string | undefined {
  if (spec.includes("://") || /^[./~]|\.(conda|tar\.bz2|whl)$/.test(spec))
    return "a conda package cannot be a file or a URL; write its name here and its channel under `channels:`, or put a wheel's URL under `- pip:`";
  if (!/^\w[\w.-]*($|[ =<>!~[*])/.test(spec) || /^[\w.-]+ +[a-z-]{2}/i.test(spec))
    return `${quote(spec)} is not a package; write one on each line, such as \`- numpy\` or \`- numpy=2.1\``;
  return undefined;
}
