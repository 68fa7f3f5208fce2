import { LOCAL_API } from "@cluster-os/api";
import { Loop } from "@cluster-os/reconcile/drivers";
import type { DaemonOptions } from "./daemon-options.ts";
import { serveLocalApi, type LocalApiHandlers } from "./local-api/server.ts";
import { mergeHandlers, type Module } from "./module.ts";
import { createModules } from "./modules.ts";
import { PeerApiClient } from "./peer-api/client.ts";
import { ProtocolRuntime } from "./protocol/runtime.ts";

/** Runs the membership protocol and the modules that configure this node from its state. Dispose of it to stop. */
export async function startDaemon(options: DaemonOptions): Promise<AsyncDisposable> {
  const { settings, keys, clock, rng, logger } = options;
  await using resources = new AsyncDisposableStack();
  const runtime = resources.use(await ProtocolRuntime.open(options));
  const loops: Loop[] = [];
  const stopping = new AbortController();
  const stopLoops = async (): Promise<void> => {
    stopping.abort(new Error("bootstrap's loops are stopping"));
    await Promise.all(loops.map((loop) => loop.stopped));
  };
  const modules = await createModules({
    ...options,
    ...runtime.access,
    self: keys.identity.nodeId,
    peers: new PeerApiClient({ identity: keys.identity, sealing: keys.sealing, rng }),
    stopLoops,
  });
  const routes = routesOf(modules);
  for (const module of modules) resources.defer(() => module.close?.());
  resources.defer(stopLoops);

  await runtime.listen((effect) => modules.forEach((module) => module.onEffect?.(effect)));
  for (const spec of modules.flatMap((module) => module.loops ?? []))
    loops.push(new Loop({ ...spec, clock, rng, logger: logger.child({ part: spec.name }) }, stopping.signal));
  resources.use(
    await serveLocalApi({
      sockets: settings.sockets,
      handlers: routes,
      logger: logger.child({ part: "local-api" }),
    }),
  );
  for (const module of modules) module.onStarted?.();
  await runtime.wake();
  return resources.move();
}

function routesOf(modules: readonly Module[]): LocalApiHandlers {
  const routes = mergeHandlers(modules.map((module) => module.routes));
  const missing = Object.keys(LOCAL_API).filter((name) => !(name in routes));
  if (missing.length > 0) throw new Error(`no module handles ${missing.join(", ")}`);
  return routes as LocalApiHandlers;
}
