import { quote, type EnvironmentDocument, type Field } from "./document.ts";

const MAX_VALUE_LENGTH = 4096;
/** Loading an environment depends on these. */
const RESERVED = /^(PATH|CONDA_PREFIX|CONDA_DEFAULT_ENV|MODULEPATH|LOADEDMODULES|__proto__)$/;

export function readVariables(
  document: EnvironmentDocument,
  section: Field | undefined,
): Record<string, string> {
  if (section === undefined || document.items(section).length === 0) return {};
  const fields = document.fields(section.value);
  if (fields === undefined)
    document.reject(section, "write each variable as `NAME: value` on an indented line, without a dash");
  const variables = (fields ?? []).map((field) => {
    const value = document.text(field.value);
    const problem = variableProblem(field.text, value);
    if (problem !== undefined) document.reject(field, problem);
    else if (/\$[{\w]/.test(value ?? ""))
      document.notes.push(`the value of ${field.text} is used as written: variables in it are not expanded`);
    return [field.text, value ?? ""] as const;
  });
  return Object.fromEntries(variables.sort(([left], [right]) => (left < right ? -1 : 1)));
}

function variableProblem(name: string, value: string | undefined): string | undefined {
  if (!/^[A-Za-z_]\w{0,127}$/.test(name))
    return `${quote(name)} is not a variable name; use up to 128 letters, digits and underscores, and no digit first`;
  if (RESERVED.test(name))
    return `${name} is reserved for loading the environment; set it in your job script`;
  if (value === undefined) return `the value of ${name} is not text; put it in quotes`;
  if (/\p{Cc}/u.test(value) || value.length > MAX_VALUE_LENGTH)
    return `the value of ${name} must be one line of at most ${MAX_VALUE_LENGTH} characters, without control characters`;
  return undefined;
}
