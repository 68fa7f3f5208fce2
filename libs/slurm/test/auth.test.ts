import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { SlurmKeys } from "@cluster-os/api";
import { renderConfig, renderJwks } from "@cluster-os/slurm";
import { expect } from "chai";
import { execa } from "execa";
import { THREE } from "./fixtures.ts";
import { findTree } from "./tree.ts";

const SCRIPT = join(import.meta.dirname, "auth.sh");
const AT = "2026-01-01T00:00:00Z";

const key = (generation: number) => ({
  generation,
  secret: new Uint8Array(128).fill(generation),
  madeAt: AT,
});
const rest = { jwt: new Uint8Array(32), askedBy: "", revocations: "" };
/** The steps of a key rotation by slurm-operator. */
const STEPS: readonly SlurmKeys[] = [
  { current: key(1), ...rest },
  { current: key(1), next: key(2), ...rest },
  { current: key(1), next: key(2), switchAt: AT, ...rest },
  { current: key(2), ...rest },
];

describe("the real SLURM with auth/slurm", function () {
  this.timeout(120_000);
  let directory: string | undefined;
  const result = (name: string): Promise<string> => readFile(join(directory ?? "", "seen", name), "utf8");

  before(async function () {
    const found = await findTree();
    if ("missing" in found) {
      console.log(`      skipped: ${found.missing}`);
      return this.skip();
    }
    directory = await mkdtemp(join(tmpdir(), "slurm-auth-"));
    for (const auth of ["munge", "slurm"] as const) {
      await mkdir(join(directory, auth));
      for (const [file, text] of Object.entries(renderConfig("default", { auth }, THREE).files))
        await writeFile(join(directory, auth, file), text);
    }
    await mkdir(join(directory, "keys"));
    for (const [at, keys] of STEPS.entries())
      await writeFile(join(directory, "keys", String(at + 1)), renderJwks(keys, Date.parse(AT)));
    // The script is PID 1 of its namespace, so it ignores any signal weaker than SIGKILL.
    await execa(SCRIPT, [found.tree, directory], { timeout: 100_000, killSignal: "SIGKILL" });
  });

  after(async () => {
    if (directory !== undefined) await rm(directory, { recursive: true, force: true });
  });

  it("passes a trial run", async () => {
    expect(await result("tried")).to.match(/accepted\n$/);
  });

  it("authenticates a user on the user's node, without munge", async () => {
    expect((await result("user")).trim()).to.equal("ada");
  });

  it("gives a job the group that its user has just joined", async () => {
    expect((await result("groups")).trim()).to.equal("ada physics");
  });

  it("loads each step of a key rotation by reloading slurmd and sackd", async () => {
    expect((await result("steps")).trim().split("\n")).to.deep.equal(["2", "3", "4"]);
  });

  it("completes a job that started under the old key, including its steps", async () => {
    expect(await result("job"))
      .to.contain("JobState=COMPLETED")
      .and.contain("ExitCode=0:0");
  });

  it("signs for a client while a reloading slurmd waits for a message", async () => {
    expect((await result("signed")).trim()).to.equal("meanwhile");
  });

  it("fails if munge is configured but the auth/slurm keys are in its environment", async () => {
    expect(await result("mixed"))
      .to.contain("AuthType change requires restart")
      .and.not.contain("accepted");
  });
});
