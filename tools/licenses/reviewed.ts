/** What cannot be read from a package's files. Check an entry against the upstream project before you add it. */

export interface ReviewedLicense {
  /** Matches the start of the package URL. */
  readonly purl: RegExp;
  /** An SPDX expression whose licenses have a standard text (see texts.ts). */
  readonly license: string;
  readonly notice: string;
}

/** Components that are published without a license text. */
export const WITHOUT_TEXT: readonly ReviewedLicense[] = [
  // The toolchain that built a cached program may no longer be installed.
  { purl: /^pkg:golang\/stdlib@/, license: "LicenseRef-Go", notice: "The Go runtime and standard library." },
  {
    purl: /^pkg:generic\/k3s@/,
    license: "Apache-2.0 AND GPL-2.0-only",
    notice:
      "Copyright K3s Authors. The program also contains an archive of other programs, among them BusyBox and iptables (GPL).",
  },
  { purl: /^pkg:generic\/openssl@/, license: "Apache-2.0", notice: "Copyright The OpenSSL Project Authors" },
  { purl: /^pkg:pypi\/py-rattler@/, license: "BSD-3-Clause", notice: "Copyright (c) 2023, Prefix GmbH" },
  // The package has no copyright notice, and names only its author.
  { purl: /^pkg:npm\/%40swimlane\/docker-reference@/, license: "MIT", notice: "Copyright Swimlane" },
  // JupyterLab and JupyterHub bundle the rest.
  {
    purl: /^pkg:npm\/%40jupyter\/(react|web)-components@/,
    license: "BSD-3-Clause AND MIT",
    notice:
      "Copyright (c) 2021 Project Jupyter Contributors\nDerived from FAST, which has the MIT license: Copyright (c) Microsoft Corporation",
  },
  {
    purl: /^pkg:npm\/%40jupyter\/ydoc@/,
    license: "BSD-3-Clause",
    notice: "Copyright (c) 2022, Jupyter Development Team\nCopyright (c) 2022, David Brochart",
  },
  {
    purl: /^pkg:npm\/%40(jupyterlab|jupyter-widgets)\//,
    license: "BSD-3-Clause",
    notice: "Copyright (c) 2015-2026 Project Jupyter Contributors",
  },
  {
    purl: /^pkg:npm\/%40lumino\//,
    license: "BSD-3-Clause",
    notice:
      "Copyright (c) 2019-2023 Project Jupyter Contributors\nCopyright (c) 2014-2017, PhosphorJS Contributors",
  },
  { purl: /^pkg:npm\/%40mathjax\//, license: "Apache-2.0", notice: "Copyright The MathJax Consortium" },
  { purl: /^pkg:npm\/%40microsoft\/fast-/, license: "MIT", notice: "Copyright (c) Microsoft Corporation" },
  { purl: /^pkg:npm\/json-schema-merge-allof@/, license: "MIT", notice: "Copyright Martin Hansen" },
  {
    purl: /^pkg:npm\/vega-(lite|util)@/,
    license: "BSD-3-Clause",
    notice: "Copyright (c) 2015-2023, University of Washington Interactive Data Lab",
  },
  {
    purl: /^pkg:npm\/requirejs@/,
    license: "MIT",
    notice: "Copyright jQuery Foundation and other contributors",
  },
  { purl: /^pkg:npm\/clipanion@/, license: "MIT", notice: "Copyright © 2019 Mael Nison" },
  {
    purl: /^pkg:npm\/(%40arcanis\/slice-ansi|tinylogic|typanion)@/,
    license: "MIT",
    notice: "Copyright © 2020 Mael Nison",
  },
];

/** The licenses of the copyleft libraries that Python wheels have in their NAME.libs directory. */
export const WHEEL_LIBRARIES: Readonly<Record<string, string>> = {
  libgfortran: "GPL-3.0-or-later WITH GCC-exception-3.1",
  libgomp: "GPL-3.0-or-later WITH GCC-exception-3.1",
  libquadmath: "LGPL-2.1-or-later",
  libzmq: "MPL-2.0",
};

/** The binaries that are compiled from this repository's C sources, and link no library statically. */
export const OWN_BINARIES =
  /^(pause|usr\/lib\/cluster-os\/(bin\/(fencer|reserve-ports)|fuse-acl\.so|native\/netlink\.node|spank\/[^/]+))$/;
