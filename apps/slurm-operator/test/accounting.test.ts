import { clusterNodeObject, SlurmClusterSpecSchema, type SlurmConfig } from "@cluster-os/api";
import {
  hashOfFiles,
  managedClusterOf,
  renderConfig,
  tracksGpus,
  withLockedUsers,
  withTmpFallback,
} from "@cluster-os/slurm";
import { expect } from "chai";
import { evaluateAccounting } from "../src/plan/accounting.ts";
import { withServices } from "../src/plan/config.ts";
import { nodeInfoOf, type NodeInfo } from "../src/plan/node-info.ts";
import { trimClusterNode } from "../src/trim.ts";
import { nodeInfo } from "./fixtures.ts";

const UPGRADED = nodeInfo("a", { accounting: "Stopped" }, { hasStorage: true });
const OLD = nodeInfo("b");

function plan(written: object, nodeInfos: readonly NodeInfo[], present?: SlurmConfig) {
  const spec = SlurmClusterSpecSchema.parse(written);
  return withServices(renderConfig("default", spec, []), { spec, nodeInfos }, present);
}

describe("the managed database", () => {
  it("is the default with shared storage", () => {
    const { config } = plan({ clusterName: "lab" }, [UPGRADED]);
    expect(managedClusterOf(config.files)).to.equal("lab");
    expect(config.hash).to.equal(hashOfFiles(config.files));
  });

  for (const [mode, spec, nodeInfos] of [
    ["External", { database: { host: "db.example.org" } }, [UPGRADED]],
    ["Disabled", { accounting: "None" }, [UPGRADED]],
    ["NoStorage", {}, [{ ...UPGRADED, hasStorage: false }]],
    ["Upgrading", {}, [UPGRADED, OLD]],
  ] as const)
    it(`is off in the mode ${mode}`, () => {
      const { config, accounting } = plan(spec, nodeInfos);
      expect([accounting, managedClusterOf(config.files)]).to.deep.equal([mode, undefined]);
    });

  it("does not wait for an older node that is off, and stays on when that returns", () => {
    const { config } = plan({}, [UPGRADED, { ...OLD, isReady: false }]);
    expect(plan({}, [UPGRADED, OLD], config).accounting).to.equal("Managed");
  });

  it("has a condition that names what is missing", () => {
    const controllers = [undefined, OLD, UPGRADED, nodeInfo("a", { accounting: "Running" })];
    const reasons = controllers.map((controller) => evaluateAccounting("Managed", controller)?.reason);
    expect(reasons).to.deep.equal(["NoController", "NotInstalled", "DatabaseDown", "Running"]);
    expect(evaluateAccounting("NoStorage", UPGRADED)).to.equal(undefined);
  });
});

describe("GPU accounting", () => {
  const spec = SlurmClusterSpecSchema.parse({});
  const gpus = [{ address: "0000:01:00.0", file: "/dev/nvidia0" }];
  const rendered = renderConfig("default", spec, [{ name: "a", labels: {}, cpus: 4, memoryMib: 8192, gpus }]);

  function isOn(clusterOs: string, isReady = true): boolean {
    const reported = trimClusterNode({ ...clusterNodeObject("b"), status: { versions: { clusterOs } } });
    const other = { ...UPGRADED, isReady, release: nodeInfoOf(reported, false).release };
    return tracksGpus(withServices(rendered, { spec, nodeInfos: [UPGRADED, other] }, undefined).config.files);
  }

  it("waits until no ready node has a release that would reject it", () => {
    expect(["0.2.0", "0.3.0", "0.10.0", "1.2.0"].map((one) => isOn(one))).to.deep.equal([
      false,
      true,
      true,
      true,
    ]);
    expect(isOn("0.2.0", false)).to.equal(true);
  });
});

describe("mail in the configuration", () => {
  const mail = { host: "smtp.example.org", sender: "slurm@example.org" };

  it("warns only about a missing address once there is a relay", () => {
    const { files } = plan({ mail }, []).config;
    expect(files["slurm.conf"]).to.match(/^MailProg=.*slurm-mail$/m);
    expect(files["job_submit.lua"]).to.include("--mail-user").and.not.include("no mail relay");
  });

  for (const name of ["mailprog", "JobSubmitPlugins"])
    it(`leaves a site's own ${name} alone`, () => {
      const spec = { extraConfiguration: [{ name, value: "own" }] };
      expect(plan(spec, []).config).to.deep.equal(
        withLockedUsers(withTmpFallback(renderConfig("default", spec, []))),
      );
    });

  it("leaves a site's own Lua script alone", () => {
    const spec = { extraConfiguration: [{ name: "JobSubmitPlugins", value: "lua" }] };
    expect(plan(spec, []).config).to.deep.equal(renderConfig("default", spec, []));
  });
});
