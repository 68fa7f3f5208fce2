import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { JUPYTERHUB_NAME, STORAGE_REPORT_PATH, StorageNodeStatus } from "@cluster-os/api";
import {
  cpuProfileOf,
  kubectl,
  readyCondition,
  runJob,
  statusOf,
  TIMEOUT_SCALE,
  untilReady,
  type Pc,
  type Site,
} from "@cluster-os/lab-pc";
import { HubUser, JupyterClient, localRunner } from "@cluster-os/tools/jupyter-client";
import { expect } from "chai";
import { newPassword, WHO_AND_WHERE } from "../../support/jupyter.ts";
import { curl } from "../../support/laptop-curl.ts";
import { MINUTE_MS } from "../../support/scenario.ts";

const USER = "ada";
/** Each check takes CPU time from the services that the test waits for. */
const SELDOM_MS = 30_000;

/** The steps of the deployment guide from the first boot to a notebook, as a browser on the LAN takes them. */
export function notebook(site: Site, pc: Pc): void {
  const caFile = join(site.directory, "ca.crt");
  // A file, so that a later run can continue with a kept PC.
  const firstReadyFile = join(site.directory, "first-ready");

  it("becomes Ready", async () => {
    await writeFile(firstReadyFile, (await untilReady(pc)).lastTransitionTime ?? "");
  });

  it("runs a SLURM job", async () => {
    expect(await runJob(pc, "hostname")).to.equal((await statusOf(pc)).name);
  });

  it("mounts the shared /home with the kernel's client", async () => {
    const report = async (): Promise<StorageNodeStatus> =>
      StorageNodeStatus.parse(JSON.parse(await pc.run("cat", STORAGE_REPORT_PATH)));
    await pc.until("the shared /home", async () => (await report()).home?.state === "Shared", 60, SELDOM_MS);
    expect(await pc.run("stat", "--file-system", "--format=%T", "/home")).to.equal("ceph");
  });

  it("serves JupyterHub to the LAN", async () => {
    const address = await pc.address();
    const answers = async (): Promise<boolean> => {
      await curl(site.lan, "--output", caFile, `http://${address}/ca.crt`);
      await curl(site.lan, "--cacert", caFile, `https://${address}/hub/health`);
      return true;
    };
    await pc.until("JupyterHub", answers, 90, SELDOM_MS);
    // One kubectl that watches costs much less than one for each check.
    const ready = ["wait", "--for=condition=Ready", "--timeout=10m", `jupyterhub/${JUPYTERHUB_NAME}`];
    await pc.until("its Ready condition", async () => (await kubectl(pc, ...ready)) !== "", 60, SELDOM_MS);
  });

  it("shows a setup code that creates an administrator, who runs a cell in a pod and in a SLURM job", async () => {
    const codeOnScreen = async (): Promise<string | undefined> =>
      /Setup code +(\S+)/.exec(await pc.run("cat", "/dev/vcs1"))?.[1];
    await pc.until("the setup code", async () => (await codeOnScreen()) !== undefined, 20, SELDOM_MS);
    const code = (await codeOnScreen()) ?? expect.fail("the setup code left the screen");
    await pc.screenshot("setup-code");
    expect(await pc.serial(), "the serial port").not.to.include(code);

    const hub = `https://${await pc.address()}`;
    const client = new JupyterClient(localRunner(site.lan.laptop), caFile, TIMEOUT_SCALE);
    const password = newPassword();
    const fields = { code, username: USER, fullname: "Cluster Administrator", password, confirm: password };
    const { status, session } = await client.call("submitForm", {
      hub,
      path: "/hub/setup",
      user: USER,
      fields,
    });
    const user = new HubUser(client, hub, USER, session ?? expect.fail(`the setup page returned ${status}`));

    const uid = await pc.run("id", "--user", USER);
    for (const [profile, job] of [
      ["pod", "none"],
      ["slurm", "\\d+"],
    ] as const) {
      await user.start(profile);
      const printed = await user.runCell(
        `${WHO_AND_WHERE}\nwith open("${profile}.txt", "w") as f: f.write("hello")`,
      );
      expect(printed).to.match(new RegExp(`^${uid} ${job}\\n$`));
      expect(await pc.run("cat", `/home/${USER}/${profile}.txt`)).to.equal("hello");
      await user.stop();
    }
  });

  it("reports its CPU time since boot", async () => {
    const rows = await cpuProfileOf(pc);
    expect(rows.map(({ name }) => name)).to.include("kube-apiserver");
    const sum = (key: "running" | "exited"): number => rows.reduce((total, row) => total + row[key], 0);
    const total = { name: "total", running: sum("running"), exited: sum("exited") };
    console.log("        CPU seconds of running processes, and of their exited children:");
    for (const { name, running, exited } of [total, ...rows.filter((row) => row.running + row.exited >= 0.5)])
      console.log(`        ${running.toFixed(1).padStart(8)} ${exited.toFixed(1).padStart(8)}  ${name}`);
  });

  it("has been Ready for ten minutes without interruption, since it first was", async () => {
    const firstReady = await readFile(firstReadyFile, "utf8");
    const hasLasted = async (): Promise<boolean> =>
      Number(await pc.run("date", "+%s")) * 1000 >= Date.parse(firstReady) + 10 * MINUTE_MS;
    await pc.until("ten minutes", hasLasted, 12, SELDOM_MS);
    expect(await readyCondition(pc)).to.include({ status: "True", lastTransitionTime: firstReady });
  });
}
