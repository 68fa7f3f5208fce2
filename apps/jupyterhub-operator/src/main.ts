import { JUPYTERHUB_OPERATOR_NAME } from "@cluster-os/api";
import { connectionInCluster } from "@cluster-os/kube";
import { runOperator } from "@cluster-os/kube/operator";
import { connectByKubeconfig, writePodKubeconfig } from "./kubeconfig.ts";
import { createOperator } from "./operator.ts";
import { readInstallation } from "./release/installation.ts";

let kubeconfig = "";

await runOperator({
  survivesLostLease: true,
  name: JUPYTERHUB_OPERATOR_NAME,
  connect: async (path) => {
    const connection = await (path === undefined ? connectionInCluster() : connectByKubeconfig(path));
    kubeconfig = path ?? (await writePodKubeconfig(connection));
    return connection;
  },
  create: async (options) =>
    createOperator(options, { installation: await readInstallation(process.env), kubeconfig }),
});
