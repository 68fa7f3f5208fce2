/** The Python distributions in a tree, and the JavaScript, Rust crates and libraries that their wheels contain. */
import { readFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { purlOf, pythonComponents, type Licensed } from "./components.ts";
import { WHEEL_LIBRARIES } from "./reviewed.ts";
import { isCopyleft, isLicenseFile, readTexts, standardTexts, textsBelow } from "./texts.ts";

/** The third-party-licenses.json that JupyterLab's builder writes. */
interface BundleReport {
  readonly packages: readonly {
    readonly name: string;
    readonly versionInfo: string;
    readonly licenseId?: string;
    readonly extractedText?: string;
  }[];
}

/** A CycloneDX document in a wheel (PEP 770). */
interface WheelSbom {
  readonly components?: readonly {
    readonly name: string;
    readonly version: string;
    readonly purl?: string;
    readonly scope?: string;
    readonly author?: string;
    readonly licenses?: readonly { readonly expression?: string }[];
    readonly hashes?: readonly { readonly content: string }[];
  }[];
}

/** `files` are the paths of all files of the Python trees. */
export async function pythonTreeComponents(files: readonly string[]): Promise<Licensed[]> {
  const found: Licensed[] = [];
  for (const file of files) {
    if (file.endsWith(".dist-info/METADATA")) found.push(...(await distribution(file, files)));
    else if (file.endsWith("third-party-licenses.json")) found.push(...(await bundledJavaScript(file)));
    else if (/\/static\/components\/(@[^/]+\/)?[^/]+\/package\.json$/.test(file))
      found.push(await copiedPackage(file));
    else if (/\.dist-info\/sboms\/.*\.json$/.test(file)) found.push(...(await linkedCode(file)));
    else if (/\/share\/conda\/[^/]+\/index\.json$/.test(file)) found.push(await condaProgram(file, files));
    else if (/\.libs\/[^/]+$/.test(file)) found.push(...(await copyleftLibrary(file)));
  }
  return found;
}

async function distribution(metadata: string, files: readonly string[]): Promise<Licensed[]> {
  const info = dirname(metadata);
  const [record = ""] = await readTexts([join(info, "RECORD")]);
  const installed = record.split("\n").map((line) => join(info, "..", line.replace(/,.*/s, "")));
  const own = files.filter(
    (file) =>
      file.startsWith(`${info}/`) &&
      (isLicenseFile(file) || /\.dist-info\/licenses\/.*(?<!\.json)$/.test(file)),
  );
  const texts = await readTexts([...own, ...installed.filter(isLicenseFile)]);
  const license = /^License-Expression: (.+)$/m.exec(await readFile(metadata, "utf8"))?.[1];
  // Python modules are their own source.
  const isBinary = installed.some((file) => file.endsWith(".so"));
  const terms = isBinary ? termsOf(license) : license && { license };
  return pythonComponents(metadata).map((component) => ({ ...component, ...terms, texts }));
}

/** See tools/jupyter/programs.ts. The texts include those of the libraries that its package lists. Both programs have copyleft code. */
async function condaProgram(index: string, files: readonly string[]): Promise<Licensed> {
  const { name, version, license } = await readJson<{ name: string; version: string; license: string }>(
    index,
  );
  const own = await readTexts(files.filter((file) => file.startsWith(join(dirname(index), "licenses/"))));
  const texts = [...own, ...(await standardTexts(license))];
  return { name, version, purl: purlOf("conda", name, version), license, copyleft: true, texts };
}

async function bundledJavaScript(report: string): Promise<Licensed[]> {
  const { packages } = await readJson<BundleReport>(report);
  return packages.map(({ name, versionInfo: version, licenseId, extractedText }) => ({
    name,
    version,
    purl: purlOf("npm", name, version),
    ...termsOf(licenseId),
    texts: extractedText?.trim() ? [extractedText] : [],
  }));
}

async function copiedPackage(manifest: string): Promise<Licensed> {
  const { name, version, license } = await readJson<{ name: string; version: string; license?: string }>(
    manifest,
  );
  const texts = await textsBelow(dirname(manifest));
  return { name, version, purl: purlOf("npm", name, version), ...termsOf(license), texts };
}

/** Wheels name the authors and the license of each crate, but include no texts. The crates get the standard texts. */
async function linkedCode(sbom: string): Promise<Licensed[]> {
  const { components = [] } = await readJson<WheelSbom>(sbom);
  const found: Licensed[] = [];
  for (const { name, version, purl = "", scope, author, licenses = [], hashes } of components) {
    const type = /^pkg:(cargo|generic)\//.exec(purl)?.[1];
    if (type === undefined || scope === "excluded") continue;
    const license = licenses.map(({ expression }) => expression).join(" AND ");
    const texts = await standardTexts(license);
    found.push({
      name,
      version,
      purl: purlOf(type, name, version),
      ...termsOf(license),
      ...(hashes?.[0] && { checksum: hashes[0].content }),
      texts: texts.length > 0 && author ? [`Copyright ${author}`, ...texts] : texts,
    });
  }
  return found;
}

/** The wheel's own texts cover its other libraries. */
async function copyleftLibrary(file: string): Promise<Licensed[]> {
  const [, name = "", hash, soVersion] = /\/(lib\w+)-([\da-f-]+)\.so\.([\d.]+)$/.exec(file) ?? [];
  const license = WHEEL_LIBRARIES[name];
  if (license === undefined) return [];
  const version = `${soVersion}-${hash}`;
  const texts = await standardTexts(license);
  return [{ name, version, purl: purlOf("generic", name, version), ...termsOf(license), texts }];
}

function termsOf(license: string | undefined): Pick<Licensed, "license" | "copyleft"> {
  return license ? { license, ...(isCopyleft(license) && { copyleft: true }) } : {};
}

async function readJson<Shape>(file: string): Promise<Shape> {
  return JSON.parse(await readFile(file, "utf8")) as Shape;
}
