import { isDeepStrictEqual } from "node:util";
import { JUPYTERHUB_NAME } from "@cluster-os/api";
import { feed } from "@cluster-os/kube";
import { again } from "@cluster-os/reconcile";
import type { JupyterContext } from "../context.ts";
import { doorNodeOf } from "./nodes.ts";
import { FrontDoorReconciler } from "./reconciler.ts";
import type { FrontDoorReporter } from "./report.ts";

export type { FrontDoorCondition, FrontDoorReport, FrontDoorReporter } from "./report.ts";

/** Secrets and the proxy's Service are polled, so that the operator caches no Secrets. */
const POLL_MS = 60_000;
/** While a condition is not True, for example until the site's Secret is created. */
const RETRY_MS = 10_000;

/** Adds the controller of the certificates and of the front doors' desired state. */
export function addTlsController(context: JupyterContext): FrontDoorReporter {
  const reconciler = new FrontDoorReconciler(context);
  const controller = context.addController("front-door", async (_key, signal) => {
    await reconciler.reconcile(signal);
    const conditions = reconciler.report?.conditions;
    return (
      conditions &&
      again(conditions.every(({ status }) => status === "True") ? POLL_MS : context.timeouts.ms(RETRY_MS))
    );
  });
  const map = (): readonly string[] => [JUPYTERHUB_NAME];
  feed(context.jupyterHubs, controller, { map });
  feed(context.clusterNodes, controller, {
    map,
    when: (change) =>
      change.kind !== "updated" || !isDeepStrictEqual(doorNodeOf(change.previous), doorNodeOf(change.object)),
  });
  return reconciler;
}
