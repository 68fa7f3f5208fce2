import { existsSync } from "node:fs";
import { INGRESS_UNIT, JUPYTER_PACKAGE_PATH, JUPYTER_RUN_DIRECTORY, TRAEFIK_PATH } from "@cluster-os/api";
import type { LoopSpec } from "@cluster-os/reconcile/drivers";
import { Door } from "../jupyter/door.ts";
import { jupyterHost } from "../jupyter/drivers/host.ts";
import { openJupyterRole } from "../jupyter/index.ts";
import type { NodeRole, OpenRole, RoleCondition, RoleContext, RoleStatus } from "../role.ts";

/** One haproxy serves the hub and the Ingresses, so these roles share it. The role `jupyter` runs it where it is installed. */
export function frontDoorRoles(): { readonly jupyter: OpenRole; readonly ingress: OpenRole } {
  const hasHub = existsSync(JUPYTER_PACKAGE_PATH);
  let door: Door | undefined;
  const doorOf = (context: RoleContext): Door =>
    (door ??= new Door(
      context,
      jupyterHost(JUPYTER_RUN_DIRECTORY, context.timeouts),
      hasHub ? undefined : INGRESS_UNIT,
    ));
  return {
    jupyter: async (context) => (hasHub ? await openJupyterRole(context, doorOf(context)) : undefined),
    ingress: (context) =>
      Promise.resolve(new IngressRole(doorOf(context), { hasHub, hasTraefik: existsSync(TRAEFIK_PATH) })),
  };
}

interface Installed {
  readonly hasHub: boolean;
  readonly hasTraefik: boolean;
}

/** Passes the Ingresses' host names on to Traefik, and reports whether that works. */
export class IngressRole implements NodeRole {
  readonly name = "ingress";
  readonly #door: Door;
  readonly #installed: Installed;

  constructor(door: Door, installed: Installed) {
    this.#door = door;
    this.#installed = installed;
  }

  loops(): readonly LoopSpec[] {
    const door = this.#door;
    // A role's status is compared only after its own passes.
    if (this.#installed.hasHub)
      return [{ name: "ingress", triggers: [door.ingressChanged], round: () => Promise.resolve(undefined) }];
    return [
      { name: "ingress", triggers: [door.changed], round: (signal) => door.reconcile(undefined, signal) },
    ];
  }

  status(): RoleStatus | undefined {
    const status = this.#door.ingress;
    return status && { ingress: { ...status, hasTraefik: this.#installed.hasTraefik } };
  }

  conditions(): readonly RoleCondition[] {
    return [];
  }

  stop(): Promise<void> {
    return Promise.resolve();
  }
}
