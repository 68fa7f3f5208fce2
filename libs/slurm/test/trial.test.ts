import {
  hashOfFiles,
  parseConfigRecord,
  rejectionReasonOf,
  renderConfig,
  trialFiles,
} from "@cluster-os/slurm";
import { expect } from "chai";
import { RICH, THREE } from "./fixtures.ts";

describe("a trial run of a configuration", () => {
  for (const { name, log, expected } of [
    {
      name: "the errors at the end of the log",
      log: `slurmctld: error: Configured MailProg is invalid
slurmctld: No memory enforcing mechanism configured.
slurmctld: error: cannot create sched context for sched/nonsense
slurmctld: fatal: Failed to initialize the various schedulers
`,
      expected:
        "error: cannot create sched context for sched/nonsense; fatal: Failed to initialize the various schedulers",
    },
    {
      name: "an exit without an error",
      log: "slurmctld: debug\nSegmentation fault\n",
      expected: "slurmctld exited: Segmentation fault",
    },
    { name: "an exit without output", log: "", expected: "slurmctld exited: " },
  ]) {
    it(`reports the reason for ${name}`, () => expect(rejectionReasonOf(log)).to.equal(expected));
  }

  it("omits the database and changes nothing else", () => {
    const { database: _, ...spec } = RICH;
    const tried = trialFiles(renderConfig("default", RICH, THREE).files);
    expect(tried["slurm.conf"]).not.to.match(/^AccountingStorage/m);
    const lines = (files: Readonly<Record<string, string>>) =>
      (files["slurm.conf"] ?? "").split("\n").filter((line) => !/^JobComp|^$/.test(line));
    expect(lines(tried)).to.deep.equal(lines(renderConfig("default", spec, THREE).files));
  });
});

describe("parseConfigRecord", () => {
  const files = { "slurm.conf": "ClusterName=cluster\n" };
  const record = {
    ran: { hash: hashOfFiles(files), files },
    refused: { hash: "bad", message: "no such plugin" },
  };

  it("parses a serialized record", () => {
    expect(parseConfigRecord(JSON.stringify(record))).to.deep.equal(record);
  });

  for (const [name, text] of [
    ["a missing file", undefined],
    ["a truncated file", JSON.stringify(record).slice(0, 40)],
    ["other JSON", "[]"],
  ] as const) {
    it(`returns an empty record for ${name}`, () => expect(parseConfigRecord(text)).to.deep.equal({}));
  }

  it("drops files that do not match their hash", () => {
    const changed = { ...record, ran: { ...record.ran, files: { "slurm.conf": "" } } };
    expect(parseConfigRecord(JSON.stringify(changed)).ran).to.equal(undefined);
  });
});
