import { NAMESPACE } from "@cluster-os/api";
import { CONFIG_FILE_PATH, parseConfigFile } from "@cluster-os/config";
import { built, Pc, Site, statusOf, TIMEOUT_SCALE } from "@cluster-os/lab-pc";
import { expect } from "chai";
import { create, kubectl, kubectlJson, LAB } from "../../support/cluster-os.ts";
import { mustProbe, PROBE_IMAGE } from "../../support/network/probe.ts";
import {
  limitToJobs,
  onServer,
  POLL_MS,
  SERVER_FOR_PCS,
  TAINT,
  untilJoined,
  useLabWithPcs,
} from "../../support/pc/lab.ts";
import { createSeed } from "../../support/pc/seed.ts";
import { scenario } from "../../support/scenario.ts";

const site = new Site("arm64", { lab: LAB });
const pc = new Pc(site, "arm", 1, "arm64");

type Run = (...argv: readonly string[]) => Promise<string>;
const onWorker: Run = (...argv) => pc.run(...argv);

interface Pod {
  readonly spec: { readonly nodeName?: string };
  readonly status: { readonly phase?: string; readonly podIP?: string };
}

scenario({ ...SERVER_FOR_PCS, needs: ["arm64-image"], minutes: 60, diskGib: 12 });

describe("an ARM64 worker in an x86 cluster", function () {
  const image = () => built("cluster-os-node-arm64.qcow2", "image ARCH=arm64");
  before("find the image and the emulator", async function () {
    this.timeout(0);
    image();
    await site.emulatorOf("arm64");
  });
  useLabWithPcs(this, site, [pc]);

  it("boots the disk image by UEFI, and accepts the SSH key of a NoCloud seed", async () => {
    const { joinKey = "" } = parseConfigFile(await onServer("cat", CONFIG_FILE_PATH));
    // With `expect`, it does not create a cluster of its own if it is slow to find the server.
    const config = { joinKey, expect: 2, timeoutScale: TIMEOUT_SCALE, controlPlane: "never" } as const;
    await pc.reset({ file: image(), format: "qcow2" });
    await pc.powerOn({ seed: await createSeed(site, config) });
    await pc.untilSerial("BdsDxe: starting", 5);
    await pc.until("a DHCP lease", async () => (await pc.address()) !== "", 10);
    await pc.untilSsh();
    expect(await pc.run("uname", "--machine")).to.equal("aarch64");
  });

  it("joins as a worker, and is Ready with the architecture arm64", async () => {
    await pc.run("true");
    await pc.until("bootstrap", async () => (await statusOf(pc)).name !== "", 10, POLL_MS);
    const { name } = await statusOf(pc);
    await limitToJobs(pc, name);
    await untilJoined(pc, name);
    expect(await statusOf(pc)).to.include({ role: "worker" });
    const nodesOf = (architecture: string): Promise<string> =>
      kubectl("get", "nodes", `--selector=kubernetes.io/arch=${architecture}`, "--output=name");
    expect((await nodesOf("arm64")).trim()).to.equal(`node/${name}`);
    expect((await nodesOf("amd64")).trim()).to.equal(`node/${await onServer("hostname")}`);
  });

  it("has the SLURM feature aarch64, and the server has x86_64", async () => {
    const expected = [`${await worker()} aarch64 idle`, `${await onServer("hostname")} x86_64 idle`];
    const hasFeatures = async (): Promise<boolean> => {
      const lines = (await onServer("sinfo", "--noheader", "--Node", "--format=%N %f %T")).split("\n");
      expect([...new Set(lines)], lines.join("; ")).to.have.members(expected);
      return true;
    };
    await pc.until("both nodes idle in SLURM", hasFeatures, 15, POLL_MS);
  });

  it("runs a job that the server submits with -C aarch64", async () => {
    await worker();
    expect(await machineOfJob(onServer, "-C", "aarch64")).to.equal("aarch64");
  });

  for (const [where, run, machine] of [
    ["the server", onServer, "x86_64"],
    ["the worker", onWorker, "aarch64"],
  ] as const) {
    it(`runs a job without a constraint from ${where} on ${machine}`, async () => {
      await worker();
      // The default arrives with a reconfiguration, some time after the worker has registered.
      const hasDefault = async (): Promise<boolean> => {
        const job = await run("sbatch", "--parsable", "--chdir=/tmp", "--hold", "--wrap=true");
        const description = await run("scontrol", "show", "job", job);
        await run("scancel", job);
        expect(/\bFeatures=(\S+)/.exec(description)?.[1]).to.equal(machine);
        return true;
      };
      await pc.until(`the default constraint on ${where}`, hasDefault, 8, POLL_MS);
      expect(await machineOfJob(run)).to.equal(machine);
    });
  }

  it("runs a pod, which a pod on the server reaches over the pod network", async () => {
    const { status } = await runPod("greeter", { image: PROBE_IMAGE, args: ["serve"] }, "Running");
    const server = await onServer("hostname");
    const responds = async (): Promise<boolean> =>
      (await mustProbe(server, ["get", `http://${status.podIP}:8080/`])).startsWith("greeter answers ");
    await pc.until("a response from its pod", responds, 4, POLL_MS);
  });

  it("has the ARM64 variant of the image that the server's operators use", async () => {
    const path = "--output=jsonpath={.spec.template.spec.containers[0].image}";
    const operators = await kubectl("get", "deployment", "slurm-operator", `--namespace=${NAMESPACE}`, path);
    const args = ["--print", "process.arch"];
    await runPod("architecture", { image: operators, args }, "Succeeded");
    expect((await kubectl("logs", "architecture")).trim()).to.equal("arm64");
  });
});

/** The worker's name. Fails at once if it has not joined. */
async function worker(): Promise<string> {
  const { name } = await statusOf(pc);
  await kubectl("get", "node", name);
  return name;
}

/** Runs a job, and returns the architecture on which it ran. */
function machineOfJob(run: Run, ...options: readonly string[]): Promise<string> {
  return run("timeout", "600", "srun", "--immediate=300", "--chdir=/tmp", ...options, "uname", "--machine");
}

/** Creates a pod that requests ARM64, and waits until it has reached `phase` on the worker. */
async function runPod(name: string, container: object, phase: "Running" | "Succeeded"): Promise<Pod> {
  const node = await worker();
  await kubectl("delete", "pod", name, "--ignore-not-found", "--grace-period=1");
  const spec = {
    nodeSelector: { "kubernetes.io/arch": "arm64" },
    tolerations: [{ key: TAINT, operator: "Exists" }],
    restartPolicy: "Never",
    containers: [{ name, imagePullPolicy: "Never", ...container }],
  };
  await create({ apiVersion: "v1", kind: "Pod", metadata: { name }, spec });
  const read = (): Promise<Pod> => kubectlJson("get", "pod", name);
  const isSettled = async (): Promise<boolean> => {
    const { status } = await read();
    expect(status.phase, JSON.stringify(status)).to.be.oneOf([phase, "Failed"]);
    return true;
  };
  await pc.until(`the pod ${name}`, isSettled, 8, POLL_MS);
  const pod = await read();
  expect(pod.status.phase, JSON.stringify(pod.status)).to.equal(phase);
  expect(pod.spec.nodeName).to.equal(node);
  return pod;
}
