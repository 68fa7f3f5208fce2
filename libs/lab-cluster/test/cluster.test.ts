import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DRIVERS, LabError } from "@cluster-os/lab";
import { expect } from "chai";
import { Cluster } from "../src/index.ts";
import { upArguments } from "../src/spec.ts";

const UML = { CLUSTER_OS_DRIVER: "uml" };

describe("a cluster in a lab", () => {
  it("gets the fastest driver with its capabilities, or the one that is named", () => {
    expect(new Cluster({ nodes: 3 }, {}).driver).to.equal("nspawn");
    expect(new Cluster({ nodes: 3, capabilities: ["own-kernel"] }, {}).driver).to.equal("uml");
    expect(new Cluster({ nodes: 3 }, UML).driver).to.equal("uml");
  });

  it("rejects an unsuitable or unknown driver", () => {
    expect(() => new Cluster({ nodes: 3, capabilities: ["host-files"] }, UML).driver).to.throw(LabError);
    expect(() => new Cluster({ nodes: 3 }, { CLUSTER_OS_DRIVER: "xen" }).driver).to.throw(/"xen".*nspawn/);
  });

  it("lengthens its own waits by its minimum and by the driver's slowness", async () => {
    const timeoutOf = (atLeastMs: number, env: NodeJS.ProcessEnv): Promise<unknown> =>
      new Cluster({ nodes: 1, waits: { atLeastMs, everyMs: 1 } }, env)
        .timed("x", async () => false, 2)
        .catch(String);
    expect(await timeoutOf(10, {})).to.include("after 0.01 s");
    expect(await timeoutOf(10, UML)).to.include(`after ${DRIVERS.uml.slowness({}) / 100} s`);
    expect(await timeoutOf(0, {})).to.include("after 0.002 s");
  });

  it("shrinks to its declared minimum on a host without room for its guests", () => {
    const spec = { nodes: 5000, minNodes: 3 };
    expect(new Cluster(spec, UML).size).to.equal(3);
    expect(new Cluster(spec, {}).size).to.equal(5000);
    expect(new Cluster({ nodes: 5000 }, UML).size).to.equal(5000);
    expect(new Cluster(spec, { ...UML, CLUSTER_OS_NODES: "5000" }).size).to.equal(5000);
  });

  it("gives `up` each option once, and never lowers the driver's timeoutScale", () => {
    const spec = { nodes: 3, timeoutScale: 3, up: ["--mpi"] };
    expect(upArguments(spec, { slowness: 1, timeoutScale: 1 }, []).join(" ")).to.equal(
      "up --nodes 3 --timeout 780 --config-line timeoutScale: 3 --mpi",
    );
    expect(upArguments(spec, { slowness: 10, timeoutScale: 10 }, ["--nodes", "1"]).join(" ")).to.equal(
      "up --timeout 7800 --mpi --nodes 1",
    );
  });

  it("passes on a command's lines, and also returns them", async () => {
    const lines: string[] = [];
    const output = await new Cluster({ nodes: 1 }).must(["--help"], {
      onLine: (line) => void lines.push(line),
    });
    expect(output)
      .to.include("status")
      .and.equal(`${lines.join("\n")}\n`);
  });

  it("runs cluster-os for its lab, and does not boot a lab that it should reuse", async () => {
    await using labs = await mkdtempDisposable(join(tmpdir(), "labs-"));
    const cluster = new Cluster({
      name: "absent",
      nodes: 3,
      reuse: true,
      env: { CLUSTER_OS_LAB_DIR: labs.path },
    });
    expect(await cluster.boot().catch(String)).to.include('lab "absent" has 0 of the 3 machines');
    expect(await cluster.must(["shell", "m1", "--", "true"]).catch(String)).to.match(
      /exited with 1:\n.*(down|no lab|no machine)/s,
    );
  });
});
