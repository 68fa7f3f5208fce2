import { mkdir, readdir, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { digestHex } from "@cluster-os/api";
import { tryProgram } from "@cluster-os/host";
import type { Timeouts } from "@cluster-os/std";
import { writeFileAtomic } from "@cluster-os/std/drivers";
import type { LocalImage } from "./blobs.ts";
import type { Runtime } from "./runtime.ts";

/** Holds the digest, and is set only after the image is unpacked and flushed. */
const IMPORTED_LABEL = "cluster-os.dev/imported";
/** The kubelet's garbage collection skips pinned images. */
const PINNED = "io.cri-containerd.pinned=pinned";
const COMMAND_MS = 5 * 60_000;
const IMPORT_MS = 2 * 3_600_000;

export interface Reference {
  readonly name: string;
  readonly digest: string;
  /** The digest that was last imported under this name, if any. */
  readonly imported: string | undefined;
}

/** The images of Kubernetes in containerd. */
export class Containerd {
  readonly #runtime: Runtime;
  /** Has a file for each import that is not flushed, with the ID of the boot in which it started. */
  readonly #started: string;
  readonly #timeouts: Timeouts;

  constructor(runtime: Runtime, timeouts: Timeouts) {
    this.#timeouts = timeouts;
    this.#runtime = runtime;
    this.#started = join(runtime.stateDirectory, "started");
  }

  async list(signal: AbortSignal): Promise<readonly Reference[]> {
    const [, ...rows] = (await this.#ctr(["images", "list"], signal)).split("\n");
    return rows.map((row) => {
      const [name = "", , digest = ""] = row.split(/\s+/);
      return { name, digest, imported: row.split(`${IMPORTED_LABEL}=`)[1]?.split(/[\s,]/)[0] };
    });
  }

  async import(image: LocalImage, names: readonly string[], signal: AbortSignal): Promise<void> {
    const { digest } = image.manifest;
    const marker = join(this.#started, digestHex(digest));
    const layout = join(this.#runtime.stateDirectory, "layout");
    await writeLayout(layout, image, names);
    await writeFileAtomic(marker, await bootId(), { mode: 0o600 });
    // The shell's pipe keeps gigabytes out of this process. An incomplete archive fails the import.
    const script = 'exec "$@" < <(tar --create --dereference --file=- --directory="$0" .)';
    await this.#run(
      ["bash", "-c", script, layout, ...this.#command(["images", "import", "-"])],
      signal,
      IMPORT_MS,
    );
    // containerd does not flush the layers that it unpacks.
    await this.#run(["sync", "--file-system", this.#runtime.root], signal, IMPORT_MS);
    await rm(marker);
    await this.#run(["sync", this.#started], signal);
    for (const name of names)
      await this.#ctr(["images", "label", name, PINNED, `${IMPORTED_LABEL}=${digest}`], signal);
    await rm(layout, { recursive: true });
  }

  /** Containers keep running. */
  async remove(names: readonly string[], signal: AbortSignal): Promise<void> {
    if (names.length > 0) await this.#ctr(["images", "remove", ...names], signal);
  }

  /** Drops the imports that a power cut interrupted. containerd would reuse their layers, which may hold empty files. */
  async discardInterrupted(signal: AbortSignal): Promise<void> {
    await mkdir(this.#started, { recursive: true });
    for (const hex of await readdir(this.#started)) {
      const marker = join(this.#started, hex);
      if ((await readFile(marker, "utf8")) === (await bootId())) continue;
      const references = (await this.list(signal)).filter(({ digest }) => digestHex(digest) === hex);
      // If another name has the label, an earlier import has flushed these layers.
      if (!references.some(({ digest, imported }) => imported === digest)) {
        await this.remove(
          references.map(({ name }) => name),
          signal,
        );
        await this.#collectGarbage(signal);
      }
      await rm(marker);
    }
  }

  /** An import holds its layers by a lease that expires. Leases of pods do not expire. */
  async #collectGarbage(signal: AbortSignal): Promise<void> {
    // ctr waits for the collection only as part of a deletion, so there must be a lease to delete.
    await this.#ctr(["leases", "create"], signal);
    const expiring = await this.#ctr(
      ["leases", "list", "--quiet", 'labels."containerd.io/gc.expire"'],
      signal,
    );
    await this.#ctr(["leases", "delete", "--sync", ...expiring.split("\n")], signal);
  }

  #command(args: readonly string[]): readonly [string, ...string[]] {
    return [...this.#runtime.ctr, "--namespace=k8s.io", ...args];
  }

  #ctr(args: readonly string[], signal: AbortSignal): Promise<string> {
    return this.#run(this.#command(args), signal);
  }

  async #run(
    [program, ...args]: readonly [string, ...string[]],
    signal: AbortSignal,
    timeoutMs = COMMAND_MS,
  ): Promise<string> {
    const { exitCode, stdout, stderr } = await tryProgram(program, args, {
      signal,
      timeoutMs: this.#timeouts.ms(timeoutMs),
    });
    if (exitCode !== 0)
      throw new Error(stderr.split("\n").at(-1) || `${program} exited with code ${exitCode}`);
    return stdout;
  }
}

function bootId(): Promise<string> {
  return readFile("/proc/sys/kernel/random/boot_id", "utf8");
}

/** An OCI image layout whose blobs are links. */
async function writeLayout(
  directory: string,
  { manifest, files }: LocalImage,
  names: readonly string[],
): Promise<void> {
  const blobs = join(directory, "blobs/sha256");
  await rm(directory, { recursive: true, force: true });
  await mkdir(blobs, { recursive: true });
  for (const file of files) await symlink(file, join(blobs, basename(file)));
  const manifests = names.map((name) => ({ ...manifest, annotations: { "io.containerd.image.name": name } }));
  await writeFile(join(directory, "index.json"), JSON.stringify({ schemaVersion: 2, manifests }));
  await writeFile(join(directory, "oci-layout"), JSON.stringify({ imageLayoutVersion: "1.0.0" }));
}
