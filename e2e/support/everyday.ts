import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { HubUser } from "@cluster-os/tools/jupyter-client";
import { expect } from "chai";

const WRITER = join(import.meta.dirname, "../../tools/jupyter/report-notebook.py");

/** Creates report.ipynb in the user's home, with plots, formulas, tables and text in many scripts. */
export async function writeReport(user: HubUser): Promise<void> {
  await user.runCell(await readFile(WRITER, "utf8"));
}

/** The user's server exports it as a PDF with a plot, formulas and Chinese text. */
export async function expectPdfExport(user: HubUser): Promise<void> {
  await writeReport(user);
  const { status, text } = await user.request(`/user/${user.name}/nbconvert/pdf/report.ipynb`);
  expect(status, text.slice(0, 4000)).to.equal(200);
  for (const part of [/^%PDF-/, /\/Subtype ?\/Image/, /NewCMMath/, /WenQuanYi/])
    expect(part.test(text), `the PDF has ${part}`).to.equal(true);
}
