import { mkdir, rm } from "node:fs/promises";
import { connect } from "node:net";
import { join } from "node:path";
import { FRONT_DOOR_UNIT, INGRESS_UNIT, JUPYTER_RUN_DIRECTORY, MDNS_UNIT } from "@cluster-os/api";
import { fileChanged, systemUnits } from "@cluster-os/host";
import { Timeouts } from "@cluster-os/std";
import { readTextIfExists, writeFileIfChanged } from "@cluster-os/std/drivers";
import type { DoorUnit, JupyterHost } from "../host.ts";

/** The local port of a socket in the state LISTEN, in /proc/net/tcp. */
const LISTENER = /^\s*\d+: [0-9A-F]+:([0-9A-F]{4}) \S+ 0A /gm;

const UNIT_TIMEOUT_MS = 30_000;

export function jupyterHost(directory = JUPYTER_RUN_DIRECTORY, timeouts = Timeouts.DEFAULT): JupyterHost {
  /** By unit and invocation ID. A query starts a process, and the main process stays the same within one invocation. */
  let main: { readonly run: string; readonly pid: string } | undefined;
  const processTitle = async (unit: DoorUnit, signal: AbortSignal): Promise<string> => {
    const run = `${unit} ${systemUnits.invocation(unit)}`;
    const pid =
      main?.run === run ? main.pid : (await systemUnits.properties(unit, ["MainPID"], signal)).MainPID;
    const title = await readTextIfExists(`/proc/${pid}/cmdline`);
    main = title ? { run, pid } : undefined;
    return title ?? "";
  };
  return {
    unitChanged: (unit) => systemUnits.changed(unit),
    fileChanged: (name) => fileChanged(join(directory, name)),
    unitState: async (unit, signal) =>
      (await systemUnits.states(unit === INGRESS_UNIT ? [unit] : [FRONT_DOOR_UNIT, MDNS_UNIT], signal))[unit],
    controlUnit: (verb, unit, signal) =>
      systemUnits.command(verb, unit, { signal, timeoutMs: timeouts.ms(UNIT_TIMEOUT_MS) }),
    processTitle,
    listeningPorts,
    canConnect,
    read: (name) => readTextIfExists(join(directory, name)),
    write: async (name, content) => {
      await mkdir(directory, { recursive: true, mode: 0o700 });
      await writeFileIfChanged(join(directory, name), content, { mode: 0o600 });
    },
    remove: (name) => rm(join(directory, name), { force: true }),
  };
}

async function listeningPorts(): Promise<readonly number[]> {
  const tables = await Promise.all(["tcp", "tcp6"].map((name) => readTextIfExists(`/proc/net/${name}`)));
  return [...tables.join("\n").matchAll(LISTENER)].map(([, port = ""]) => Number.parseInt(port, 16));
}

function canConnect(host: string, port: number, timeout: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout });
    const finish = (isConnected: boolean): void => {
      socket.destroy();
      resolve(isConnected);
    };
    socket.on("connect", () => finish(true));
    socket.on("timeout", () => finish(false));
    socket.on("error", () => finish(false));
  });
}
