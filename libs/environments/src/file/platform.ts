/** Recognizes `conda env export` from macOS and Windows. Its pins cannot be solved for Linux, and are never loosened. */
import { packageName, type Dependencies } from "./dependencies.ts";
import type { Entry, EnvironmentDocument } from "./document.ts";

const WINDOWS = /^(vc|vc14_runtime|vs20\d\d_runtime|ucrt|pywin32|pypiwin32|pywinpty|winpty|m2w64-.*)$/;
const MACOS = /^(pyobjc(-.*)?|python\.app|tensorflow-(macos|metal))$/;
/** These exist for Linux too, so they only count in a full export. */
const USUALLY_MACOS = /^(libcxx|appnope)$/;
const LINUX = /^(_libgcc_mutex|libgcc(-ng)?|ld_impl_linux-64)$/;
const OTHER_PROCESSOR = /^ld_impl_linux-(aarch64|ppc64le|s390x)$/;

export function checkPlatform(document: EnvironmentDocument, { conda, pip }: Dependencies): void {
  const find = (entries: readonly Entry[], names: RegExp): Entry | undefined =>
    entries.find(({ text }) => names.test(packageName(text)));
  // pip evaluates markers such as `; sys_platform == "win32"` itself.
  const all = [...conda, ...pip.filter(({ text }) => !text.includes(";"))];
  const isExport = conda.some(({ text }) => /^[\w.-]+=[\w.]+=\w+$|^(ncurses|ca-certificates)=/.test(text));
  const pins = isExport && !find(conda, LINUX) ? conda.filter(({ text }) => text.includes("=")) : [];
  const signs = {
    Windows: find(all, WINDOWS),
    macOS: find(pins, USUALLY_MACOS) ?? find(all, MACOS),
    "another processor": find(conda, OTHER_PROCESSOR),
  };
  for (const [platform, entry] of Object.entries(signs)) {
    if (entry === undefined) continue;
    const advice = isExport
      ? "export it again with `conda env export --from-history`, and add the `pip:` packages that you need"
      : "remove this line, or export the file again with `conda env export --from-history`";
    document.refuse(
      entry,
      `${packageName(entry.text)} shows that the file was written for ${platform}, but the nodes run Linux on x86-64; ${advice}`,
    );
  }
}
