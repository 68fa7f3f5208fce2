import { sign } from "node:crypto";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  baseObjects,
  CLUSTER_CONFIGURATION_DEFAULTS,
  clusterConfigurationObject,
  clusterNodeObject,
  clusterUserObject,
  USER_IDENTITIES_NAMESPACE,
  type ClusterConfigurationSpec,
} from "@cluster-os/api";
import { waitFor } from "@cluster-os/std/drivers";
import { findHyperkube, startApiServer, type ApiServer } from "@cluster-os/tools/api-server";
import { requireKubectlSuccess } from "@cluster-os/tools/cluster";
import { expect } from "chai";
import type { Captured } from "../src/cluster/hosts.ts";
import { throughRelay } from "./real-api.ts";
import { FakeLab, FakeMachine, NAMES, type } from "./support.ts";

describe("cluster-os kubeconfig", () => {
  for (const [args, message] of [
    ["", "--user NAME is missing"],
    ["--user ada --expires-in 9m", "from 10m to 365d"],
    ["--user ada --expires-in 366d", "from 10m to 365d"],
    ["--user ada --expires-in soon", "from 10m to 365d"],
    ["--user ada --address 192.0.2.256", "must be an IPv4 address"],
    ["--user ada --close", "takes no other option"],
    ["--user ada --revoke --address none", "takes only --user"],
  ] as const) {
    it(`rejects "${args}"`, async () => {
      const { exitCode, stderr } = await type(`kubeconfig ${args}`);
      expect(exitCode).to.equal(2);
      expect(stderr).to.contain(message);
    });
  }
});

