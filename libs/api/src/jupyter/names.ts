import { NAMESPACE } from "../objects/names.ts";

/** The name of the one JupyterHub. */
export const JUPYTERHUB_NAME = "default";

/** The namespace of the hub, its proxy and the notebook pods. */
export const JUPYTERHUB_NAMESPACE = "jupyterhub";
export const JUPYTERHUB_RELEASE = "jupyterhub";

/** The name of the operator's Deployment, service account and Lease in the namespace cluster-os. */
export const JUPYTERHUB_OPERATOR_NAME = "jupyterhub-operator";
export const JUPYTERHUB_OPERATOR_USER = `system:serviceaccount:${NAMESPACE}:${JUPYTERHUB_OPERATOR_NAME}`;

/** The Kubernetes user that the hub runs as. */
export const JUPYTERHUB_HUB_USER = `system:serviceaccount:${JUPYTERHUB_NAMESPACE}:hub`;

/** The Node label of nodes with the package cluster-os-jupyter, and its value. */
export const JUPYTER_LABEL = "cluster-os.dev/jupyter";
export const JUPYTER_LABEL_VALUE = "installed";

/** Annotation of the JupyterHub. Changing its value repeats the release and the trial spawns. */
export const JUPYTERHUB_REDEPLOY_ANNOTATION = "cluster-os.dev/redeploy";

/** The ConfigMap in the namespace cluster-os from which the admission policy reads the users' UIDs. */
export const JUPYTERHUB_USERS_CONFIG_MAP = "jupyterhub-users";
export const JUPYTERHUB_USERS_LABEL = "cluster-os.dev/jupyterhub-users";

/** The ConfigMap in the namespace cluster-os that records that the default JupyterHub was created. */
export const JUPYTERHUB_CREATED_CONFIG_MAP = "jupyterhub-created";

/** Label of the namespace jupyterhub if the operator created it. The admission policies apply only there. */
export const JUPYTERHUB_NAMESPACE_LABEL = "cluster-os.dev/notebooks";

/** The Node label that shows which build of the package a node has, and so which images. */
export const JUPYTER_BUILD_LABEL = "cluster-os.dev/jupyter-build";

/** The value of {@link JUPYTER_BUILD_LABEL} for the operator's image. Undefined if it is not an image of the package. */
export function jupyterBuildOf(operatorImage: string | undefined): string | undefined {
  return /^registry\.local\/cluster-os\/jupyterhub-operator:[\w.-]*([0-9a-f]{12})$/.exec(
    operatorImage ?? "",
  )?.[1];
}
