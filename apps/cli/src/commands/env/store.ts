import { dirname } from "node:path";
import type { Readable } from "node:stream";
import {
  ENVIRONMENT_FILES,
  EnvironmentManifest,
  ENVIRONMENTS_STORE_DIRECTORY,
  environmentStorePath,
  environmentUploadsPath,
  STORAGE_MOUNT_POINT,
  WITHOUT_SHARED_LINKS,
  type Architecture,
} from "@cluster-os/api";
import { CommandError, parseJson } from "@cluster-os/std";
import type { Host } from "../../cluster/hosts.ts";
import { outputOf } from "../../cluster/program-output.ts";
import type { Bundle } from "./bundle.ts";
import type { LocalPackage } from "./local-package.ts";

/** Access to the shared file system blocks while it is down. */
const WITH_TIMEOUT = ["timeout", "--signal=KILL", "30"];
const STAGING = ".import-";

/** The images, locks and local packages in the shared file system, through commands on a node. */
export class ImageStore {
  readonly #node: Host;
  readonly #program: string;

  constructor(node: Host, program: string) {
    this.#node = node;
    this.#program = program;
  }

  async read(id: string, architecture: Architecture, file: keyof Bundle["texts"]): Promise<string> {
    await this.#checkMounted();
    return this.#run(["cat", `${environmentStorePath(id, architecture)}/${ENVIRONMENT_FILES[file]}`]);
  }

  /** Stores a bundle. An intact image of the same lock is kept instead, because nodes may have mounted it. */
  async add(bundle: Bundle): Promise<{ readonly id: string; readonly digest: string }> {
    const { id, digest } = bundle.manifest;
    const target = environmentStorePath(id, bundle.architecture);
    await this.#checkMounted();
    // A recent time keeps the nodes from deleting a version that was retired earlier.
    await this.#run(["touch", "--no-create", target]);
    const stored = await this.#verifiedDigest(target);
    if (stored !== undefined) return { id, digest: stored };
    const staging = await this.#makeStagingDirectory();
    try {
      await this.#copy(bundle, staging);
      await this.#run(["rm", "-rf", target]);
      await this.#run(["mkdir", "-p", "--mode=755", dirname(target)]);
      await this.#run(["mv", "--no-target-directory", staging, target]);
    } finally {
      await this.#capture(["rm", "-rf", staging]);
    }
    return { id, digest };
  }

  async addUploads(name: string, packages: readonly LocalPackage[]): Promise<void> {
    if (packages.length === 0) return;
    await this.#checkMounted();
    const staging = await this.#makeStagingDirectory();
    try {
      await this.#run(["mkdir", "-p", "--mode=700", environmentUploadsPath(name)]);
      for (const { path, sha256, open } of packages) {
        const copy = `${staging}/${sha256}`;
        await this.#write(copy, open());
        if (!(await this.#run(["sha256sum", copy])).startsWith(sha256))
          throw new CommandError(`"${path}" changed while it was sent`, { hint: "run the command again" });
        await this.#run(["mv", copy, `${environmentUploadsPath(name)}/`]);
      }
    } finally {
      await this.#capture(["rm", "-rf", staging]);
    }
  }

  /** A failure only leaves unused files, so it does not stop the command. */
  async removeUploads(name: string, uploads: readonly { readonly sha256: string }[]): Promise<void> {
    const paths = uploads.map(({ sha256 }) => `${environmentUploadsPath(name)}/${sha256}`);
    if (paths.length > 0)
      await this.#node.capture([...WITH_TIMEOUT, ...WITHOUT_SHARED_LINKS, "rm", "-f", ...paths]);
  }

  async #write(path: string, content: string | Readable): Promise<void> {
    await this.#run(["dd", `of=${path}`, "obs=4M", "ibs=64K", "conv=fsync", "status=none"], content);
  }

  /** If the import is interrupted, environment-agent deletes the directory after a day. */
  async #makeStagingDirectory(): Promise<string> {
    const store = ENVIRONMENTS_STORE_DIRECTORY;
    await this.#run(["mkdir", "-p", "--mode=755", store]);
    return (await this.#run(["mktemp", "--directory", `${store}/${STAGING}XXXXXX`])).trim();
  }

  async #copy(bundle: Bundle, directory: string): Promise<void> {
    for (const file of ["image", "lock", "explicitLock", "manifest"] as const) {
      await this.#write(
        `${directory}/${ENVIRONMENT_FILES[file]}`,
        file === "image" ? bundle.openImage() : bundle.texts[file],
      );
    }
    await this.#run(["chmod", "-R", "u=rwX,go=rX", directory]);
    if ((await this.#verifiedDigest(directory)) !== bundle.manifest.digest)
      throw new CommandError("the copy in the shared file system has a wrong checksum; nothing was changed", {
        hint: "import the file again",
      });
  }

  /** Undefined unless the directory has an image that matches its manifest. */
  async #verifiedDigest(directory: string): Promise<string | undefined> {
    const manifest = await this.#capture(["cat", `${directory}/${ENVIRONMENT_FILES.manifest}`]);
    const sum = await this.#capture(["sha256sum", `${directory}/${ENVIRONMENT_FILES.image}`]);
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

  readonly #capture: Host["capture"] = (argv, options) =>
    this.#node.capture([...WITHOUT_SHARED_LINKS, ...argv], options);

  async #run(argv: readonly string[], input?: string | Readable): Promise<string> {
    const result = await this.#capture(argv, input === undefined ? {} : { input });
    return outputOf("use the shared file system", result, this.#program);
  }
}
