import type { Loan } from "@cluster-os/api";
import {
  NODE_LIST_PATH,
  parseNodes,
  planRegistered,
  renderConfig,
  renderNodeList,
  slurmdVariables,
  withMemoryBesideLoans,
  withPriorities,
  withTmpFallback,
} from "@cluster-os/slurm";
import { expect } from "chai";
import { newLoan, type PoolNode } from "../src/pool/account.ts";
import { node } from "./fixtures.ts";
import { pod } from "./pool/model.ts";
import { runBefore } from "./queue.ts";

/** The sandbox has no cgroups, but allocates whole cores as a confined cluster does. */
const SPEC = {
  sharing: "Pool",
  partitions: [{ name: "all" }, { name: "whole", nodes: ["n-a"], exclusive: true }],
  extraConfiguration: [{ name: "SelectTypeParameters", value: "CR_Core_Memory" }],
};
/** A pool of 5,120 MiB, or 640 MiB per CPU. The temporary disk is larger than any real one. */
const config = renderConfig("default", SPEC, [
  node("n-a", { cpus: 8, memoryMib: 7680, tmpDiskMib: 2 ** 30 }),
]);
const settings = { ...config.nodes["n-a"]!, cores: { sockets: 1, perSocket: 4, threads: 2, withheld: 0 } };

const listed = (name: string, state = "IDLE") => ({
  ...{ name, states: [state], reason: "", reasonBy: "", comment: "" },
  settings: name === "n-a" ? settings : { ...settings, features: ["x86_64"] },
});

function loansOfEightPods(): readonly Loan[] {
  const pc = { threads: 2, status: { cpus: 8, memoryMib: 5120 }, pods: [] } as unknown as PoolNode;
  const loans: Loan[] = [];
  while (loans.length < 8) loans.push(newLoan(pc, loans, pod(64, { milliCpus: 1000 })));
  return loans;
}

/** n-a has lent 1,000 MiB, and n-b is about to lend 2,560 MiB. n-c has lent nothing, and n-d is down. */
const REQUESTS = [
  ["one whole node, since one has no loan", "--exclusive", 640],
  ["two whole nodes", "--exclusive --nodes=2", 500],
  ["every whole node that is up", "--exclusive --nodes=3", 320],
  ["a node that is down too, without the loan that may never start", "--exclusive --nodes=4", 500],
  ["all cores", "--ntasks=24", 320],
  ["all cores of each node", "--nodes=2 --ntasks-per-node=8", 500],
  ["as many cores as fit", "--ntasks=18", 640],
  ["a named node", "--cpus-per-task=8 --nodelist=n-a", 500],
  ["an exclusive partition of n-a", "--partition=whole", 500],
  ["a small job", "--nodelist=n-a", 640],
  ["a job that could never run", "--ntasks=33", 640],
  ["a job with its own request", "--exclusive --nodes=3 --mem-per-cpu=600", 600],
] as const;

describe("jobs beside loans, with the real SLURM on a PC with hyper-threads", () => {
  const result = runBefore("beside-loans.sh", {
    first: withTmpFallback(withMemoryBesideLoans(withPriorities(config))).files,
    input: {
      "slurmd.env": slurmdVariables("n-a", settings).join("\n"),
      path: NODE_LIST_PATH,
      nodes: renderNodeList([listed("n-a"), listed("n-b"), listed("n-c"), listed("n-d", "DOWN")]),
      upgraded: renderNodeList([{ ...listed("n-a"), settings: { cpus: 8, memoryMib: 5120, features: [] } }]),
      loans: loansOfEightPods()
        .map(({ cpus }) => `${cpus}\n`)
        .join(""),
      requests: REQUESTS.map(([, options]) => `${options}\n`).join(""),
    },
  });

  it("runs a job with --tmp, and does not drain a node whose disk differs from its TmpDisk", async () => {
    expect(await result("tmp")).to.equal("ran");
    expect(await result("too-much-tmp")).to.include("Temporary disk specification can not be satisfied");
  });

  it("ignores --tmp while a node has no TmpDisk", async () => {
    expect(await result("ignored-tmp")).to.equal("ran");
  });

  it("neither deletes nor drains a node for a new TmpDisk", async () => {
    for (const state of ["idle", "suspended"]) {
      const nodes = parseNodes(await result(`${state}.json`));
      expect(nodes[0]?.settings.tmpDiskMib).to.equal(2 ** 30);
      const plan = planRegistered({ "n-a": { ...settings, tmpDiskMib: 1024 } }, nodes);
      expect(plan, state).to.deep.equal({ drains: [], actions: [] });
    }
  });

  it("starts the loans of eight pods of one CPU, which hold a core for each pair", async () => {
    expect(await result("threads")).to.equal("0 2 2 4 4 6 6 8");
  });

  it("starts whole-node jobs without --mem beside a lasting pod, and reports their memory", async () => {
    expect(await result("without-list"), "the default memory").to.include("Unable to allocate resources");
    expect(await result("exclusive")).to.match(/gets 500 MiB per CPU instead of 640.*\n500$/s);
    expect([await result("all-cores"), await result("batch")]).to.deep.equal(["500", "ran"]);
  });

  for (const [index, [title, , mib]] of REQUESTS.entries())
    it(`gives ${mib} MiB per CPU for ${title}`, async () => {
      expect((await result("requests")).split("\n")[index]).to.equal(`${mib}M`);
    });
});
