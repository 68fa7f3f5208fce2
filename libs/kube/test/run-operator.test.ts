import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { waitFor } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { RESOURCES, type Lease } from "../src/index.ts";
import { FakeApiServer } from "./fake/index.ts";

const OPERATOR = join(import.meta.dirname, "example/operator-that-yields.ts");
const STALLING_OPERATOR = join(import.meta.dirname, "example/operator-that-stalls.ts");

async function writeKubeconfig(fake: FakeApiServer): Promise<AsyncDisposable & { readonly path: string }> {
  const directory = await mkdtemp(join(tmpdir(), "cluster-os-operator-"));
  const kubeconfig = join(directory, "kubeconfig");
  const named = { cluster: "c", user: "u" };
  const content = {
    "current-context": "x",
    contexts: [{ name: "x", context: named }],
    clusters: [{ name: "c", cluster: fake.connection }],
    users: [{ name: "u", user: { token: "t" } }],
  };
  await writeFile(kubeconfig, JSON.stringify(content));
  return { path: kubeconfig, [Symbol.asyncDispose]: () => rm(directory, { recursive: true }) };
}

describe("runOperator", () => {
  it("a leader that has handed over its Lease becomes a candidate again, in the same process, until SIGTERM", async function () {
    this.timeout(60_000);
    await using fake = await FakeApiServer.start([RESOURCES.lease]);
    await using kubeconfig = await writeKubeconfig(fake);
    const lease = () => fake.world.get("leases", "n/l") as unknown as Lease | undefined;
    const leader = () =>
      waitFor(
        () => {
          const holder = lease()?.spec?.holderIdentity;
          return holder?.startsWith("yielding_") ? holder : undefined;
        },
        { what: "a leader", timeoutMs: 20_000, everyMs: 20 },
      );
    const args = [
      "--conditions=@cluster-os/source",
      OPERATOR,
      "--kubeconfig",
      kubeconfig.path,
      "--port",
      "0",
      "--log-level",
      "error",
    ];
    const operator = spawn(process.execPath, args, { stdio: ["ignore", "ignore", "inherit"] });
    const exited = once(operator, "exit");
    try {
      await leader();
      const annotations = { "cluster-os.dev/successor": "another" };
      fake.world.mergePatch("leases", "n/l", { metadata: { name: "l", annotations } });
      await waitFor(() => lease()?.spec?.holderIdentity === "another", {
        what: "the successor's lease",
        timeoutMs: 20_000,
        everyMs: 20,
      });
      // The successor never renews the Lease.
      await leader();
      expect(operator.exitCode).to.equal(null);
      operator.kill("SIGTERM");
      expect(await exited).to.deep.equal([0, null]);
      expect(lease()?.spec?.holderIdentity).to.equal("");
    } finally {
      operator.kill("SIGKILL");
    }
  });

  it("a leader that misses its deadline exits by default", async function () {
    this.timeout(90_000);
    await using fake = await FakeApiServer.start([RESOURCES.lease]);
    await using kubeconfig = await writeKubeconfig(fake);
    const args = ["--conditions=@cluster-os/source", STALLING_OPERATOR, "--kubeconfig", kubeconfig.path];
    const operator = spawn(process.execPath, args, { timeout: 80_000, killSignal: "SIGKILL" });
    const [output, exit] = await Promise.all([text(operator.stdout), once(operator, "exit")]);
    expect(output.match(/^(term \d|cleanup)$/gm)).to.deep.equal(["term 1"]);
    expect(exit).to.deep.equal([1, null]);
  });

  it("a leader that misses its deadline leads again in the same process, but exits if its work does not stop", async function () {
    this.timeout(90_000);
    await using fake = await FakeApiServer.start([RESOURCES.lease]);
    await using kubeconfig = await writeKubeconfig(fake);
    const args = ["--conditions=@cluster-os/source", STALLING_OPERATOR, "--kubeconfig", kubeconfig.path];
    const operator = spawn(process.execPath, args, {
      env: { ...process.env, SURVIVES: "1" },
      timeout: 80_000,
      killSignal: "SIGKILL",
    });
    const [output, exit] = await Promise.all([text(operator.stdout), once(operator, "exit")]);
    expect(output.match(/^(term \d|cleanup)$/gm)).to.deep.equal(["term 1", "cleanup", "term 2"]);
    expect(exit).to.deep.equal([1, null]);
  });
});
