/** Adapts a file from macOS, Windows or another CPU architecture to the nodes. Versions are never loosened. */
import type { Architecture } from "@cluster-os/api";
import { packageName } from "./dependencies.ts";

export interface Packages {
  readonly conda: readonly string[];
  readonly pip: readonly string[];
}

/** Matches whole names, in which "-" also stands for "_". */
function names(...patterns: readonly string[]): RegExp {
  return new RegExp(`^(${patterns.join("|").replaceAll("-", "[-_]")})$`);
}

const WINDOWS = names(
  "vc|vc\\d+-runtime|vcomp\\d+|vs20\\d\\d-runtime|vswhere|ucrt|icc-rt|libwinpthread|m2(w64)?-.*|msys2-.*|.*-win-64",
  "pywin32|pypiwin32|pywinpty|winpty|wincertstore|windows-curses|twisted-iocpsupport|(console|powershell)-shortcut",
);
const MACOS = names("pyobjc(-.*)?|python\\.app|appscript|tensorflow-(metal|deps)|.*-osx-(64|arm64)");
const OTHER_ARCHITECTURE = {
  amd64: names(".*-linux-(aarch64|ppc64le|s390x)"),
  arm64: names(".*-linux-(64|ppc64le|s390x)|-?x86-64-microarch-level|-libgcc-mutex"),
};
/** Python depends on the linker, so nearly every export from Linux has it. */
const NATIVE_LINKER = { amd64: /^ld_impl_linux-64$/, arm64: /^ld_impl_linux-aarch64$/ };
/** These exist for Linux too, so they only count in an export. */
const USUALLY_MACOS = names("libcxx|appnope");
const LINUX = names("-libgcc-mutex|libgcc(-ng)?|ld-impl-linux-64");
/** An export has these because other packages need them there. On Linux they are absent, or have other versions. */
const SUPPORT = names(
  "libcxx(abi|-devel)?|libgfortran\\d*|libgcc|libgomp|(llvm|intel)-openmp|-openmp-mutex|libintl(-devel)?|numpy-base",
  "appnope|cctools|ld64|tapi|sigtool|win-inet-pton|win32-setctime|pyreadline3?|comtypes|khronos-opencl-icd-loader",
);
/** NAME=VERSION=BUILD. A build with a wildcard selects a variant on any platform. */
const WITH_BUILD = /^((?:\S+::)?[\w.-]+(?:==?| )[\w.!+]+)[= ][\w.+]+$/;
const RENAMED = /^tensorflow[-_](macos|intel)(?![\w-])/i;

/** `text` is the whole file. What is changed is added to `notes`. */
export function forLinux(
  packages: Packages,
  text: string,
  notes: string[],
  architecture: Architecture,
): Packages {
  const origin = originOfExport(packages.conda, text, architecture);
  const foreign = [
    WINDOWS,
    MACOS,
    OTHER_ARCHITECTURE[architecture],
    ...(origin === undefined ? [] : [SUPPORT]),
  ];
  // pip evaluates markers such as `; sys_platform == "win32"` itself.
  const isDropped = (spec: string): boolean =>
    !spec.includes(";") &&
    (foreign.some((one) => one.test(packageName(spec))) || /^pkg[-_]resources==0\.0\.0$/.test(spec));
  const dropped = [...packages.conda, ...packages.pip].filter(isDropped).map(packageName);
  if (dropped.length > 0)
    notes.unshift(`dropped the packages that belong to another system: ${dropped.join(", ")}`);
  const conda = packages.conda.filter((spec) => !isDropped(spec));
  if (origin !== undefined && conda.some((spec) => WITH_BUILD.test(spec)))
    notes.unshift(
      `dropped the build strings, because the file was exported on ${origin}; the versions are kept`,
    );
  const pip = packages.pip
    .filter((spec) => !isDropped(spec))
    .map((spec) => {
      if (spec.includes(";") || !RENAMED.test(spec)) return spec;
      notes.unshift(`tensorflow is used in place of ${packageName(spec)}`);
      return spec.replace(RENAMED, "tensorflow");
    });
  return { conda: origin === undefined ? conda : conda.map((spec) => spec.replace(WITH_BUILD, "$1")), pip };
}

function originOfExport(
  conda: readonly string[],
  text: string,
  architecture: Architecture,
): string | undefined {
  const has = (pattern: RegExp): boolean => conda.some((spec) => pattern.test(packageName(spec)));
  const isExport = conda.some((spec) => WITH_BUILD.test(spec) || /^(ncurses|ca-certificates)=/.test(spec));
  if (!isExport || has(NATIVE_LINKER[architecture])) return undefined;
  if (has(WINDOWS)) return "Windows";
  if (has(OTHER_ARCHITECTURE[architecture])) return "another CPU architecture";
  // Recent exports from macOS have libgcc too.
  if (has(MACOS) || /^(prefix: +\/(Users|opt\/homebrew)\/|# platform: osx)/m.test(text)) return "macOS";
  if (has(USUALLY_MACOS) && !has(/^(_libgcc_mutex|libgcc-ng)$/)) return "macOS";
  return !has(LINUX) && /^(prefix: +[a-z]:\\|# platform: win)/im.test(text) ? "Windows" : undefined;
}
