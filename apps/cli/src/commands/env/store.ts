import type { Readable } from "node:stream";
import {
  ENVIRONMENT_FILES,
  EnvironmentManifest,
  ENVIRONMENTS_STORE_DIRECTORY,
  environmentStorePath,
  STORAGE_MOUNT_POINT,
} from "@cluster-os/api";
import { CommandError } from "../../command.ts";
import { parseJson } from "../../json.ts";
import { outputOf } from "../../program-output.ts";
import type { Machine } from "../../machines.ts";
import type { Bundle } from "./bundle.ts";

/** Access to the shared file system blocks while it is down. */
const WITH_TIMEOUT = ["timeout", "--signal=KILL", "30"];
const STAGING = ".import-";

/** The images and locks in the shared file system, through commands on a node. */
export class ImageStore {
  readonly #node: Machine;
  readonly #program: string;

  constructor(node: Machine, program: string) {
    this.#node = node;
    this.#program = program;
  }

  async read(id: string, file: keyof Bundle["texts"]): Promise<string> {
    await this.#checkMounted();
    return this.#run(["cat", `${environmentStorePath(id)}/${ENVIRONMENT_FILES[file]}`]);
  }

  /** Stores a bundle. An intact image of the same lock is kept instead, because nodes may have mounted it. */
  async add(bundle: Bundle): Promise<{ readonly id: string; readonly digest: string }> {
    const { id, digest } = bundle.manifest;
    const target = environmentStorePath(id);
    await this.#checkMounted();
    // A recent time keeps the nodes from deleting a version that was retired earlier.
    await this.#run(["touch", "--no-create", target]);
    const stored = await this.#verifiedDigest(target);
    if (stored !== undefined) return { id, digest: stored };
    const staging = await this.#makeStagingDirectory();
    try {
      await this.#copy(bundle, staging);
      await this.#run(["rm", "-rf", target]);
      await this.#run(["mv", "--no-target-directory", staging, target]);
    } finally {
      await this.#node.capture(["rm", "-rf", staging]);
    }
    return { id, digest };
  }

  /** If the import is interrupted, environment-agent deletes the directory after a day. */
  async #makeStagingDirectory(): Promise<string> {
    const store = ENVIRONMENTS_STORE_DIRECTORY;
    await this.#run(["mkdir", "-p", "--mode=755", store]);
    return (await this.#run(["mktemp", "--directory", `${store}/${STAGING}XXXXXX`])).trim();
  }

  async #copy(bundle: Bundle, directory: string): Promise<void> {
    for (const file of ["image", "lock", "explicitLock", "manifest"] as const) {
      const write = [
        "dd",
        `of=${directory}/${ENVIRONMENT_FILES[file]}`,
        "obs=4M",
        "ibs=64K",
        "conv=fsync",
        "status=none",
      ];
      await this.#run(write, file === "image" ? bundle.openImage() : bundle.texts[file]);
    }
    await this.#run(["chmod", "-R", "u=rwX,go=rX", directory]);
    if ((await this.#verifiedDigest(directory)) !== bundle.manifest.digest)
      throw new CommandError("the copy in the shared file system has a wrong checksum; nothing was changed", {
        hint: "import the file again",
      });
  }

  /** Undefined unless the directory has an image that matches its manifest. */
  async #verifiedDigest(directory: string): Promise<string | undefined> {
    const manifest = await this.#node.capture(["cat", `${directory}/${ENVIRONMENT_FILES.manifest}`]);
    const sum = await this.#node.capture(["sha256sum", `${directory}/${ENVIRONMENT_FILES.image}`]);
    const digest = `sha256:${sum.stdout.slice(0, 64)}`;
    return parseJson(EnvironmentManifest, manifest.stdout)?.digest === digest ? digest : undefined;
  }

  async #checkMounted(): Promise<void> {
    const { stdout } = await this.#node.capture([
      ...WITH_TIMEOUT,
      "stat",
      "--file-system",
      "--format=%T",
      STORAGE_MOUNT_POINT,
    ]);
    if (!/^(ceph|fuse)/.test(stdout))
      throw new CommandError(`the shared file system is not available on ${this.#node.name}`, {
        hint: `${this.#program} doctor`,
      });
  }

  async #run(argv: readonly string[], input?: string | Readable): Promise<string> {
    const result = await this.#node.capture(argv, input === undefined ? {} : { input });
    return outputOf("use the shared file system", result, this.#program);
  }
}
