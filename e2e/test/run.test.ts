import { globSync } from "node:fs";
import { mkdtempDisposable, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { DRIVERS } from "@cluster-os/lab";
import { expect } from "chai";
import { execa } from "execa";
import type { ScenarioRun } from "../catalog.ts";
import { findScenarios } from "../selection.ts";

const E2E = join(import.meta.dirname, "..");
const UML = { CLUSTER_OS_DRIVER: "uml" };

async function list(
  selector: string,
  env: NodeJS.ProcessEnv = {},
): Promise<{ runs: ScenarioRun[]; stderr: string }> {
  const { stdout, stderr } = await execa(
    process.execPath,
    ["--conditions=@cluster-os/source", "run.ts", selector, "--list"],
    {
      cwd: E2E,
      env: { CLUSTER_OS_DRIVER: "", CLUSTER_OS_VM_ACCEL: "", ...env },
    },
  );
  return { runs: JSON.parse(stdout) as ScenarioRun[], stderr };
}

describe("run.ts", function () {
  this.timeout(180_000);

  it("lists every scenario and real-Ceph suite for the full check, and some also on guests", async () => {
    const { runs } = await list("full");
    const names = [...new Set(runs.map(({ name }) => name))];
    expect(names).to.deep.equal(findScenarios());
    const suites = globSync("../apps/storage-agent/test/real-ceph/*.suite.ts", { cwd: E2E });
    expect(names.filter((name) => name.startsWith("ceph/"))).to.have.members(
      suites.map((file) => `ceph/${basename(file, ".suite.ts")}`),
    );
    const driversOf = (name: string): unknown[] =>
      runs.filter((run) => run.name === name).map(({ driver }) => driver);
    expect(["smoke/smoke", "vm/machines", "ceph/files"].map(driversOf)).to.deep.equal([
      ["nspawn", "uml"],
      ["qemu"],
      [undefined],
    ]);
  });

  it("selects the suitable scenarios for another driver, and explains the others", async () => {
    const { runs, stderr } = await list("storage", UML);
    expect(runs.find(({ name }) => name === "storage/storage")).to.include({ driver: "uml" });
    expect(runs.map(({ name }) => name)).not.to.include("storage/local-homes");
    expect(stderr).to.include("storage/local-homes is left out: uml lacks host-files");
  });

  for (const [env, message] of [
    [UML, "no selected scenario runs on uml"],
    [{ CLUSTER_OS_DRIVER: "xen" }, 'there is no driver "xen"'],
    [{ CLUSTER_OS_USE_LAB: "1", CLUSTER_OS_LAB: "absent" }, 'lab "absent" is down'],
  ] as const)
    it(`reports that ${message}`, async () => {
      expect(await list("doctor/doctor", env).catch(String))
        .to.include("exit code 2")
        .and.include(message);
    });

  it("multiplies each of mocha's timeouts once by the driver's slowness", async () => {
    await using directory = await mkdtempDisposable(join(tmpdir(), "scenario-"));
    await writeFile(
      join(directory.path, "slow.test.ts"),
      `import { scenario } from ${JSON.stringify(join(E2E, "support/scenario.ts"))};
      scenario({ nodes: 1, minutes: 1, diskGib: 1 });
      function show() { console.log("timeout " + this.timeout()); }
      describe("a", function () {
        this.timeout(100000);
        before(function () { show.call(this.timeout(200000)); });
        it("b", show).timeout(300000);
        describe("c", () => { it("d", show); });
      });`,
    );
    const args = [
      join(E2E, "../tools/test/mocha.ts"),
      "slow.test.ts",
      `--require=${join(E2E, "support/scale-timeouts.ts")}`,
    ];
    const { stdout } = await execa(process.execPath, args, { cwd: directory.path, env: UML });
    expect(stdout.match(/(?<=timeout )\d+/g)?.map(Number)).to.deep.equal(
      [200_000, 300_000, 100_000].map((ms) => ms * DRIVERS.uml.slowness(process.env)),
    );
  });
});
