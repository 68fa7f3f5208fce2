import {
  loanGatePolicy,
  userMemoryDefaults,
  userPodDefaults,
  WORKSPACE_OPERATOR_NAME,
} from "@cluster-os/api";
import { when, type KubeObject, type Resource } from "@cluster-os/kube";
import { again } from "@cluster-os/reconcile";
import type { WorkspaceContext } from "../context.ts";

/** The policy is not watched, because a cluster created by 0.1.0 serves its API only after a Kubernetes upgrade. */
const REAPPLY_MS = 300_000;

function resourceOfPolicy({ apiVersion, kind }: KubeObject): Resource {
  const [group = "", version = ""] = apiVersion.split("/");
  const plural = `${kind.toLowerCase().replace(/y$/, "ie")}s`;
  return { group, version, kind, plural, namespaced: false };
}

/** Applies the mutating policies. The defaults for users' pods follow the admission policy, which an upgrade can tighten. */
export function addPodDefaultsController({ client, addController }: WorkspaceContext): void {
  const controller = addController("pod-defaults", async (_, signal) => {
    const options = { fieldManager: WORKSPACE_OPERATOR_NAME, force: true, signal };
    for (const object of [...userPodDefaults(), ...userMemoryDefaults(), ...loanGatePolicy()])
      await client
        .apply(resourceOfPolicy(object), { ...object }, options)
        .catch(when(({ status }) => status === 404, undefined));
    return again(REAPPLY_MS);
  });
  controller.enqueue("defaults");
}
