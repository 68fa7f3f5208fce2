import {
  ENVIRONMENT_RUN_PATH,
  ENVIRONMENT_STORAGE_CLASS,
  environmentPrefix,
  ENVIRONMENTS_ROOT,
  JUPYTER_PACKAGE_PATH,
} from "@cluster-os/api";
import type { HubUser } from "@cluster-os/tools/jupyter-client";
import { expect } from "chai";
import { kubectl } from "../../support/cluster-os.ts";
import { waitForVersion } from "../../support/environments.ts";
import { addHubUser, reachHub } from "../../support/jupyter.ts";
import { MINUTE_MS } from "../../support/scenario.ts";
import { uniqueName } from "../../support/users.ts";
import { apply, runningOn } from "../storage/pods.ts";
import type { EnvironmentsCluster } from "./cluster.ts";
import { applyEnvironment, TinyEnvironment } from "./tiny-environment.ts";

export function pods(cluster: EnvironmentsCluster): void {
  it("a volume claim is read-only, and keeps its version through an update", async () => {
    const tiny = new TinyEnvironment(cluster);
    const { name } = tiny;
    await tiny.deploy(1);
    const claim = {
      storageClassName: ENVIRONMENT_STORAGE_CLASS,
      accessModes: ["ReadOnlyMany"],
      resources: { requests: { storage: "1Gi" } },
    };
    await apply({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name }, spec: claim });
    // The lab has no other image with bash.
    const described = await cluster.login.run(["cat", JUPYTER_PACKAGE_PATH]);
    const { notebookImage: image } = JSON.parse(described) as { readonly notebookImage: string };
    const volumeMounts = [{ name, mountPath: ENVIRONMENTS_ROOT }];
    const spec = {
      containers: [{ name, image, command: ["sleep", "infinity"], volumeMounts }],
      securityContext: { runAsUser: 0 },
      terminationGracePeriodSeconds: 1,
      volumes: [{ name, persistentVolumeClaim: { claimName: name } }],
    };
    await apply({ apiVersion: "v1", kind: "Pod", metadata: { name }, spec });
    await runningOn(name);
    const inPod = (script: string): Promise<string> =>
      kubectl("exec", name, "--", ENVIRONMENT_RUN_PATH, `${ENVIRONMENTS_ROOT}/current`, "sh", "-c", script);
    expect(await inPod("greet")).to.equal(tiny.greeting(1));
    for (const directory of [ENVIRONMENTS_ROOT, "$CONDA_PREFIX"])
      expect(await inPod(`touch ${directory}/new 2>&1 || true`)).to.include("Read-only file system");
    await tiny.deploy(2);
    expect(await inPod("greet")).to.equal(tiny.greeting(1));
  });

  it("a new environment becomes a kernel of running servers, in a pod and in a job", async () => {
    const hub = await reachHub(cluster.lab, cluster.login, 9 * MINUTE_MS);
    const users: HubUser[] = [];
    try {
      for (const profile of ["pod", "slurm"]) {
        const user = await addHubUser(hub, uniqueName(profile));
        users.push(user);
        await user.start(profile);
      }
      // The variable gives it an image that no node has mounted yet.
      const name = cluster.newName();
      await applyEnvironment(name, `dependencies: [python, ipykernel]\nvariables: { NOTE: ${name} }\n`);
      const prefix = environmentPrefix(await waitForVersion(name));
      const cell = 'import os, sys; print(sys.prefix, os.environ["NOTE"])';
      for (const user of users)
        expect(await user.runCell(cell, name), user.name).to.equal(`${prefix} ${name}\n`);
    } finally {
      for (const user of users) await user.stop();
    }
  });
}
