import type { NodeStatus } from "@cluster-os/api";
import { waitFor } from "@cluster-os/std/drivers";
import type { Machine } from "../machines.ts";
import type { NeighbourFacts } from "./facts.ts";

/** Groups of a link (RFC 4291 section 2.7.1): every machine with IPv6 answers to the first, and routers to the second. */
const [ALL_NODES, ALL_ROUTERS] = ["ff02::1", "ff02::2"];
/** Linux asks a neighbour three times, a second apart, before it gives it up (ucast_solicit, retrans_time_ms). */
const GIVEN_UP_MS = 10_000;
const TABLE = ["ip", "-json", "neighbour", "show"];

interface IpNeighbourEntry {
  readonly dst: string;
  readonly dev: string;
  readonly lladdr?: string;
  readonly state?: readonly string[];
  readonly router?: null;
}

/** States of a neighbour that was heard (RFC 4861 section 7.3.2); of one that is only being asked for nothing is known. */
const ANSWERED = ["REACHABLE", "STALE", "DELAY", "PROBE", "PERMANENT"];

/** What programs say of the machines on the same links. */
export interface NeighbourTexts {
  /** `ip -json neighbour show`. */
  readonly table: string;
  /** `ip -json route show default`. */
  readonly routes?: string;
  /** What `ping` wrote of each interface. */
  readonly answers?: readonly {
    readonly interface: string;
    readonly nodes: string;
    readonly routers: string;
  }[];
  /** This machine's own addresses: it answers itself, too. */
  readonly own?: readonly string[];
}

/** Who is there: by the kernel's table, and who answered when all were asked. A router is one by any of its addresses. */
export function readNeighbours({
  table,
  routes = "",
  answers = [],
  own = [],
}: NeighbourTexts): readonly NeighbourFacts[] {
  const entries = JSON.parse(table) as readonly IpNeighbourEntry[];
  const gateways = (JSON.parse(routes || "[]") as readonly { readonly gateway?: string }[]).map(
    ({ gateway }) => gateway,
  );
  const routers = new Set([...gateways, ...answers.flatMap((one) => whoAnswered(one.routers))]);
  const hardware = new Set(
    entries
      .filter(({ dst, router }) => router !== undefined || routers.has(dst))
      .flatMap(({ lladdr }) => lladdr ?? []),
  );
  const known = entries
    .filter(({ state = [] }) => state.includes("FAILED") || state.some((one) => ANSWERED.includes(one)))
    .map(({ dst, dev, state = [], router, lladdr = "" }) => ({
      interface: dev,
      address: dst,
      isRouter: router !== undefined || routers.has(dst) || hardware.has(lladdr),
      answers: !state.includes("FAILED"),
    }));
  const isKnown = (one: NeighbourFacts) =>
    known.some((other) => other.interface === one.interface && other.address === one.address);
  const heard = answers.flatMap(({ interface: on, ...pings }) =>
    [...new Set([pings.nodes, pings.routers].flatMap(whoAnswered))]
      .filter((address) => !own.includes(address))
      .map((address) => ({ interface: on, address, isRouter: routers.has(address), answers: true })),
  );
  return [...known, ...heard.filter((one) => !isKnown(one))];
}

/** Runs a program on the machine, and gives what it wrote. */
type Read = (...argv: readonly string[]) => Promise<string>;

/**
 * Who is on the machine's links. The kernel knows only whom it has spoken to, and remembers them when they are long gone; so where
 * bootstrap hears nobody, all are asked anew first.
 */
export async function lookAtNeighbours(
  machine: Machine,
  status: NodeStatus | undefined,
): Promise<readonly NeighbourFacts[] | undefined> {
  const read: Read = async (...argv) => (await machine.capture(argv)).stdout;
  try {
    const table = await read(...TABLE);
    if (table === "") return undefined;
    if (!status || !isAlone(status)) return readNeighbours({ table });
    const { interfaces } = status.discovery;
    const remembered = readNeighbours({ table }).filter(
      (one) => one.answers && interfaces.includes(one.interface),
    );
    const [answers] = await Promise.all([askAll(read, interfaces), askAgain(read, remembered)]);
    const routes = await read("ip", "-json", "route", "show", "default");
    return readNeighbours({ table: await read(...TABLE), routes, answers, own: status.underlayAddresses });
  } catch {
    return undefined;
  }
}

/** It has no cluster, and has heard no machine for a minute. */
function isAlone({ clusterId, discovery }: NodeStatus): boolean {
  return clusterId === undefined && (discovery.silentForMs ?? Infinity) > 60_000;
}

function askAll(read: Read, interfaces: readonly string[]): Promise<NonNullable<NeighbourTexts["answers"]>> {
  const ping = (group: string, on: string) =>
    read("ping", "-n", "-c", "2", "-i", "0.3", "-W", "1", `${group}%${on}`);
  return Promise.all(
    interfaces.map(async (on) => ({
      interface: on,
      nodes: await ping(ALL_NODES, on),
      routers: await ping(ALL_ROUTERS, on),
    })),
  );
}

/** Has the kernel look whether those that it remembers are still there; its table says so afterwards. */
async function askAgain(read: Read, remembered: readonly NeighbourFacts[]): Promise<void> {
  const ask = ({ address, interface: on }: NeighbourFacts) =>
    read("ip", "neighbour", "change", address, "dev", on, "nud", "probe");
  await Promise.all(remembered.map(ask));
  await waitFor(async () => !(await read(...TABLE)).includes('"PROBE"'), {
    what: "the end of the kernel's questions",
    timeoutMs: GIVEN_UP_MS,
    everyMs: 250,
  });
}

function whoAnswered(ping: string): readonly string[] {
  return [...ping.matchAll(/ bytes from ([0-9a-f:.]+)/g)].map(([, address = ""]) => address);
}
