import { JUPYTERHUB_NAME, JUPYTERHUB_REDEPLOY_ANNOTATION } from "@cluster-os/api";
import { expect } from "chai";
import { kubectl, patch } from "../../support/cluster-os.ts";
import { expectCondition, NAMESPACE_FLAG, reachHub } from "../../support/jupyter.ts";
import { eventually, MINUTE_MS } from "../../support/scenario.ts";
import { uniqueName } from "../../support/users.ts";
import type { JupyterCluster } from "./cluster.ts";

export function releases(cluster: JupyterCluster): void {
  it("a spec that is edited during a release is deployed in the end", async () => {
    const user = await cluster.newUser("edit");
    const profiles = (name: string) => [{ name, spawner: "kubernetes", cpus: 1, memory: "1Gi" } as const];
    const [first, second] = [uniqueName("first"), uniqueName("second")];
    await patch("jupyterhub", JUPYTERHUB_NAME, { spec: { profiles: profiles(first) } });
    await eventually("the first release has started", async () => {
      expect(await kubectl("get", "configmaps", NAMESPACE_FLAG, "--output=json")).to.include(first);
    });
    await cluster.useProfiles(profiles(second));
    expect((await user.page("/hub/spawn")).text)
      .to.include(second)
      .and.not.include(first);
  });

  it("a failed release is reported with Helm's message, and the page stays up", async () => {
    await patch("jupyterhub", JUPYTERHUB_NAME, {
      spec: { values: { hub: { resources: { limits: { memory: "plenty" } } } } },
    });
    try {
      await eventually(
        "the failure",
        async () => {
          expect((await expectCondition("Released", "False")).message).to.match(/quantit/i);
        },
        6 * MINUTE_MS,
      );
      await reachHub(cluster.lab, cluster.machine);
    } finally {
      await cluster.change({ values: null });
    }
  });

  it("a manual edit shows as Drifted until the release is repeated", async () => {
    await kubectl(
      "patch",
      "deployment/proxy",
      NAMESPACE_FLAG,
      '--patch={"spec":{"template":{"spec":{"terminationGracePeriodSeconds":77}}}}',
    );
    await eventually("Drifted", () => expectCondition("Drifted", "True"), 6 * MINUTE_MS);
    await kubectl(
      "annotate",
      "--overwrite",
      "jupyterhub",
      JUPYTERHUB_NAME,
      `${JUPYTERHUB_REDEPLOY_ANNOTATION}=${uniqueName("")}`,
    );
    await eventually("no drift", () => expectCondition("Drifted", "False"), 6 * MINUTE_MS);
  });
}
