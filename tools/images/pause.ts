import { join } from "node:path";
import { execa } from "execa";
import { TARGET } from "../architecture/index.ts";

/** Compiles the program of the pause image to `path`, and returns that. */
export async function buildPause(path: string): Promise<string> {
  const flags = ["-Os", "-s", "-static", "-nostdlib", "-fno-stack-protector", "-Wl,--build-id=none"];
  const source = join(import.meta.dirname, "pause/pause.c");
  await execa(TARGET.cc, [
    TARGET.cStandard,
    "-D_GNU_SOURCE",
    ...flags,
    "-Wall",
    "-Wextra",
    "-Werror",
    "-o",
    path,
    source,
  ]);
  return path;
}
