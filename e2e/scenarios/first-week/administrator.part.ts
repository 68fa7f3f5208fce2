import { FRONT_DOOR_URL } from "@cluster-os/api";
import type { Lab } from "@cluster-os/lab";
import { expect } from "chai";
import type { Browser, Page } from "playwright-core";
import { must } from "../../support/cluster-os.ts";
import { lanAddressOf, newPassword, reachHub } from "../../support/jupyter.ts";
import { eventually, MINUTE_MS, waitForValue } from "../../support/scenario.ts";
import { SMALL_WHEEL, WRITE_SMALL_WHEEL } from "../../support/small-wheel.ts";
import { launchChromium } from "../jupyter/chromium.ts";
import {
  changePassword,
  logIn,
  runInNewNotebook,
  runNextCell,
  screenshot,
  startServer,
  stopServer,
  submitLogin,
} from "../jupyter/pages.ts";
import { resetSetup } from "../jupyter/setup.ts";

const PLOT = `import pandas
table = pandas.DataFrame({"day": [1, 2, 3, 4], "jobs": [3, 8, 5, 13]})
table.plot(x="day", figsize=(5, 2));`;

/** Runs first, on a lab without users. On a kept lab, it disables the earlier administrators. */
export function administrator(lab: Lab): void {
  describe("the first administrator, in Chromium", () => {
    const password = newPassword();
    let chromium: Browser | undefined;
    let page: Page;
    let name: string;

    before(async () => {
      name = await resetSetup("professor");
      const machine = await lab.machine(1);
      chromium = await launchChromium({
        networkNamespace: await lab.laptop().networkNamespace(),
        address: await lanAddressOf(machine),
        caFile: (await reachHub(lab, machine)).caFile,
      });
      page = await chromium.newPage({ viewport: { width: 1200, height: 1000 } });
      page.setDefaultTimeout(3 * MINUTE_MS);
      // JupyterLab prompts before a page with an unsaved notebook is left.
      page.on("dialog", (dialog) => void dialog.accept());
    });

    afterEach(async function () {
      if (this.currentTest?.isFailed()) await screenshot(page, "first-week-failure");
    });

    after(async () => {
      try {
        if (!chromium) return;
        await page.goto(`${FRONT_DOOR_URL}/hub/home`);
        if (await page.isVisible("#stop")) await stopServer(page);
      } finally {
        await chromium?.close();
      }
    });

    before("uses the setup code and starts a notebook", async () => {
      const readCode = async () => /Setup code: (\S+)/.exec(await must(["status"]))?.[1];
      const code = await waitForValue("the setup code", readCode);
      await page.goto(FRONT_DOOR_URL);
      expect(page.url()).to.include("/hub/setup");
      for (const [id, value] of Object.entries({ code, username: name, password, confirm: password }))
        await page.fill(`#${id}`, value);
      expect(await submitLogin(page)).to.deep.equal([]);
      await startServer(page, "pod");
      expect(await runInNewNotebook(page, "import getpass; print(getpass.getuser())")).to.equal(name);
    });

    it("plots a table", async () => {
      const output = await runNextCell(page, PLOT);
      await output.locator("img").or(output.getByText("Traceback")).first().waitFor();
      expect(await output.locator("img").count(), await output.innerText()).to.equal(1);
      await screenshot(page, "first-week-plot");
    });

    it("installs a wheel and imports it", async () => {
      for (const [code, expected] of [
        [`${WRITE_SMALL_WHEEL}\n%pip install ./${SMALL_WHEEL}`, "Successfully installed"],
        ['import small; print("answer", small.ANSWER)', "answer 42"],
      ] as const) {
        const output = await runNextCell(page, code);
        await eventually(
          "the output",
          async () => expect(await output.innerText()).to.include(expected),
          15_000,
        );
      }
      await screenshot(page, "first-week-pip");
    });

    it("changes the password, and logs in only with the new one", async () => {
      const changed = newPassword();
      expect(await changePassword(page, password, changed)).to.include("was changed");
      await screenshot(page, "first-week-account");
      await page.goto(`${FRONT_DOOR_URL}/hub/logout`);
      expect(String(await logIn(page, name, password))).to.include("Invalid username or password");
      expect(await logIn(page, name, changed)).to.deep.equal([]);
      expect(await page.isVisible("#stop"), "the server still runs").to.equal(true);
    });
  });
}
