import { VOLUMES_DIRECTORY } from "@cluster-os/api";
import { expect } from "chai";
import { kubectl, patch } from "../../support/cluster-os.ts";
import { eventually, timed } from "../../support/scenario.ts";
import { expectQuotaStops } from "../../support/storage.ts";
import { uniqueName } from "../../support/users.ts";
import type { StorageCluster } from "./cluster.ts";
import { apply, PROBE, probe, runningOn } from "./pods.ts";

const containers = [{ ...PROBE, volumeMounts: [{ name: "data", mountPath: "/data" }] }];
const claimFor = (mode: string) => ({ accessModes: [mode], resources: { requests: { storage: "20Mi" } } });
const on = (node: string) => ({ nodeSelector: { "kubernetes.io/hostname": node } });

export function volumes(cluster: StorageCluster): void {
  it("the data of a StatefulSet follows its pod to another node", async () => {
    const [first, second] = cluster.three();
    const name = uniqueName("web");
    const labels = { app: name };
    await apply({
      apiVersion: "apps/v1",
      kind: "StatefulSet",
      metadata: { name },
      spec: {
        serviceName: name,
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: { containers, ...on(first.name) } },
        volumeClaimTemplates: [{ metadata: { name: "data" }, spec: claimFor("ReadWriteOnce") }],
      },
    });
    const pod = `${name}-0`;
    expect(await runningOn(pod)).to.equal(first.name);
    await probe(pod, "write", "/data/state", "written on the first node");
    await patch("statefulset", name, { spec: { template: { spec: on(second.name) } } });
    await timed("the pod has moved", async () => (await runningOn(pod)) === second.name);
    expect(await probe(pod, "read", "/data/state")).to.equal("written on the first node");
    await kubectl("delete", `statefulset/${name}`, `pvc/data-${pod}`);
  });

  it("pods on two nodes share a ReadWriteMany claim, which has a quota and is deleted with its files", async () => {
    const [first, second] = cluster.three();
    const name = uniqueName("rwx");
    const spec = claimFor("ReadWriteMany");
    await apply({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name }, spec });
    const claims = [{ name: "data", persistentVolumeClaim: { claimName: name } }];
    const [writer, reader] = [`${name}-writer`, `${name}-reader`];
    for (const [pod, node] of [
      [writer, first],
      [reader, second],
    ] as const) {
      const podSpec = { containers, volumes: claims, ...on(node.name) };
      await apply({ apiVersion: "v1", kind: "Pod", metadata: { name: pod }, spec: podSpec });
      await runningOn(pod);
    }
    await probe(writer, "write", "/data/message", "hello");
    expect(await probe(reader, "read", "/data/message")).to.equal("hello");

    const volume = await kubectl("get", "pvc", name, "--output=jsonpath={.spec.volumeName}");
    const directory = `${VOLUMES_DIRECTORY}/${volume}`;
    await expectQuotaStops(`${directory}/big`, (script) => first.machine.exec(["sh", "-c", script]));

    await kubectl("delete", `pod/${writer}`, `pod/${reader}`, `pvc/${name}`);
    await eventually("the directory is gone", async () => {
      expect(await second.machine.run(["ls", VOLUMES_DIRECTORY])).not.to.include(volume);
    });
  });
}
