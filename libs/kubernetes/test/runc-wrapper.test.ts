import { existsSync } from "node:fs";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { NO_GROUPS_GID } from "@cluster-os/api";
import { expect } from "chai";
import { execa } from "execa";

const REPOSITORY = join(import.meta.dirname, "../../..");
const WRAPPER = join(REPOSITORY, "infra/deb/cluster-os-kubernetes/root/opt/containerd/bin/runc");

describe("the runc wrapper", function () {
  this.timeout(120_000);
  let directory: string;

  const processWith = (additionalGids: readonly number[]) => ({
    args: [`"additionalGids":[${NO_GROUPS_GID}]`, "é\n"],
    user: { uid: 1500, gid: 1500, additionalGids },
    env: [`GID=${NO_GROUPS_GID}`],
  });
  /** Runs the wrapper with a runc that prints its arguments. */
  const wrap = (...args: string[]) =>
    execa("sh", [join(directory, "wrapper"), ...args], { reject: false, cwd: directory });
  async function rewritten(file: string, content: string, ...args: string[]): Promise<string> {
    await writeFile(join(directory, file), content);
    expect(await wrap(...args)).to.include({ exitCode: 0, stdout: args.join(" "), stderr: "" });
    return readFile(join(directory, file), "utf8");
  }

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), "runc-wrapper-"));
    const script = await readFile(WRAPPER, "utf8");
    await writeFile(join(directory, "wrapper"), script.replaceAll("exec runc", "exec echo"));
  });
  after(() => rm(directory, { recursive: true }));

  for (const [file, args] of [
    ["config.json", ["--root", "/run/runc", "create", "--bundle", ".", "id"]],
    ["process", ["exec", "--process", "process", "--detach", "id"]],
  ] as const) {
    it(`removes only the groups of a marked ${file}`, async () => {
      for (const gids of [[NO_GROUPS_GID], [1500, NO_GROUPS_GID, 3000]])
        for (const indent of [0, 2]) {
          const content = JSON.stringify(processWith(gids), undefined, indent);
          expect(JSON.parse(await rewritten(file, content, ...args))).to.deep.equal(processWith([]));
        }
    });

    it(`leaves any other ${file} unchanged`, async () => {
      for (const gids of [[], [1500, 3000], [NO_GROUPS_GID * 10, NO_GROUPS_GID + 100_000]]) {
        const content = JSON.stringify(processWith(gids));
        expect(await rewritten(file, content, ...args)).to.equal(content);
      }
    });
  }

  it("does not start a process that it cannot check", async () => {
    const result = await wrap("exec", "--process", "missing", "id");
    expect(result).to.include({ exitCode: 1, stdout: "" });
    expect(result.stderr).to.contain("cannot remove the supplementary groups from missing");
  });

  it("can be installed and removed while a real containerd runs containers", async function () {
    const { stdout: tree } = await execa(join(REPOSITORY, "tools/root-tree/build.sh"), ["--path"]);
    if (process.getuid?.() !== 0 || !existsSync(tree)) {
      console.log("      skipped: needs root, and a tree of tools/root-tree/build.sh");
      return this.skip();
    }
    const { stdout } = await execa(
      join(import.meta.dirname, "runc-wrapper.sh"),
      [tree, WRAPPER, String(NO_GROUPS_GID)],
      { timeout: 100_000, killSignal: "SIGKILL" },
    );
    expect(stdout.split("\n")).to.deep.equal([
      `early Groups: 4000 ${NO_GROUPS_GID} Groups: 4000 ${NO_GROUPS_GID}`,
      `early Groups: 4000 ${NO_GROUPS_GID} Groups:`,
      "marked Groups: Groups:",
      `other Groups: 3000 1${NO_GROUPS_GID} Groups: 3000 1${NO_GROUPS_GID}`,
      "notebook Groups: 1500 20000 Groups: 1500 20000",
      "renamed did not start",
      "tasks: 0",
    ]);
  });
});
