/** The files of a release that list its sources and their locations. */
import type { Component } from "../../licenses/components.ts";
import { ReleaseError } from "../error.ts";
import type { Artifact } from "../sbom.ts";

export const SOURCE_LIST = "sources.json";

/** What `make release-sources` collects. */
export interface SourceList {
  readonly version: string;
  /** Debian source packages, as NAME=VERSION. */
  readonly debian: readonly string[];
  readonly goModules: readonly Component[];
  readonly crates: readonly Component[];
}

/** Copyleft components whose source is in no package archive that the build uses, and where their authors publish it. */
const ELSEWHERE: readonly (readonly [purl: RegExp, where: string])[] = [
  [/^pkg:npm\/elkjs@/, "https://github.com/kieler/elkjs, compiled from https://github.com/eclipse/elk"],
  [/^pkg:generic\/libzmq@/, "https://github.com/zeromq/libzmq, in the version that the pyzmq wheel reports"],
  [
    /^pkg:generic\/lib(gfortran|gomp|quadmath)@/,
    "GCC, https://gcc.gnu.org, as packaged by the distribution that the wheel was built on (see its dist-info/sboms)",
  ],
  [/^pkg:conda\/pandoc@/, "https://hackage.haskell.org/package/pandoc and https://github.com/jgm/pandoc"],
  [
    /^pkg:conda\/typst@/,
    "https://github.com/typst/typst, with https://crates.io/crates/option-ext (MPL-2.0)",
  ],
  [/^pkg:generic\/k3s@/, "https://github.com/k3s-io/k3s and https://github.com/k3s-io/k3s-root"],
];

type Contents = readonly Pick<Artifact, "name" | "components">[];

/** The contents of those files, by name. Throws if the source of a copyleft component can be neither collected nor named. */
export function renderSourceFiles(version: string, artifacts: Contents): Record<string, string> {
  const components = [
    ...new Map(artifacts.flatMap((one) => one.components).map((one) => [one.purl, one])).values(),
  ];
  components.sort((left, right) => (left.purl < right.purl ? -1 : 1));
  const debian = components.flatMap(({ debian }) => (debian ? [debian.source, ...debian.builtUsing] : []));
  const copyleft = components.filter((one) => one.copyleft);
  const list: SourceList = {
    version,
    debian: [...new Set(debian)].sort(),
    goModules: copyleft.filter(({ purl }) => purl.startsWith("pkg:golang/")),
    crates: copyleft.filter(({ purl }) => purl.startsWith("pkg:cargo/")),
  };
  const others = copyleft.filter((one) => !list.goModules.includes(one) && !list.crates.includes(one));
  return {
    "debian-packages.tsv": renderDebianPackages(components, artifacts),
    [SOURCE_LIST]: `${JSON.stringify(list, null, 2)}\n`,
    "SOURCES.md": renderPointer(version, others),
  };
}

function renderDebianPackages(components: readonly Component[], artifacts: Contents): string {
  const rows = components.flatMap(({ name, version, purl, debian }) => {
    if (debian === undefined) return [];
    const files = artifacts.filter((one) => one.components.some((other) => other.purl === purl));
    const { architecture, source, builtUsing } = debian;
    return [
      [name, version, architecture, source, builtUsing.join(" "), files.map((one) => one.name).join(" ")],
    ];
  });
  const heading = ["Package", "Version", "Architecture", "Source", "Built-Using", "Files"];
  return [heading, ...rows].map((row) => `${row.join("\t")}\n`).join("");
}

function renderPointer(version: string, others: readonly Component[]): string {
  const lines = others.map(({ name, version, purl, license }) => {
    const where = ELSEWHERE.find(([pattern]) => pattern.test(purl))?.[1];
    if (where === undefined)
      throw new ReleaseError(
        `The license of ${purl} entitles users to its source, which the release cannot collect. ` +
          "Add its address to ELSEWHERE in tools/release/sources/list.ts.",
      );
    return `- ${name} ${version}${license ? ` (${license})` : ""}: ${where}\n`;
  });
  return `# Licenses and sources of Cluster-OS ${version}

Cluster-OS is licensed under the Apache License 2.0. Its images and packages contain other software under other licenses,
including the GNU GPL and LGPL. If you pass them on, pass on this file and the sources too.

## Licenses

On a node, and inside each package, \`/usr/share/doc/PACKAGE/copyright\` has the licenses and notices of everything in that package.
\`cluster-os.cdx.json\` lists the components of each file of this release.

## Sources

The archives \`cluster-os-sources-NN.tar\` are published in the same place as this file. Each unpacks on its own. They contain what
\`${SOURCE_LIST}\` lists:

- \`debian/\`: the source of every Debian package in the images, the installer, its boot loaders and the container images.
  \`debian-packages.tsv\` has the exact versions. Unpack one with \`dpkg-source -x NAME.dsc\`. Debian also keeps each version at
  https://snapshot.debian.org/package/NAME/VERSION/. Debian has no source code for the firmware in \`non-free-firmware\`.
- \`go/\` and \`cargo/\`: the Go modules and Rust crates that have a copyleft license.

Python modules are installed as source. The source of Cluster-OS, with the scripts that build this release, is in its Git repository.
${lines.length === 0 ? "" : `\nThe archives do not contain the sources of these components, which are shipped as their distributors built them:\n\n${lines.join("")}`}`;
}
