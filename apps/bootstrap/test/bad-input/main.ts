/**
 * Fuzzes a running agent with mutated datagrams and streams over loopback. The real sockets, driver and protocol run in a child
 * process. The agent must not exit, act on a mutated message, or leak memory.
 *
 *     npx nx run bootstrap:bad-input -- --datagrams 1000000 --streams 100000 --seed 1
 */
import { fork, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { seededRng, type Rng } from "@cluster-os/std";
import { readArguments, waitFor } from "@cluster-os/std/drivers";
import type { AgentOptions, AgentQuery, AgentReport } from "./agent.ts";
import { recordedCluster } from "./corpus.ts";
import { DatagramSender } from "./datagrams.ts";
import { sendStreams } from "./streams.ts";

const MIB = 2 ** 20;
/**
 * Counters that grow only if a message was accepted: as an update, as a claim to refute, or as another use of this node's key.
 */
const ACCEPTANCE_COUNTERS = ["membership.accepted", "membership.refutations", "membership.ownKeyElsewhere"];
/** Allowance for garbage that has not been collected yet. */
const MAX_GROWTH_MIB = 32;

class Agent {
  readonly #process: ChildProcess;

  constructor(options: AgentOptions) {
    const execArgv = [
      "--expose-gc",
      "--max-semi-space-size=1",
      "--max-old-space-size=96",
      ...process.execArgv,
    ];
    this.#process = fork(join(import.meta.dirname, "agent.ts"), [], { execArgv, serialization: "advanced" });
    this.#process.send(options);
  }

  get hasExited(): boolean {
    return this.#process.exitCode !== null || this.#process.signalCode !== null;
  }

  async report(): Promise<AgentReport> {
    return this.#query("report");
  }

  async received(): Promise<number> {
    return this.#query("received");
  }

  async #query<Result>(query: AgentQuery): Promise<Result> {
    if (this.hasExited) throw new Error("the agent exited");
    const waiting = new AbortController();
    const { signal } = waiting;
    const exited = once(this.#process, "exit", { signal }).then(() => [new Error("the agent exited")]);
    const responded = once(this.#process, "message", { signal });
    this.#process.send(query);
    const [response] = (await Promise.race([responded, exited])) as [Result | Error];
    waiting.abort();
    await exited.catch(() => {});
    if (response instanceof Error) throw response;
    return response;
  }

  stop(): void {
    this.#process.kill("SIGKILL");
  }
}

async function main(): Promise<void> {
  const { values } = readArguments({
    options: {
      datagrams: { type: "string", default: "20000" },
      streams: { type: "string", default: "2000" },
      seed: { type: "string", default: "1" },
    },
  });
  const rng = seededRng(Number(values.seed));
  const { state, seeds, messages } = recordedCluster();
  const directory = await mkdtemp(join(tmpdir(), "bad-input-"));
  const agent = new Agent({ state, ...seeds, statePath: join(directory, "state") });
  try {
    const before = await agent.report();
    // A warm-up fills the caches and runs the JIT compiler, so that any later growth is a leak.
    await sendBatch(
      agent,
      before.port,
      messages,
      rng,
      warmUp(Number(values.datagrams), Number(values.streams)),
    );
    const warm = await agent.report();
    const startedAt = performance.now();
    const counts = { datagrams: Number(values.datagrams), streams: Number(values.streams) };
    await sendBatch(agent, warm.port, messages, rng, counts);
    // Connections that were left open time out after ten seconds.
    await waitFor(async () => (await agent.report()).openFiles <= warm.openFiles + 4, {
      what: "all connections to close",
      timeoutMs: 60_000,
      everyMs: 500,
    });
    evaluate(warm, await agent.report(), counts, (performance.now() - startedAt) / 1_000);
  } finally {
    agent.stop();
    await rm(directory, { recursive: true });
  }
}

function warmUp(datagrams: number, streams: number) {
  return { datagrams: Math.min(20_000, datagrams), streams: Math.min(1_000, streams) };
}

async function sendBatch(
  agent: Agent,
  port: number,
  messages: readonly Uint8Array[],
  rng: Rng,
  counts: { readonly datagrams: number; readonly streams: number },
): Promise<void> {
  await using sender = await DatagramSender.open(port);
  await sender.send({ messages, rng, count: counts.datagrams, received: () => agent.received() });
  await sendStreams({ port, messages, rng, count: counts.streams });
}

function evaluate(
  before: AgentReport,
  after: AgentReport,
  counts: { readonly datagrams: number; readonly streams: number },
  seconds: number,
): void {
  console.log(
    `${counts.datagrams} mutated datagrams and ${counts.streams} mutated streams in ${seconds.toFixed(0)} s; ` +
      `${after.received - before.received} complete messages received`,
  );
  for (const [name, count] of Object.entries(after.counters)) {
    const grown = count - (before.counters[name] ?? 0);
    if (grown > 0) console.log(`  ${name}: ${grown}`);
  }
  const grownMib = (after.residentBytes - before.residentBytes) / MIB;
  console.log(
    `  resident memory ${(before.residentBytes / MIB).toFixed(0)} -> ${(after.residentBytes / MIB).toFixed(0)} MiB; ` +
      `open files ${before.openFiles} -> ${after.openFiles}`,
  );
  for (const name of ACCEPTANCE_COUNTERS) {
    const grown = (after.counters[name] ?? 0) - (before.counters[name] ?? 0);
    if (grown > 0) throw new Error(`${grown} mutated messages were accepted (${name})`);
  }
  if (after.knownState !== before.knownState)
    throw new Error(
      `a mutated message was acted on: the state was\n${before.knownState}\nand is now\n${after.knownState}`,
    );
  if (grownMib > MAX_GROWTH_MIB) throw new Error(`the agent's memory grew by ${grownMib.toFixed(0)} MiB`);
}

await main();
