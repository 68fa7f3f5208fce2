import { readdirSync, readFileSync } from "node:fs";
import { baseObjects, ENVIRONMENTS_REPORT_PATH, type SoftwareEnvironmentObject } from "@cluster-os/api";
import { waitFor } from "@cluster-os/std/drivers";
import { findHyperkube, startApiServer, type ApiServer } from "@cluster-os/tools/api-server";
import { expect } from "chai";
import type { RunOptions } from "../src/cluster/hosts.ts";
import { captureIn, ID, makeBundle, useDirectory } from "./env-fixtures.ts";
import { directly } from "./real-api.ts";
import { expectGolden, FakeLab, FakeMachine, type } from "./support.ts";

const FILE = "dependencies:\n  - numpy\n";
const READY = {
  stage: "Ready",
  id: ID,
  size: "116Mi",
  nodes: "3/3",
  kernel: true,
  solution: { packages: ["python=3.12.8", "numpy=2.1.0"], packageCount: 69 },
  versions: [
    {
      id: ID,
      digest: `sha256:${"0".repeat(64)}`,
      state: "Default",
      sizeBytes: 116 * 2 ** 20,
      hasKernel: true,
    },
  ],
};

describe("env: input", () => {
  const file = useDirectory();

  for (const [line, message] of Object.entries({
    env: "a subcommand is missing",
    "env create My_Env -f x": "lowercase",
    "env create science": "-f FILE is missing",
    "env create science -f x --cuda yes": "such as 12.4",
    "env lock science --arch sparc": "amd64 or arm64",
    "env build science -f x -o science.bundle": "--to",
  })) {
    it(`rejects \`${line}\``, async () => {
      const { exitCode, stderr } = await type(line);
      expect(exitCode).to.equal(2);
      expect(stderr.split("\n")[0]).to.include(message);
    });
  }

  it("names the bad line of a file before it contacts the cluster", async () => {
    const { stderr } = await type(`env create a -f ${file("a.yml", `${FILE}  - pip: [a=1]`)}`);
    expect(stderr).to.include('a.yml cannot be used:\n  line 3: "a=1"');
    expect((await type("env create a -f /dev/zero")).stderr).to.include("64 KiB");
  });
});

describe("env: progress and status", () => {
  /** A lab whose API returns these statuses in turn, and then the last one. Undefined is an outage. */
  function labWith(...statuses: (object | undefined)[]) {
    const server = new FakeMachine(1);
    server.hasEnvironments = true;
    server.outputs.set(
      `cat ${ENVIRONMENTS_REPORT_PATH}`,
      JSON.stringify({ images: [], defaults: { science: ID } }),
    );
    server.respond = () => {
      const status = statuses.length > 1 ? statuses.shift() : statuses[0];
      if (status === undefined) return new Error("connection refused");
      const metadata = { name: "science", generation: 2 };
      return { items: [{ metadata, status: { observedGeneration: 2, ...status } }] };
    };
    return { lab: new FakeLab(server), secondsPerClockRead: 10 };
  }

  it("follows a build through an API outage, and ignores the result of the previous spec", async () => {
    const stale = { stage: "Failed", observedGeneration: 1 };
    const steps = ["1 of 69", "2 of 69"].map((message) => ({ stage: "Downloading", message }));
    const { exitCode, stdout, stderr } = await type(
      "env show science --wait",
      labWith(stale, stale, undefined, ...steps, READY),
    );
    expect(exitCode).to.equal(0);
    expectGolden("env-show.txt", stderr + stdout);
  });

  it("reports a failure with the solver's message, also as JSON", async () => {
    const failed = { stage: "Failed", id: ID, message: "Cannot solve:\nno nunpy" };
    const { exitCode, stdout, stderr } = await type("env show science --wait -o json", labWith(failed));
    expect(exitCode).to.equal(1);
    expect(stderr).to.include(`version ${ID} stays in use:\n  Cannot solve:\n  no nunpy`);
    expect(JSON.parse(stdout)).to.include(failed);
  });

  it("waits for each architecture, and shows why one has failed", async () => {
    const withArm = (arm: object) => ({
      ...READY,
      architectures: [
        { architecture: "amd64", ...READY },
        { architecture: "arm64", ...arm },
      ],
    });
    const failed = withArm({ stage: "Failed", message: "No candidates were found for mkl" });
    const solving = withArm({ stage: "Solving", buildNode: "n-b" });
    const { exitCode, stdout } = await type("env show science --wait", labWith(solving, solving, failed));
    expect(exitCode).to.equal(0);
    expect(stdout).to.match(/Arch +amd64\nStage +Ready\n[^]*Arch +arm64\nStage +Failed\n +No candidates/);
    expect((await type("env list", labWith(failed))).stdout).to.match(
      /amd64: Ready, arm64: Failed\nscience \(arm64\): No candidates/,
    );
    const withoutNodes = withArm({ stage: "Pending", message: "Waiting for a ready node" });
    expect((await type("env show science --wait", labWith(withoutNodes))).exitCode).to.equal(0);
  });

  it("does not wait forever", async () => {
    expect((await type("env show science --wait", labWith({}))).stderr).to.include("no progress");
    expect((await type("env show science --wait", labWith({}, undefined))).stderr).to.include(
      "connection refused",
    );
  });

  it("shows environments in status, also without the API", async () => {
    expect((await type("status", labWith(READY))).stdout).to.match(/science +Ready +\w+ +116Mi +3\/3 +yes/);
    expect((await type("status", labWith(undefined))).stdout).to.include(
      "Environments on this node: science",
    );
  });
});

