/** `env build`: runs environment-builder on this computer and packs its output. */
import { existsSync } from "node:fs";
import { constants, mkdir, mkdtemp, open, rename, rm, stat, writeFile } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import {
  EnvironmentBuildEvent,
  storageSizeText,
  type EnvironmentBuildRequest,
  type EnvironmentManifest,
} from "@cluster-os/api";
import { CommandError, UsageError, describeError, parseJson } from "@cluster-os/std";
import { descriptorPath, O_PATH } from "@cluster-os/std/drivers";
import { execa } from "execa";
import { command, type Command } from "../../command-line/command.ts";
import { openNamed, readFileStart } from "../../drivers/files.ts";
import { findRepository } from "../../drivers/repository.ts";
import { readBundle, writeBundle } from "./bundle.ts";
import { loadEnvironmentFile } from "./file.ts";
import { parseCuda, parseName, SOURCE } from "./input.ts";
import type { LocalPackage } from "./local-package.ts";
import { withStages } from "./progress.ts";

const MAX_LOCK_BYTES = 64 * 2 ** 20;

interface Build {
  readonly name: string;
  readonly path: string;
  readonly request: EnvironmentBuildRequest;
  readonly packages: readonly LocalPackage[];
  readonly lock: string | undefined;
  readonly report: (stage: string, message: string) => void;
}

export const build: Command = command({
  summary:
    "build -f FILE for this computer's architecture and write one file, for a cluster without internet",
  args: "NAME",
  flags: {
    ...SOURCE,
    "--to FILE": "the file to write (default: NAME.bundle)",
    "--lock FILE": "use the output of `lock -o json` instead of solving",
    "-o, --output FORMAT": "text, or json for the manifest",
  },
  example: "science -f environment.yml",
  async run({ args: [word], flags, print }, context) {
    if (![undefined, "text", "json"].includes(flags.output))
      throw new UsageError("-o sets the format, text or json; name the file to write with --to");
    const name = parseName(word);
    const cuda = parseCuda(flags.cuda);
    const file = await loadEnvironmentFile(flags.file, context);
    const { to = ".", lock } = flags;
    const path = (await stat(to).catch(() => undefined))?.isDirectory() ? join(to, `${name}.bundle`) : to;
    for (const note of file.notes) context.stderr.write(`note: ${note}\n`);
    const request = { version: 1, ...file.request, cuda } as const;
    const manifest = await withStages(context, (report) =>
      buildBundle({ name, path, request, packages: file.packages, lock, report }),
    );
    print(
      { name, path, ...manifest },
      `Wrote ${path}: version ${manifest.id}, ${storageSizeText(manifest.sizeBytes)}\n` +
        "Copy it to a server of the cluster, and run `sudo cluster-os env import FILE` there.",
    );
  },
});

async function buildBundle(build: Build): Promise<EnvironmentManifest> {
  await using parent = await openNamed(dirname(build.path), O_PATH | constants.O_DIRECTORY).catch(
    (cause: unknown) => {
      throw cannotWrite(build.path, cause);
    },
  );
  const destination = join(descriptorPath(parent), basename(build.path));
  const partial = `${destination}.part`;
  const leftovers: string[] = [];
  let isCreated = false;
  // Ctrl-C must not leave gigabytes behind.
  const interrupt = new AbortController();
  const abort = (): void => interrupt.abort();
  process.once("SIGINT", abort).once("SIGTERM", abort);
  try {
    // Finds a destination that is not writable before the build. The directory's owner may put a link there at any time.
    await rm(partial, { force: true });
    await using file = await open(partial, "wx");
    isCreated = true;
    // /tmp is often in memory.
    const directory = await mkdtemp(resolve(process.env["TMPDIR"] || "/var/tmp", "cluster-os-env-"));
    leftovers.push(directory);
    const out = await runBuilder(build, directory, interrupt.signal);
    build.report("Writing", build.path);
    await writeBundle(descriptorPath(file), build.name, out);
    const { manifest } = await readBundle(descriptorPath(file));
    await rename(partial, destination);
    return manifest;
  } catch (cause) {
    if (!(cause instanceof Error && "syscall" in cause)) throw cause;
    cause.message = cause.message.replaceAll(destination, () => build.path);
    throw cannotWrite(build.path, cause);
  } finally {
    process.off("SIGINT", abort).off("SIGTERM", abort);
    if (isCreated) await rm(partial, { force: true });
    for (const path of leftovers) await rm(path, { recursive: true, force: true, maxRetries: 3 });
  }
}

function cannotWrite(path: string, cause: unknown): CommandError {
  return new CommandError(`cannot write ${path}: ${describeError(cause)}`, {
    cause,
    hint: "choose another destination with --to, or another directory for temporary files with TMPDIR",
  });
}

/** Returns the output directory. */
async function runBuilder(
  { name, request, packages, lock, report }: Build,
  directory: string,
  cancelSignal: AbortSignal,
): Promise<string> {
  const [requestPath, out] = [join(directory, "request.json"), join(directory, "out")];
  await writeFile(requestPath, JSON.stringify(request));
  await mkdir(join(directory, "uploads"));
  for (const one of packages) await writeFile(join(directory, "uploads", one.sha256), one.open());
  const args = ["build", "--request", requestPath, "--work", join(directory, "work"), "--out", out];
  if (lock !== undefined) {
    const content = await readFileStart(resolve(lock), MAX_LOCK_BYTES);
    if (content.length === MAX_LOCK_BYTES)
      throw new UsageError(`${lock} is too large for a lock; use the output of \`lock -o json\``);
    const copy = join(directory, "lock.json");
    await writeFile(copy, content);
    args.push("--lock", copy);
  }
  const builder = execa(findBuilder(), args, { reject: false, stdin: "ignore", cancelSignal });
  let failure: string | undefined;
  for await (const line of builder) {
    const event = parseJson(EnvironmentBuildEvent, line);
    if (event?.event === "progress") report(event.stage, event.message);
    if (event?.event === "failure") failure = event.message;
  }
  const { failed, signal, stderr, shortMessage } = await builder;
  if (cancelSignal.aborted) throw new CommandError(`the build of ${name} was interrupted`);
  if (!failed) return out;
  if (signal === "SIGKILL")
    failure ??= "the builder was killed, probably for lack of memory; close other programs";
  failure ??= stderr.slice(-2000) || (shortMessage ?? "");
  throw new CommandError(`the build of ${name} failed:\n${failure.replaceAll(/^/gm, "  ")}`);
}

function findBuilder(): string {
  const repository = findRepository(import.meta.dirname);
  const path = join(repository ? join(repository, "apps") : "/usr/lib/cluster-os", "environment-builder/run");
  if (existsSync(path)) return path;
  throw new CommandError("the environment builder is not installed on this computer", {
    hint: "install the package cluster-os-environments, or run `npx cluster-os env build` in a source checkout",
  });
}
