import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";

/** The repository's root directory. */
export const root = join(import.meta.dirname, "../..");

/** The repository's files: tracked, or new and not ignored. Files that were deleted in the working tree are left out. */
export const files: readonly string[] = lines(
  "ls-files",
  "--cached",
  "--others",
  "--exclude-standard",
).filter(
  (
    (deleted) => (file) =>
      !deleted.has(file)
  )(new Set(lines("ls-files", "--deleted"))),
);

/** A file's text. */
export function read(file: string): string {
  return readFileSync(join(root, file), "utf8");
}

/** Whether a file is text by Git's heuristic: no zero byte near its start. */
export function isText(file: string): boolean {
  return !readFileSync(join(root, file)).subarray(0, 8000).includes(0);
}

/** Every library's directory, such as "libs/mesh". */
export const libraries: readonly string[] = directoriesIn("libs");

/** Every directory below the root that has a package.json. */
export const projects: readonly string[] = files
  .filter((file) => file.endsWith("/package.json"))
  .map((file) => file.slice(0, -"/package.json".length));

function directoriesIn(parent: string): readonly string[] {
  return [
    ...new Set(
      files
        .filter((file) => file.startsWith(`${parent}/`))
        .map((file) => file.split("/").slice(0, 2).join("/")),
    ),
  ];
}

function lines(...args: readonly string[]): readonly string[] {
  return execFileSync("git", args, { cwd: root, encoding: "utf8", maxBuffer: 64 * 1024 * 1024 })
    .split("\n")
    .filter((line) => line !== "");
}
