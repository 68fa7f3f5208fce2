import { FRONT_DOOR_URL, JUPYTERHUB_DEFAULTS } from "@cluster-os/api";
import { expect } from "chai";
import type { Browser, Page } from "playwright-core";
import { must } from "../../support/cluster-os.ts";
import { lanAddressOf, newPassword } from "../../support/jupyter.ts";
import { eventually, MINUTE_MS } from "../../support/scenario.ts";
import { launchChromium } from "./chromium.ts";
import type { JupyterCluster } from "./cluster.ts";
import { runInNewNotebook, screenshot, startServer, stopServer } from "./pages.ts";
import { resetSetup } from "./setup.ts";

const WRITE = `import pathlib, socket
pathlib.Path("greeting.txt").write_text("Hello from a pod")
print("Written in", socket.gethostname())`;

const READ = `import os, pathlib
print(pathlib.Path("greeting.txt").read_text(), "- read in SLURM job", os.environ["SLURM_JOB_ID"])`;

export function browser(cluster: JupyterCluster): void {
  let chromium: Browser | undefined;
  let page: Page;

  beforeEach("Chromium starts", async () => {
    chromium = await launchChromium({
      networkNamespace: await cluster.lab.laptop().networkNamespace(),
      address: await lanAddressOf(cluster.machine),
      caFile: cluster.hub.caFile,
    });
  });

  afterEach("Chromium exits", async function () {
    if (this.currentTest?.isFailed()) await screenshot(page, "failure").catch(() => undefined);
    await chromium?.close();
  });

  /** Opens the page as a user who has, or has not, imported the CA. */
  async function open(trustsCa: boolean): Promise<void> {
    const options = { viewport: { width: 1200, height: 720 }, ignoreHTTPSErrors: !trustsCa };
    page = (await chromium?.newPage(options)) ?? expect.fail("Chromium has not started");
    page.setDefaultTimeout(4 * MINUTE_MS * cluster.slowness);
    // JupyterLab prompts before a page with an unsaved notebook is left.
    page.on("dialog", (dialog) => void dialog.accept());
    await page.goto(FRONT_DOOR_URL);
  }

  it("the first administrator writes a file in a pod and reads it in a SLURM job", async () => {
    const name = await resetSetup();
    let code = "";
    await eventually("the setup code", async () => {
      code =
        /Setup code: (\S+)/.exec(await must(["status"]))?.[1] ?? expect.fail("status shows no setup code");
    });
    await open(false);
    await page.fill("#username", name);
    await page.fill("#fullname", "Cluster Administrator");
    const password = newPassword();
    for (const field of ["#password", "#confirm"]) await page.fill(field, password);
    await screenshot(page, "setup");
    await page.fill("#code", code);
    await page.click("#submit");
    await page.locator("#spawn_form, #error").first().waitFor();
    expect(await page.locator("#error").allInnerTexts()).to.deep.equal([]);
    for (const { description } of JUPYTERHUB_DEFAULTS.profiles)
      expect(await page.innerText("#spawn_form")).to.include(description);
    await screenshot(page, "profiles");

    await startServer(page, "pod");
    expect(await runInNewNotebook(page, WRITE)).to.match(/^Written in jupyter-/);
    await screenshot(page, "pod");
    await stopServer(page);

    // Without the saved workspace, JupyterLab opens with the launcher instead of the pod's notebook.
    await cluster.machine.run(["rm", "--recursive", "--force", `/home/${name}/.jupyter/lab/workspaces`]);
    await startServer(page, "slurm");
    const output = await runInNewNotebook(page, READ);
    await screenshot(page, "slurm");
    const squeue = ["squeue", "--noheader", "--format=%i", `--user=${name}`];
    const jobs = (await cluster.machine.run(squeue)).trim().split("\n");
    expect(output).to.be.oneOf(jobs.map((job) => `Hello from a pod - read in SLURM job ${job}`));
    await stopServer(page);

    expect(await must(["status"])).not.to.include(code);
    for (const { machine } of cluster.nodes)
      expect(
        (await machine.logs({ stdout: "capture" })).stdout.includes(code),
        "a journal has the code",
      ).to.equal(false);
  });

  it("Chromium accepts the certificate once the cluster's CA is imported", async () => {
    await open(true);
    expect(page.url()).to.include(`${FRONT_DOOR_URL}/hub/`);
  });
}
