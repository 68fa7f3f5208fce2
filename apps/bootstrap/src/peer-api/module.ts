import type { StatusModule } from "../local-api/module.ts";
import type { MeshModule } from "../mesh/module.ts";
import { mergeHandlers, type Module, type ModuleContext } from "../module.ts";
import { describeError } from "@cluster-os/std";
import { servePeerApi } from "./server.ts";

interface Dependencies {
  readonly mesh: MeshModule;
  readonly status: StatusModule;
  /** The modules whose handlers are served. */
  readonly modules: readonly Module[];
}

/** Serves the other modules' peer handlers on the mesh address, while the mesh is up. */
export function peerApiModule(
  { self, view, rng, logger: parent }: ModuleContext,
  { mesh, status, modules }: Dependencies,
): Module {
  const logger = parent.child({ part: "peer-api" });
  const handlers = mergeHandlers(modules.map((module) => module.peerHandlers));
  let server: AsyncDisposable | undefined;
  const close = async (): Promise<void> => {
    const closing = server;
    server = undefined;
    await closing?.[Symbol.asyncDispose]();
  };
  // The mesh is removed only after the loops have stopped, so no loop can do this.
  mesh.changed(() => {
    if (mesh.mtu() !== undefined) return;
    close().catch((error: unknown) =>
      logger.warn("could not close the peer API", { error: describeError(error) }),
    );
  });
  const round = async (): Promise<void> => {
    const address = view.selfAddress;
    if (server || address === undefined || mesh.mtu() === undefined) return;
    server = await servePeerApi({
      self,
      address,
      handlers,
      memberOf: (nodeId) => {
        const found = view.find(nodeId);
        const sealingKey = found?.member.description?.sealingKey;
        return found && sealingKey && { sealingKey, meshAddress: found.meshAddress };
      },
      metrics: status.metrics,
      rng,
      logger,
    });
  };
  return { loops: [{ name: "peer-api", triggers: [mesh.changed], round }], close };
}
