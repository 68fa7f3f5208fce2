/** What a user does on the pages of the hub and of JupyterLab. */
import { join } from "node:path";
import { expect } from "chai";
import type { Locator, Page } from "playwright-core";
import { timed } from "../../support/scenario.ts";

const SCREENSHOTS = join(import.meta.dirname, "../../../dist/screenshots");

export async function screenshot(page: Page, name: string): Promise<void> {
  await page.screenshot({ path: join(SCREENSHOTS, `jupyter-${name}.png`), animations: "disabled" });
}

/** Submits the form on /hub/spawn, and waits for JupyterLab. */
export async function startServer(page: Page, profile: string): Promise<void> {
  await page.check(`input[name=profile][value=${profile}]`);
  await page.click("#spawn_form button[type=submit]");
  const lab = page.locator("#jp-main-dock-panel");
  const failure = page
    .locator("#progress-bar.bg-danger, .spawn-error-msg")
    .or(page.getByText("Spawn failed"));
  await lab.or(failure).first().waitFor();
  if ((await lab.count()) === 0) expect.fail(`${profile} did not start: ${await page.innerText("body")}`);
}

/** Runs `code` in a new notebook, and returns its output. */
export async function runInNewNotebook(page: Page, code: string): Promise<string> {
  await page.locator("#jupyterlab-splash").waitFor({ state: "detached" });
  await page.locator('.jp-LauncherCard[data-category="Notebook"]').first().click();
  const notebook = page.locator(".jp-NotebookPanel:visible");
  // The notebook's own indicator shows "idle" before it has a kernel, and running a cell then starts a second one.
  await page
    .locator("#jp-main-statusbar")
    .getByText(/ipykernel.*\| Idle/)
    .waitFor();
  await notebook.locator(".jp-Cell .cm-content").first().click();
  await page.keyboard.insertText(code);
  await page.keyboard.press("Shift+Enter");
  const output = await notebook.locator(".jp-OutputArea-output").first().innerText();
  return output.trim();
}

/** Runs `code` in the open notebook's last cell, and returns its output once it has finished. */
export async function runNextCell(page: Page, code: string): Promise<Locator> {
  const cells = page.locator(".jp-NotebookPanel:visible .jp-Cell");
  const index = await cells.last().getAttribute("data-windowed-list-index");
  const cell = cells.and(page.locator(`[data-windowed-list-index="${index}"]`));
  await cell.locator(".cm-content").click();
  await page.keyboard.insertText(code);
  await page.keyboard.press("Shift+Enter");
  await cell.locator(".jp-InputPrompt", { hasText: /\d/ }).waitFor();
  const output = cell.locator(".jp-OutputArea");
  await output.locator(".jp-OutputArea-output").first().waitFor();
  return output;
}

/** Submits the form of the setup or login page, and returns its errors. */
export async function submitLogin(page: Page): Promise<readonly string[]> {
  await Promise.all([page.waitForEvent("load"), page.click("#submit, #login_submit")]);
  return page.locator("#error, .login_error").allInnerTexts();
}

export async function logIn(page: Page, name: string, password: string): Promise<readonly string[]> {
  // Without an administrator, the plain login page redirects to the setup page.
  await page.goto(new URL("/hub/login?existing=1&next=/hub/home", page.url()).href);
  await page.fill("#username_input", name);
  await page.fill("#password_input", password);
  return submitLogin(page);
}

/** Returns the page's message. */
export async function changePassword(page: Page, current: string, password: string): Promise<string> {
  await page.goto(new URL("/hub/home", page.url()).href);
  await page.getByRole("link", { name: "Account" }).click();
  for (const [name, value] of Object.entries({ current, password, confirm: password }))
    await page.fill(`#password-form [name=${name}]`, value);
  await page.click("#password-form button");
  return page.innerText("#changed, #error, .error");
}

/** Ends on the form of /hub/spawn. */
export async function stopServer(page: Page): Promise<void> {
  await page.goto(new URL("/hub/home", page.url()).href);
  // The button does nothing until the page's script has loaded.
  await page.waitForLoadState("networkidle");
  await page.click("#stop");
  await page.locator("#stop").waitFor({ state: "hidden" });
  // The hub responds before a slow stop has finished, and shows the form only afterwards.
  const showsForm = async (): Promise<boolean> => {
    await page.goto(new URL("/hub/spawn", page.url()).href);
    return page.isVisible("#spawn_form");
  };
  await timed("the server has stopped", showsForm);
}

/** Saves the open notebook's export as `file`, and returns the formats that the menu offers. */
export async function exportThroughMenu(page: Page, format: string, file: string): Promise<string[]> {
  await page.locator("#jupyterlab-splash").waitFor({ state: "detached" });
  await page.locator(".jp-NotebookPanel:visible .jp-Cell").first().waitFor();
  await page.getByRole("menuitem", { name: "File", exact: true }).click();
  const entries = page.locator('[data-command="notebook:export-to-format"] .lm-Menu-itemLabel');
  // JupyterLab loads the formats after the notebook, and closes the submenu when it adds them.
  await timed("the formats", async () => {
    await page.getByText("Save and Export Notebook As").click();
    return entries.first().isVisible();
  });
  const offered = await entries.allInnerTexts();
  const [download] = await Promise.all([
    page.waitForEvent("download"),
    entries.getByText(format, { exact: true }).click(),
  ]);
  await download.saveAs(file);
  return offered;
}
