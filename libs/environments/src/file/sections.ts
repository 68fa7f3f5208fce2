/** The parts of an environment file, whatever its format. */
import { nearest } from "@cluster-os/config";
import { addSpec, readDependencies, type Dependencies } from "./dependencies.ts";
import { quote, type Entry, type EnvironmentDocument, type Field } from "./document.ts";
import { readLines } from "./lines.ts";
import { readVariables } from "./variables.ts";

const SECTIONS = ["name", "prefix", "channels", "dependencies", "variables"];
/** A change would rebuild every environment that has a requirements.txt. */
const DEFAULT_PYTHON = "python=3.12";

export interface Sections {
  readonly dependencies: Dependencies;
  readonly channels: readonly Entry[];
  readonly variables: Record<string, string>;
}

export function sectionsOfYaml(document: EnvironmentDocument): Sections {
  const fields = document.fields(document.root) ?? [];
  const section = (name: string): Field | undefined => fields.find(({ text }) => text === name);
  for (const field of fields) if (!SECTIONS.includes(field.text)) checkUnknownSection(document, field);
  const channels = section("channels");
  return {
    dependencies: readDependencies(document, section("dependencies")),
    channels: channels ? document.entries(channels) : [],
    variables: readVariables(document, section("variables")),
  };
}

export function sectionsOfList(
  document: EnvironmentDocument,
  text: string,
  format: "conda" | "pip",
): Sections {
  const dependencies: Dependencies = { conda: [], pip: [], channels: [] };
  for (const entry of readLines(document, text)) {
    if (format === "conda") addSpec(document, dependencies, entry);
    // pip cannot install Python, but users list it. To conda, ==3.10 would mean 3.10.0.
    else if (/^python *[=<>~]/i.test(entry.text))
      addSpec(document, dependencies, { ...entry, text: entry.text.replaceAll(" ", "").replace("==", "=") });
    else dependencies.pip.push(entry);
  }
  if (dependencies.conda.length === 0 && dependencies.pip.length > 0) {
    dependencies.conda.push({ text: DEFAULT_PYTHON, line: 1 });
    document.notes.push(`${DEFAULT_PYTHON} is used; for another version, add a line such as python==3.10`);
  }
  return { dependencies, channels: [], variables: {} };
}

/** conda ignores unknown sections. One that is probably a mistake is rejected, because its content would be lost. */
function checkUnknownSection(document: EnvironmentDocument, field: Field): void {
  const meant = nearest(field.text, SECTIONS);
  if (field.text === "pip")
    document.reject(field, "`pip:` belongs in the list of `dependencies:`; write it there as `- pip:`");
  else if (meant === undefined) document.notes.push(`the section ${quote(field.text)} is ignored`);
  else document.reject(field, `unknown section ${quote(field.text)}; did you mean "${meant}"?`);
}
