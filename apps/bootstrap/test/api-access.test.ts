import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  CLUSTER_CONFIGURATION_DEFAULTS,
  type ApiAccess,
  type ClusterConfigurationSpec,
} from "@cluster-os/api";
import { expect } from "chai";
import { execa } from "execa";
import { Timeouts } from "@cluster-os/std";
import { ApiAccessController } from "../src/api-access/controller.ts";

const [PORT, ADDRESS] = ["cluster-os-api.service", "cluster-os-api-address.service"];
const ACCESS = { address: "192.0.2.9", dhcpClientId: "00ab" };

describe("the API on the LAN", () => {
  let directory: string;
  beforeEach(async () => void (directory = await mkdtemp(join(tmpdir(), "api-access-"))));
  afterEach(() => rm(directory, { recursive: true }));

  /** Starts a simulated bootstrap process. Each returned function runs one reconcile pass and returns the calls to systemd. */
  function startBootstrap() {
    let now = 0;
    let onRead: (spec: ClusterConfigurationSpec) => void;
    const calls: string[] = [];
    const record = (verb: string) => (unit: string) => Promise.resolve(void calls.push(`${verb} ${unit}`));
    const controller = new ApiAccessController(
      {
        clusterSettings: { onRead: (listener) => void (onRead = listener) },
        clock: { now: () => now },
        timeouts: Timeouts.DEFAULT,
      },
      { directory, startUnit: record("start"), stopUnit: record("stop") },
    );
    const wait = async (ms: number) => {
      now += ms;
      await controller.round(new AbortController().signal);
      return calls.splice(0);
    };
    const read = (apiAccess?: ApiAccess) => {
      onRead({ ...CLUSTER_CONFIGURATION_DEFAULTS, apiAccess });
      return wait(0);
    };
    return { read, wait };
  }

  it("is closed by default, and follows the setting", async () => {
    const { read } = startBootstrap();
    expect(await read()).to.deep.equal([]);
    expect(await read({})).to.deep.equal([`start ${PORT}`]);
    expect(await read(ACCESS)).to.deep.equal([`start ${PORT}`, `start ${ADDRESS}`]);
    expect(await read(ACCESS)).to.deep.equal([]);
    expect(await read({ address: "192.0.2.8" })).to.deep.equal([
      `start ${PORT}`,
      `stop ${ADDRESS}`,
      `start ${ADDRESS}`,
    ]);
    expect(await readFile(join(directory, "address.env"), "utf8")).to.equal(
      "ADDRESS=192.0.2.8\nCLIENT_ID=\n",
    );
    expect(await read()).to.deep.equal([`stop ${PORT}`, `stop ${ADDRESS}`]);
  });

  it("survives a restart of bootstrap, but not the loss of the API", async () => {
    await startBootstrap().read(ACCESS);
    const { read, wait } = startBootstrap();
    expect(await wait(20_000)).to.deep.equal([]);
    expect(await wait(20_000)).to.deep.equal([`stop ${PORT}`, `stop ${ADDRESS}`]);
    expect(await read(ACCESS)).to.deep.equal([`start ${PORT}`, `start ${ADDRESS}`]);
  });

  it("writes a configuration that haproxy accepts", async function () {
    this.timeout(60_000);
    await startBootstrap().read({});
    const { code, exitCode, stderr } = await execa("haproxy", ["-c", "-f", join(directory, "haproxy.cfg")], {
      reject: false,
    });
    if (code === "ENOENT") return this.skip();
    expect({ exitCode, stderr }).to.deep.equal({ exitCode: 0, stderr: "" });
  });
});
