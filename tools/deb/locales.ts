import { mkdir, symlink } from "node:fs/promises";
import { join } from "node:path";

const LETTERS = [..."abcdefghijklmnopqrstuvwxyz"];
const LANGUAGES = new Intl.DisplayNames("en", { type: "language", fallback: "none" });

/**
 * If de_CH.UTF-8 is not installed, glibc falls back to the locale "de". "UTF-8" is macOS's LC_CTYPE. "eo" is left out, because
 * the package locales-all has a directory of that name.
 */
export const FALLBACK_LOCALES: readonly string[] = [
  ...LETTERS.flatMap((first) => LETTERS.map((second) => first + second)).filter(
    (code) => code !== "eo" && LANGUAGES.of(code) !== undefined,
  ),
  "UTF-8",
];

/** Makes each UTF-8 locale that is not installed below `root` behave as C.UTF-8. */
export async function linkFallbackLocales(root: string): Promise<void> {
  const directory = join(root, "usr/lib/locale");
  await mkdir(directory, { recursive: true });
  for (const name of FALLBACK_LOCALES) await symlink("C.utf8", join(directory, name));
}
