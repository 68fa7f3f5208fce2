import { CommandError } from "@cluster-os/std";
import { ApiOutageError } from "./api-errors.ts";
import { hasStartingServer, isMember } from "./best-informed.ts";
import type { Context } from "./context.ts";
import type { LocalApi, Host, LabMachine, Observation } from "./hosts.ts";
import { waitForApi } from "./wait-for-api.ts";

/** The target of the commands: the lab's machines if there is a lab, and otherwise the local host. */
export type Site =
  | { readonly kind: "lab"; readonly hosts: readonly LabMachine[] }
  | { readonly kind: "node"; readonly hosts: readonly [Host] };

/** A running lab takes precedence, because a lab host is never the intended target itself. */
export async function findSite({ lab, localHost }: Context): Promise<Site> {
  const machines = await lab.machines();
  return machines.length > 0 ? { kind: "lab", hosts: machines } : { kind: "node", hosts: [localHost] };
}

/** Resolves a command's argument N. On a node, it defaults to that node. */
export async function findHost(word: string | undefined, context: Context): Promise<Host> {
  const site = await findSite(context);
  if (word === undefined && site.kind === "node") return context.localHost;
  if (word !== undefined) return findLabMachine(word, context);
  throw new CommandError("N is missing: in a lab, this command needs a machine", {
    hint: `name one of ${site.hosts.map(({ name }) => name).join(", ")}`,
  });
}

/** The error of an installed package, which does not contain the lab. */
export function needsCheckout(): CommandError {
  return new CommandError(
    "this command or argument is only for a lab, which needs a source checkout; this cluster-os is installed on a node",
    {
      hint: "`npx cluster-os` in a source checkout; for this node, `cluster-os status` or `cluster-os doctor`",
    },
  );
}

/** Resolves "m2", "2" or a node name to a lab machine. */
export async function findLabMachine(word: string, context: Context): Promise<LabMachine> {
  if (!context.lab.isPossible) throw needsCheckout();
  const machines = await context.lab.machines();
  if (machines.length === 0) {
    throw new CommandError(`there is no machine "${word}": the lab is down`, {
      hint: `${context.program} up`,
    });
  }
  const found =
    machines.find(({ name, number }) => word === name || word === String(number)) ??
    (await findByNodeName(word, machines));
  if (found !== undefined) return found;
  const names = machines.map(({ name }) => name).join(", ");
  throw new CommandError(`there is no machine "${word}": the lab has ${names}`, {
    hint: `${context.program} status`,
  });
}

/**
 * Returns a server's local API. On a node, that is always the node's own, which names the servers if it is
 * not one. In a lab, it belongs to a ready server, preferably not `except`.
 */
export async function findServer(context: Context, except?: string): Promise<LocalApi> {
  const site = await findSite(context);
  if (site.kind === "node") return context.localHost.api();
  const observations = await observe(site.hosts);
  const servers = site.hosts.filter((_, at) => {
    const status = observations[at]?.status;
    return status?.role === "server" && status.kubernetes.state === "ready" && isMember(status);
  });
  const isExcepted = (at: number): boolean => observations[at]?.status?.name === except;
  const [server] = servers.sort(
    (left, right) =>
      Number(isExcepted(site.hosts.indexOf(left))) - Number(isExcepted(site.hosts.indexOf(right))),
  );
  if (server) return server.api();
  const Failure = hasStartingServer(observations) ? ApiOutageError : CommandError;
  throw new Failure("this command needs a server, and none in the lab is ready", {
    hint: `${context.program} status`,
  });
}

/** Like `findServer`, but waits for a server that is starting. */
export function waitForServer(context: Context, except?: string): Promise<LocalApi> {
  return waitForApi(context, () => findServer(context, except));
}

/**
 * Resolves an argument to a node name. In a lab, "m3" is accepted too. A public key is returned unchanged.
 */
export async function findNode(word: string, context: Context): Promise<string> {
  if (/^(n-[a-z2-7]{10}|ed25519:[0-9a-f]{64})$/.test(word)) return word;
  const site = await findSite(context);
  if (site.kind === "lab") {
    const machine = site.hosts.find(({ name, number }) => word === name || word === String(number));
    const name = machine && ((await observe([machine]))[0]?.status?.name ?? (await machine.lastNodeName()));
    if (name !== undefined) return name;
  }
  throw new CommandError(`"${word}" is not a node name or public key`, {
    hint: `${context.program} members`,
  });
}

/** Queries all hosts concurrently. */
export function observe(hosts: readonly Host[]): Promise<readonly Observation[]> {
  return Promise.all(hosts.map(observeOne));
}

async function observeOne(host: Host): Promise<Observation> {
  const seen = { machine: host.name, isRunning: await host.isRunning() };
  if (!seen.isRunning) {
    const fault = await host.fault?.();
    return { ...seen, ...(fault === undefined ? {} : { fault }), status: undefined, statusError: undefined };
  }
  try {
    return { ...seen, status: await (await host.api()).status(), statusError: undefined };
  } catch (error) {
    return {
      ...seen,
      status: undefined,
      statusError: error instanceof Error ? error.message : String(error),
    };
  }
}

async function findByNodeName(
  word: string,
  machines: readonly LabMachine[],
): Promise<LabMachine | undefined> {
  const observations = await observe(machines);
  for (const [index, machine] of machines.entries()) {
    const name = observations[index]?.status?.name ?? (await machine.lastNodeName());
    if (name === word) return machine;
  }
  return undefined;
}
