import { expect } from "chai";
import { summarizeError } from "../src/release/helm.ts";

describe("the summary of Helm's error", () => {
  it("leaves out warnings and a rejected object", () => {
    const secret = JSON.stringify(JSON.stringify({ kind: "Secret", data: { token: 'a"b' } }));
    const stderr = `WARNING: old\nError: cannot patch "hub": Invalid value: ${secret}: illegal base64 data\n`;
    expect(summarizeError(stderr)).to.equal('Error: cannot patch "hub": Invalid value: illegal base64 data');
  });

  it("keeps the rejected value of a single field", () => {
    const error = 'Error: metadata.labels: Invalid value: "a b": not a valid label';
    expect(summarizeError(error)).to.equal(error);
  });

  it("keeps both ends of a long error", () => {
    const summary = summarizeError(`Error: UPGRADE FAILED: ${"x".repeat(50_000)}: the cause`);
    expect(summary).to.match(/^Error: UPGRADE FAILED: x+ … x+: the cause$/);
    expect(summary.length).to.be.below(2100);
  });
});
