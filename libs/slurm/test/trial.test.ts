import { hashOfFiles, parseConfigRecord, refusalOf, renderConfig, trialFiles } from "@cluster-os/slurm";
import { expect } from "chai";
import { RICH, THREE } from "./fixtures.ts";

describe("slurm: a configuration that is tried", () => {
  for (const { name, log, expected } of [
    {
      name: "the errors at the end",
      log: `slurmctld: error: Configured MailProg is invalid
slurmctld: No memory enforcing mechanism configured.
slurmctld: error: cannot create sched context for sched/nonsense
slurmctld: fatal: Failed to initialize the various schedulers
`,
      expected:
        "error: cannot create sched context for sched/nonsense; fatal: Failed to initialize the various schedulers",
    },
    {
      name: "an end without an error",
      log: "slurmctld: debug\nSegmentation fault\n",
      expected: "slurmctld exited: Segmentation fault",
    },
    { name: "an end without a word", log: "", expected: "slurmctld exited: " },
  ]) {
    it(`why it is refused: ${name}`, () => expect(refusalOf(log)).to.equal(expected));
  }

  it("knows no database, and else is as it was", () => {
    const { database: _, ...spec } = RICH;
    const tried = trialFiles(renderConfig("default", RICH, THREE).files);
    expect(tried["slurm.conf"]).not.to.match(/^AccountingStorage/m);
    const lines = (files: Readonly<Record<string, string>>) =>
      (files["slurm.conf"] ?? "").split("\n").filter((line) => !/^JobComp|^$/.test(line));
    expect(lines(tried)).to.deep.equal(lines(renderConfig("default", spec, THREE).files));
  });
});

describe("slurm: what is known of configurations", () => {
  const files = { "slurm.conf": "ClusterName=cluster\n" };
  const record = {
    ran: { hash: hashOfFiles(files), files },
    refused: { hash: "bad", message: "no such plugin" },
  };

  it("is read as it was written", () => {
    expect(parseConfigRecord(JSON.stringify(record))).to.deep.equal(record);
  });

  for (const [name, text] of [
    ["no file", undefined],
    ["half a file", JSON.stringify(record).slice(0, 40)],
    ["something else", "[]"],
  ] as const) {
    it(`is nothing where there is ${name}`, () => expect(parseConfigRecord(text)).to.deep.equal({}));
  }

  it("has no files that are not those that ran", () => {
    const changed = { ...record, ran: { ...record.ran, files: { "slurm.conf": "" } } };
    expect(parseConfigRecord(JSON.stringify(changed)).ran).to.equal(undefined);
  });
});