describe("env: with a real API server", function () {
  this.timeout(400_000);
  const file = useDirectory();
  let api: ApiServer;

  before(async function () {
    const found = await findHyperkube();
    if ("missing" in found) {
      console.log(`      skipped: ${found.missing}`);
      return this.skip();
    }
    api = await startApiServer(found.path);
    await api.kubectl(["create", "-f", "-"], {
      input: { apiVersion: "v1", kind: "List", items: baseObjects() },
    });
    const isServed = async () => (await api.kubectl(["get", "softwareenvironments,clusternodes"])).isDone;
    await waitFor(isServed, { what: "the custom resources", timeoutMs: 120_000 });
  });

  after(() => api?.[Symbol.asyncDispose]());

  async function run(line: string, hasPackage = true): Promise<string> {
    const server = new FakeMachine(1);
    const { capture } = server;
    server.hasEnvironments = hasPackage;
    server.kubernetes = directly(api);
    server.capture = (argv: readonly string[], options: RunOptions = {}) =>
      argv[0] === "ls" ? capture(argv) : captureIn(file(""))(argv, options);
    const { stdout, stderr } = await type(`env ${line}`, { lab: new FakeLab(server) });
    return stderr + stdout;
  }

  async function get(name: string): Promise<SoftwareEnvironmentObject> {
    return JSON.parse(
      (await api.kubectl(["get", "softwareenvironment", name, "-o", "json"])).stdout,
    ) as SoftwareEnvironmentObject;
  }

  /** Writes the status, as workspace-operator does. */
  async function report(name: string, status: object): Promise<void> {
    const live = await get(name);
    const input = { ...live, status: { ...status, observedGeneration: live.metadata.generation } };
    expect((await api.kubectl(["replace", "--subresource=status", "-f", "-"], { input })).stderr).to.equal(
      "",
    );
  }

  it("creates, retries, updates and removes an environment", async () => {
    const windows = file("a.yml", Buffer.from(`\uFEFF${FILE.replaceAll("\n", "\r\n")}`, "utf16le"));
    const other = file("b.yml", "dependencies: [scipy]");
    expect(await run(`create first -f ${windows}`, false)).to.include("no node has the package");
    await run(`create first -f ${windows} --cuda 12.4 --no-wait`);
    await report("first", { stage: "Failed" });
    await run("retry first --no-wait");
    await report("first", READY);
    expect(await run("retry first")).to.include("has not failed");
    expect(await run(`create first -f ${windows}`)).to.include("module load first");
    expect(await run(`create first -f ${other}`)).to.include("already exists");
    expect((await get("first")).spec).to.deep.equal({ file: FILE, cuda: "12.4", kernel: true, revision: 1 });
    await run(`update first -f ${other} --cuda none --no-kernel --no-wait`);
    await run("update first --no-wait");
    expect((await get("first")).spec).to.deep.equal({
      file: "dependencies: [scipy]",
      kernel: false,
      revision: 2,
    });
    expect(await run("remove firs")).to.include("did you mean first?");
    await run("remove first");
    expect(await run("list -o json")).to.equal("[]\n");
  });

  it("sends the files that a file names, and keeps only the current ones", async () => {
    const stored = () => readdirSync(file("system/environments/uploads/local"));
    const path = file("a.yml", `${FILE}  - pip: [-r requirements.txt]`);
    file("requirements.txt", Buffer.from("\uFEFF-e .\r\n", "utf16le"));
    file(".gitignore", "system");
    for (const command of ["create", "update"]) {
      file("setup.py", `# ${command}`);
      expect(await run(`${command} local -f ${path} --no-wait`)).to.include('without ".gitignore"');
      expect(await run(`create local -f ${path} --no-wait`)).not.to.include("already exists");
      await run("update local --no-wait");
      const { includes, uploads } = (await get("local")).spec;
      expect(includes).to.deep.equal([{ path: "requirements.txt", text: "-e .\n" }]);
      expect(stored()).to.deep.equal([uploads?.[0]?.sha256]);
    }
    await run("remove local");
    expect(stored()).to.deep.equal([]);
  });

  it("builds again when only nodefaults is added", async () => {
    await run(`create own -f ${file("a.yml", `${FILE}channels: [lab]`)} --no-wait`);
    await run(`update own -f ${file("a.yml", `${FILE}channels: [lab, nodefaults]`)} --no-wait`);
    expect((await get("own")).spec.revision).to.equal(1);
  });

  it("imports a bundle, which replaces an environment only on request", async () => {
    const bundle = await makeBundle(file, "image");
    await run(`create science -f ${file("a.yml", FILE)} --no-wait`);
    expect(await run(`import ${bundle}`)).to.include("--replace");
    await run(`import ${bundle} --replace --no-wait`);
    expect((await get("science")).spec)
      .to.have.keys("image", "kernel")
      .and.nested.include({ "image.id": ID });
    await report("science", READY);
    expect(await run("lock science")).to.equal("@EXPLICIT\n");
    expect(await run(`lock science/${ID} -o json`)).to.equal("{}");
    expect(await run("update science")).to.include("was imported");
  });

  it("imports a bundle for each architecture, prints its lock, and retries only what failed", async () => {
    await run(`import ${await makeBundle(file, "x86")} --name both --no-wait`);
    await run(`import ${await makeBundle(file, "arm", { platform: "linux-aarch64" })} --name both --no-wait`);
    expect((await get("both")).spec).to.have.keys("image", "arm64Image", "kernel");
    const images = [ID, `arm64/${ID}`].map((path) =>
      readFileSync(file(`system/environments/${path}/image.sqfs`), "utf8"),
    );
    expect(images).to.deep.equal(["x86", "arm"]);
    const architectures = [
      { architecture: "amd64", stage: "Ready", id: ID },
      { architecture: "arm64", stage: "Failed", id: ID },
    ];
    await report("both", { ...READY, architectures });
    file(`system/environments/arm64/${ID}/lock.txt`, "for ARM64");
    expect([await run("lock both"), await run("lock both --arch arm64")]).to.deep.equal([
      "@EXPLICIT\n",
      "for ARM64",
    ]);
    await run("retry both --no-wait");
    expect((await get("both")).spec)
      .to.include({ retry: 1 })
      .and.not.have.property("revision");
    await run(`update both -f ${file("a.yml", FILE)} --no-wait`);
    expect((await get("both")).spec).to.have.keys("file", "kernel", "retry");
  });
});
