import { expect } from "chai";
import { readEnvironmentFile, type EnvironmentFileOptions } from "../../src/index.ts";

export const conda = (...specs: string[]) =>
  `dependencies:\n${specs.map((spec) => `  - ${spec}\n`).join("")}`;
export const pip = (...lines: string[]) => conda("pip:") + lines.map((line) => `    - ${line}\n`).join("");

export function read(text: string, options?: EnvironmentFileOptions) {
  const reading = readEnvironmentFile(text, options);
  if (!reading.ok) expect.fail(reading.message);
  return { ...reading.request, notes: reading.notes };
}

export function rejection(text: string, options?: EnvironmentFileOptions): string {
  const reading = readEnvironmentFile(text, options);
  return reading.ok ? "accepted" : reading.message;
}
