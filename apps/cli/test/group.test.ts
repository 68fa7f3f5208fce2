import { baseObjects, clusterGroupObject, clusterUserObject } from "@cluster-os/api";
import { describeError } from "@cluster-os/std";
import { systemClock, waitFor } from "@cluster-os/std/drivers";
import { findHyperkube, startApiServer, type ApiServer } from "@cluster-os/tools/api-server";
import { requireKubectlSuccess } from "@cluster-os/tools/cluster";
import { expect } from "chai";
import { directly } from "./real-api.ts";
import { runIn, FakeLab, FakeMachine, type } from "./support.ts";

describe("group: input", () => {
  for (const [line, message] of Object.entries({
    "group add ../lab": "must start with a lowercase letter",
    "group add sudo": "reserved for a system group",
    "group add docker": "reserved for a system group",
    "group add lab --quota 5": "for example 50Gi",
    "group add lab --gid 100": "from 1000 to 59999",
    "group add-member lab": "USER is missing",
  }))
    it(`rejects \`${line}\` before it contacts the cluster`, async () => {
      const { exitCode, stderr } = await type(line);
      expect(exitCode).to.equal(2);
      expect(stderr).to.include(message);
    });
});

describe("group: with a real API server", function () {
  this.timeout(400_000);
  const server = new FakeMachine(1);
  let api: ApiServer;

  async function kubectl(line: string, items?: readonly object[]): Promise<void> {
    const input = items && { apiVersion: "v1", kind: "List", items };
    requireKubectlSuccess(await api.kubectl(line.split(" "), { input }));
  }
  const report = (object: string, status: object) =>
    kubectl(`patch ${object} --subresource=status --type=merge -p ${JSON.stringify({ status })}`);

  /** Returns the output, or the error. */
  function run(line: string): Promise<string> {
    let text = "";
    const stdout = { write: (more: string) => void (text += more) };
    const context = {
      lab: new FakeLab(server),
      stdout,
      stderr: { write() {} },
      clock: systemClock,
      pollMs: 100,
    };
    return runIn(`group ${line}`, context).then(() => text, describeError);
  }
  const change = async (line: string): Promise<unknown> => JSON.parse(await run(`${line} --no-wait -o json`));

  before(async function () {
    const found = await findHyperkube();
    if ("missing" in found) {
      console.log(`      skipped: ${found.missing}`);
      return this.skip();
    }
    api = await startApiServer(found.path);
    server.kubernetes = directly(api);
    await kubectl("create --validate=false -f -", baseObjects());
    const isServed = async () => (await api.kubectl(["get", "clusterusers,clustergroups"])).isDone;
    await waitFor(isServed, { what: "the custom resources", timeoutMs: 120_000 });
    await kubectl("create --validate=false -f -", [
      clusterUserObject("ada_l", {}),
      clusterUserObject("grace", {}),
    ]);
    await report("clusteruser grace", { uid: 10_000 });
  });
  after(() => api?.[Symbol.asyncDispose]());

  it("rejects the name of a privileged group in the API too", async () => {
    const created = kubectl("create --validate=false -f -", [clusterGroupObject("docker")]);
    expect(await created.catch(describeError)).to.include("reserved for a system group");
  });

  it("creates nothing for an unknown member or for a user's name", async () => {
    expect(await run("add lab ada_l grce")).to.include("did you mean grace?");
    expect(await run("add grace")).to.include("a user has or had this name");
    expect(await run("list")).to.include("There are no groups");
  });

  it("adds a group, and is not ready until the status has the new members", async () => {
    expect(await change("add lab grace --quota 1Gi")).to.deep.include({ members: ["grace"], quota: "1Gi" });
    const ready = { type: "Ready", status: "True", reason: "Applied", message: "", observedGeneration: 1 };
    const conditions = [{ ...ready, lastTransitionTime: "2026-01-01T00:00:00Z" }];
    await report("clustergroup lab", { gid: 10_001, members: ["grace"], conditions });
    expect(await run("add-member lab grace ada_l")).to.match(/^lab +10001 .* Ready +ada_l, grace$/m);
    expect(await change("remove-member lab grace")).to.deep.include({ members: ["ada_l"], state: "Pending" });
    expect(await change("quota lab none")).to.not.have.property("quota");
  });

  it("stores a chosen GID, which cannot change", async () => {
    await change("add imaging --gid 2000");
    const patch = (gid: number) => kubectl(`patch cgrp imaging --type=merge -p {"spec":{"gid":${gid}}}`);
    await patch(2000);
    expect(await patch(2001).catch(describeError)).to.include("gid cannot be added, changed or removed");
  });

  it("leaves no members for a later group of the same name", async () => {
    expect(await run("remove lab")).to.include("the files are kept");
    expect(await change("add lab")).to.deep.include({ members: [] });
  });
});
