import {
  JUPYTER_BUILD_LABEL,
  JUPYTER_LABEL,
  JUPYTER_LABEL_VALUE,
  jupyterBuildOf,
  type JupyterNodeStatus,
} from "@cluster-os/api";

/** The labels that keep JupyterHub's pods on nodes that have their images. */
export function jupyterLabels(status: JupyterNodeStatus | undefined): Readonly<Record<string, string>> {
  const build = jupyterBuildOf(status?.operatorImage);
  return build === undefined ? {} : { [JUPYTER_LABEL]: JUPYTER_LABEL_VALUE, [JUPYTER_BUILD_LABEL]: build };
}
