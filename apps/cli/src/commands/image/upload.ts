import { Readable } from "node:stream";
import { digestHex, IMAGE_STAGING_DIRECTORY, imageSpaceProblem } from "@cluster-os/api";
import { CommandError } from "@cluster-os/std";
import type { Host } from "../../cluster/hosts.ts";
import { outputOf } from "../../cluster/program-output.ts";
import { visitEntries } from "./archive.ts";
import type { ArchivedImage } from "./contents.ts";

export interface UploadTarget {
  readonly host: Pick<Host, "capture">;
  readonly program: string;
  readonly staging?: string;
}

/** Copies the images' blobs to a node, whose bootstrap imports and serves them. They appear only once all are verified. */
export async function uploadBlobs(
  file: string,
  images: readonly ArchivedImage[],
  { host, program, staging = IMAGE_STAGING_DIRECTORY }: UploadTarget,
): Promise<void> {
  const run = async (argv: readonly string[], input?: string | Readable) =>
    outputOf(
      `copy ${file} to the server`,
      await host.capture(argv, input === undefined ? {} : { input }),
      program,
    ).trim();
  const distinct = [...new Map(images.map((image) => [image.digest, image])).values()];
  const blobs = new Map(distinct.flatMap((image) => image.blobs.map((blob) => [blob.path, blob] as const)));

  await run(["mkdir", "--parents", "--mode=700", staging]);
  const [bsize = 0, blocks = 0, bavail = 0] = (
    await run(["stat", "--file-system", "--format=%S %b %a", staging])
  )
    .split(" ")
    .map(Number);
  // Staged, in containerd's content store, and unpacked.
  const needed = [...blobs.values()].reduce((sum, { size, unpacked }) => sum + 2 * size + unpacked.size, 0);
  const problem = imageSpaceProblem(needed, { bsize, blocks, bavail });
  if (problem !== undefined)
    throw new CommandError(`cannot import ${file}: ${problem}; nothing was changed`, {
      hint: `free disk space, for example with \`${program} image remove\``,
    });

  const draft = await run(["mktemp", "--directory", `${staging}/upload-XXXXXX`]);
  const write = (digest: string, input: string | Readable) =>
    run(["dd", `of=${draft}/${digestHex(digest)}`, "bs=1M", "conv=fsync", "status=none"], input);
  try {
    await visitEntries(file, async (entry, path) => {
      const blob = blobs.get(path);
      if (blob) await write(blob.digest, Readable.from(entry.body, { objectMode: false }));
    });
    for (const { digest, manifest } of distinct) await write(digest, manifest);
    const names = [...new Set([...blobs.values(), ...distinct].map(({ digest }) => digestHex(digest)))];
    await run(
      ["sha256sum", "--check", "--quiet"],
      names.map((name) => `${name}  ${draft}/${name}\n`).join(""),
    );
    await run(["find", draft, "-type", "f", "-exec", "mv", `--target-directory=${staging}`, "{}", "+"]);
    await run(["sync", staging]);
  } finally {
    await host.capture(["rm", "-rf", draft]);
  }
}
