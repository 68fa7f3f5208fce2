import { Readable } from "node:stream";
import { baseObjects, CLUSTER_CONFIGURATION_API_VERSION, MOUNT_PROGRAM } from "@cluster-os/api";
import { describeError } from "@cluster-os/std";
import { systemClock, waitFor } from "@cluster-os/std/drivers";
import { findHyperkube, startApiServer, type ApiServer } from "@cluster-os/tools/api-server";
import { requireKubectlSuccess } from "@cluster-os/tools/cluster";
import { expect } from "chai";
import type { RunOptions } from "../src/cluster/hosts.ts";
import { directly } from "./real-api.ts";
import { FakeLab, FakeMachine, runIn, type } from "./support.ts";

const INVALID: readonly (readonly [{ name?: string; source?: string; username?: string }, string])[] = [
  [{ name: "../etc" }, "only lowercase letters"],
  [{ source: "nas" }, "HOST:/PATH for NFS"],
  [{ source: "nas:/data,suid" }, "HOST:/PATH for NFS"],
  [{ source: "smb://ada:hunter2@nas/data" }, "HOST:/PATH for NFS"],
  [{ username: "ada" }, "only an SMB share"],
  [{ source: "//nas/data", username: "ada%hunter2" }, "USER or DOMAIN"],
];

describe("mount: input", () => {
  for (const [input, message] of INVALID)
    it(`rejects ${JSON.stringify(input)} before it contacts the cluster, and does not repeat it`, async () => {
      const { name = "data", source = "nas:/data", username } = input;
      const flag = username === undefined ? "" : ` --username ${username}`;
      const { exitCode, stderr } = await type(`mount add ${name} ${source}${flag}`);
      expect(exitCode).to.equal(2);
      expect(stderr).to.include(message).and.not.include("hunter2");
    });
});

describe("mount: with a real API server", function () {
  this.timeout(400_000);
  const server = new FakeMachine(1);
  let api: ApiServer;
  let trial = { exitCode: 0, stdout: "", stderr: "" };
  let tried: unknown;

  async function kubectl(line: string, ...items: readonly object[]): Promise<string> {
    const input = items.length > 0 ? { apiVersion: "v1", kind: "List", items } : undefined;
    const result = await api.kubectl(line.split(" "), { input });
    requireKubectlSuccess(result);
    return result.stdout;
  }
  const stored = (): Promise<string> => kubectl("get cc cluster -o jsonpath={.spec.mounts}");
  const secret = (): Promise<string> => kubectl("get secrets -n cluster-os -o jsonpath={..data.scans}");

  /** Returns the output, or the error. */
  function run(line: string, password = ""): Promise<string> {
    let text = "";
    const context = {
      lab: new FakeLab(server),
      stdin: () => Readable.from([password]),
      stdout: { write: (more: string) => void (text += more) },
      stderr: { write() {} },
      clock: systemClock,
      pollMs: 100,
    };
    return runIn(`mount ${line}`, context).then(() => text, describeError);
  }

  before(async function () {
    const found = await findHyperkube();
    if ("missing" in found) {
      console.log(`      skipped: ${found.missing}`);
      return this.skip();
    }
    api = await startApiServer(found.path);
    server.kubernetes = directly(api);
    const capture = server.capture.bind(server);
    server.capture = (argv, options?: RunOptions) => {
      if (argv[0] !== MOUNT_PROGRAM) return capture(argv);
      tried = options?.input;
      return Promise.resolve(trial);
    };
    await kubectl("create --validate=false -f -", ...baseObjects());
    const isServed = async () => (await api.kubectl(["get", "cc,clusternodes,clustergroups"])).isDone;
    await waitFor(isServed, { what: "the custom resources", timeoutMs: 120_000 });
    const apiVersion = CLUSTER_CONFIGURATION_API_VERSION;
    await kubectl(
      "create --validate=false -f -",
      { apiVersion, kind: "ClusterConfiguration", metadata: { name: "cluster" } },
      ...["n-a", "n-b"].map((name) => ({ apiVersion, kind: "ClusterNode", metadata: { name } })),
    );
  });
  after(() => api?.[Symbol.asyncDispose]());

  it("rejects the same input in the API", async () => {
    for (const [input, message] of INVALID) {
      const patch = JSON.stringify({ spec: { mounts: [{ name: "data", source: "nas:/data", ...input }] } });
      expect(await kubectl(`patch cc cluster --type=merge -p ${patch}`).catch(describeError)).to.include(
        message,
      );
    }
  });

  it("changes nothing if the trial fails, or the group is unknown", async () => {
    expect(await run("add scans //nas/scans --group none")).to.include("there is no group none");
    trial = { exitCode: 1, stdout: "", stderr: "mount error(13): Permission denied" };
    expect(await run("add scans //nas/scans --username lab", "wrong\n")).to.include("Permission denied");
    expect([await stored(), await secret()]).to.deep.equal(["", ""]);
    trial = { ...trial, exitCode: 0 };
  });

  it("stores a share and its password apart, and replaces them", async () => {
    await run(String.raw`add scans \\nas\Größe$ --username LAB\ada`, "first\n");
    await run(String.raw`add scans smb://nas/Größe$ --username LAB\ada --read-only`, "second, x\n");
    expect(tried).to.match(/options=ro,nosuid,nodev,.*\ndomain=LAB\nusername=ada\npassword=second, x\n$/);
    expect(JSON.parse(await stored())).to.deep.equal([
      { name: "scans", source: "//nas/Größe$", username: "LAB\\ada", readOnly: true },
    ]);
    expect(atob(await secret())).to.equal("second, x");
    expect(await run("add scans nfs://nas/other")).to.include("/nas/scans is already //nas/Größe$");
  });

  it("lists only current reports of ready nodes", async () => {
    const observedGeneration = Number(await kubectl("get cc cluster -o jsonpath={.metadata.generation}"));
    const report = async (node: string, ready: string, generation: number): Promise<void> => {
      const lastTransitionTime = "2026-01-01T00:00:00Z";
      const conditions = [{ type: "Ready", status: ready, reason: "Test", message: "", lastTransitionTime }];
      const mounts = [{ name: "scans", state: "Mounted", observedGeneration: generation }];
      const patch = JSON.stringify({ status: { conditions, mounts } });
      await kubectl(`patch clusternode ${node} --subresource=status --type=merge -p ${patch}`);
    };
    await report("n-a", "True", observedGeneration - 1);
    await report("n-b", "Unknown", observedGeneration);
    expect(await run("list")).to.match(/0 of 2 nodes\nscans on n-a: Pending\nscans on n-b: Unknown\n$/);
    await report("n-a", "True", observedGeneration);
    expect(await run("list")).to.include("1 of 2 nodes");
  });

  it("removes a share with its password", async () => {
    expect(await run("remove scan")).to.include("there is no share scan");
    await run("remove scans");
    expect([await stored(), await secret()]).to.deep.equal(["", ""]);
  });
});