describe("cluster-os kubeconfig, on a real API server", function () {
  this.timeout(600_000);
  const machine = new FakeMachine(1);
  let api: ApiServer;
  let directory: string;
  /** The result of the program api-address. */
  let network: Captured;

  machine.capture = async ([program, , ...args]: readonly string[]) => {
    if (program !== "kubectl") return network;
    const { isDone, ...output } = await api.kubectl(args.filter((arg) => !arg.startsWith("--server=")));
    return { exitCode: Number(!isDone), ...output };
  };
  const run = (args: string) => type(`kubeconfig ${args}`, { lab: new FakeLab(machine) });
  const kubectl = async (line: string, input?: unknown) =>
    requireKubectlSuccess(await api.kubectl(line.split(" "), { input }));
  const setStatus = (objects: string, status: object) =>
    kubectl(`patch ${objects} --subresource=status --type=merge -p ${JSON.stringify({ status })}`);
  const readSpec = async () =>
    JSON.parse(
      (await api.kubectl(["get", "clusterconfiguration/cluster", "-o=jsonpath={.spec}"])).stdout,
    ) as ClusterConfigurationSpec;
  async function listPods(kubeconfig: string): Promise<string> {
    const path = join(directory, "kubeconfig");
    await writeFile(path, kubeconfig.replaceAll(/https:\S+/g, api.url));
    return (await api.kubectl([`--kubeconfig=${path}`, "get", "pods"])).stderr;
  }

  before(async function () {
    directory = await mkdtemp(join(tmpdir(), "kubeconfig-"));
    const found = await findHyperkube();
    if ("missing" in found) {
      console.log(`      skipped: ${found.missing}`);
      return this.skip();
    }
    api = await startApiServer(found.path);
    machine.kubernetes = throughRelay(api);
    await kubectl("create -f -", baseObjects());
    await kubectl("wait crd --all --for=condition=Established");
    await kubectl("create -f -", [
      clusterConfigurationObject({ ...CLUSTER_CONFIGURATION_DEFAULTS, openPorts: ["80/tcp"] }),
      clusterNodeObject(NAMES[0]),
      ...["ada", "data"].map((name) => clusterUserObject(name, {})),
      clusterUserObject("bob", { disabled: true }),
      { apiVersion: "v1", kind: "Namespace", metadata: { name: "user-data" } },
    ]);
    // The operators' part, which has its own tests.
    await setStatus("clusteruser ada data", { uid: 10_000 });
    await setStatus(`clusternode ${NAMES[0]}`, {
      roles: ["server"],
      addresses: ["fe80::1%eth0", "169.254.1.1", "192.0.2.2"].map((address) => ({
        type: "Underlay",
        address,
      })),
      conditions: [
        {
          type: "Ready",
          status: "True",
          reason: "Ready",
          message: "",
          lastTransitionTime: "2026-01-01T00:00:00Z",
        },
      ],
    });
    await kubectl(
      `create clusterrolebinding ada --clusterrole=cluster-admin --serviceaccount=${USER_IDENTITIES_NAMESPACE}:ada`,
    );
  });

  beforeEach(async () => {
    network = { exitCode: 0, stdout: "192.0.2.100\n", stderr: "" };
    await run("--close");
  });

  after(async () => {
    await api?.[Symbol.asyncDispose]();
    await rm(directory, { recursive: true });
  });

  it("opens the port, and prints a kubeconfig that works until it is revoked", async () => {
    const { stdout, stderr } = await run("--user ada");
    expect(stdout.match(/https:\S+/g), stderr).to.deep.equal([
      "https://192.0.2.100:16443",
      "https://192.0.2.2:16443",
    ]);
    expect((await readSpec()).openPorts).to.deep.equal(["80/tcp", "16443/tcp"]);
    expect(await listPods(stdout)).to.contain("No resources found in user-ada");
    await kubectl("get mutatingadmissionpolicy,mutatingadmissionpolicybinding cluster-os-user-pods");
    await run("--user ada --revoke");
    network = { ...network, stdout: "192.0.2.101\n" };
    const next = (await run("--user ada")).stdout;
    expect(next, "the address stays").to.contain("192.0.2.100");
    expect(await listPods(next)).to.contain("No resources found");
    await waitFor(async () => (await listPods(stdout)).includes("You must be logged in"), {
      what: "the end of the API server's token cache",
      timeoutMs: 60_000,
      everyMs: 1000,
    });
  });

  it("an expired kubeconfig is rejected", async () => {
    const { stdout } = await run("--user ada --expires-in 2h");
    const [token = "", header = "", payload = ""] = /(eyJ[\w-]+)\.([\w-]+)\.[\w-]+/.exec(stdout) ?? [];
    const claims = JSON.parse(Buffer.from(payload, "base64url").toString()) as { iat: number; exp: number };
    expect(claims.exp - claims.iat).to.equal(7200);
    const issuedHoursAgo = (hours: number): string => {
      const iat = claims.iat - hours * 3600;
      const text = `${header}.${Buffer.from(JSON.stringify({ ...claims, iat, nbf: iat, exp: iat + 7200 })).toString("base64url")}`;
      const signature = sign("sha256", Buffer.from(text), {
        key: api.tokenKeyPem,
        dsaEncoding: "ieee-p1363",
      });
      return stdout.replace(token, `${text}.${signature.toString("base64url")}`);
    };
    expect(await listPods(issuedHoursAgo(1))).to.contain("No resources found");
    expect(await listPods(issuedHoursAgo(3))).to.contain("You must be logged in");
  });

  it("issues no token until the operator has granted the access", async () => {
    await kubectl("create -f -", clusterUserObject("eve", {}));
    await setStatus("clusteruser eve", { uid: 10_001 });
    const { stdout, stderr } = await type("kubeconfig --user eve", {
      lab: new FakeLab(machine),
      secondsPerClockRead: 30,
    });
    expect(stdout).to.equal("");
    expect(stderr).to.contain("has not granted the access");
  });

  it("without a lease, warns and uses the servers' own addresses", async () => {
    network = { exitCode: 1, stdout: "", stderr: "no lease\n" };
    const { stdout, stderr } = await run("--user ada");
    expect(stdout).to.contain(`current-context: ada@${NAMES[0]}`);
    expect(stderr).to.contain("no lease").and.contain("try: --address");
    expect((await readSpec()).apiAccess).to.deep.equal({});
  });

  it("a rejected request prints no kubeconfig and opens nothing", async () => {
    network = { exitCode: 1, stdout: "", stderr: "192.0.2.1 is in use\n" };
    for (const [args, message] of [
      ["--user adaa", "there is no user adaa"],
      ["--user bob", "bob is disabled"],
      ["--user data", "was not created for this user"],
      ["--user ada --address 192.0.2.1", "is in use"],
    ] as const) {
      const ended = await run(args);
      expect(ended).to.include({ exitCode: 1, stdout: "" });
      expect(ended.stderr).to.contain(message);
    }
    expect(await readSpec())
      .to.deep.include({ openPorts: ["80/tcp"] })
      .and.not.have.property("apiAccess");
  });
});
