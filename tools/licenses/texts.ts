/** Reads license texts. */
import { existsSync } from "node:fs";
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";

const LICENSE_NAME =
  /(^|[/._-])((un)?licen[cs]es?|copying|copyright|notices?|patents|thirdpartynotices)([._-][^/]*)?$/i;
const CODE = /\.(go|[cm]?[jt]s|py[ci]?|sh|json|ya?ml|toml|html|svg|map|proto|tmpl)$/;
/** Directories whose contents are not part of the built component, or are components of their own. */
const NOT_BUILT = new Set(["node_modules", "vendor", "testdata", "test", "tests"]);

/** The files in /usr/share/common-licenses, which every Debian system has, by SPDX identifier. */
const COMMON: Readonly<Record<string, string>> = {
  "Apache-2.0": "Apache-2.0",
  "CC0-1.0": "CC0-1.0",
  "GPL-2.0-only": "GPL-2",
  "GPL-2.0-or-later": "GPL-2",
  "GPL-3.0-or-later": "GPL-3",
  "LGPL-2.1-or-later": "LGPL-2.1",
  "MPL-2.0": "MPL-2.0",
};

export function isLicenseFile(path: string): boolean {
  return LICENSE_NAME.test(path) && !CODE.test(path);
}

/**
 * The license files of the source tree in `directory`, and those of the code that it has copied into subdirectories. The latter
 * do not count without the former.
 */
export async function textsBelow(directory: string): Promise<string[]> {
  const visit = async (path: string): Promise<string[]> => {
    const entries = (await readdir(path, { withFileTypes: true })).sort((a, b) => (a.name < b.name ? -1 : 1));
    const files = entries.filter((entry) => entry.isFile() && isLicenseFile(entry.name));
    const texts = await readTexts(files.map(({ name }) => join(path, name)));
    if (path === directory && texts.length === 0) return [];
    for (const entry of entries)
      if (entry.isDirectory() && !NOT_BUILT.has(entry.name))
        texts.push(...(await visit(join(path, entry.name))));
    return texts;
  };
  return visit(directory);
}

/** The contents of those files that exist and are not blank. */
export async function readTexts(files: readonly string[]): Promise<string[]> {
  const texts = await Promise.all(files.filter(existsSync).map((file) => readFile(file, "utf8")));
  return texts.filter((text) => text.trim() !== "");
}

/**
 * The standard texts that satisfy an SPDX expression, or none if one is missing. Of alternatives, it takes the first that has
 * a text. An exception only adds permissions, so it is left out.
 */
export async function standardTexts(expression: string): Promise<string[]> {
  const files = choose(expression, (id) => existsSync(standardFile(id)))?.map(standardFile);
  return readTexts(files ?? []);
}

function standardFile(id: string): string {
  const common = COMMON[id];
  return common
    ? join("/usr/share/common-licenses", common)
    : join(import.meta.dirname, "texts", `${id}.txt`);
}

/** Whether every way to satisfy an SPDX expression entitles users to the source. */
export function isCopyleft(expression: string): boolean {
  return choose(expression, (id) => !/^(A?GPL|LGPL|MPL|EPL|CDDL|EUPL|OSL)/.test(id)) === undefined;
}

/** Acceptable licenses that together satisfy an SPDX expression, if there are any. */
function choose(expression: string, isAcceptable: (id: string) => boolean): string[] | undefined {
  const tokens = expression.replaceAll(/\sWITH\s+[\w.-]+/g, "").match(/[()]|[^\s()]+/g) ?? [];
  const operands = (operator: string, operand: () => string[] | undefined): (string[] | undefined)[] => {
    const results = [operand()];
    while (tokens[0] === operator && tokens.shift()) results.push(operand());
    return results;
  };
  const anyOf = (): string[] | undefined => operands("OR", allOf).find((ids) => ids !== undefined);
  const allOf = (): string[] | undefined => {
    const parts = operands("AND", single);
    return parts.every((ids) => ids !== undefined) ? parts.flat() : undefined;
  };
  const single = (): string[] | undefined => {
    const token = tokens.shift() ?? "";
    if (token !== "(") return isAcceptable(token) ? [token] : undefined;
    const inner = anyOf();
    tokens.shift();
    return inner;
  };
  return anyOf();
}
