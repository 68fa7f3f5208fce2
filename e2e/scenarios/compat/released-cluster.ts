/** Boots a cluster of a release, and has the checks that every upgrade from one must pass. */
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { DEFAULT_LAN, findArtifacts, treeBuilds, type Lab } from "@cluster-os/lab";
import { expect } from "chai";
import { execa } from "execa";
import { kubectlJson, must } from "../../support/cluster-os.ts";
import { clusterNodes, meshAddressOf } from "../../support/nodes.ts";
import { waitUntilHealthy, statuses } from "../../support/health.ts";
import { packagesOf, releasedPackages, type Release } from "@cluster-os/tools/released-packages";

const REPOSITORY = join(import.meta.dirname, "../../..");
/** The tag of an operator's image in a released build. */
const RELEASED_IMAGE = /:0\.1\.0-/;

/** The files of the same packages from two builds. */
export interface Builds {
  readonly released: readonly string[];
  readonly current: readonly string[];
}

/** Boots the release's packages on the checkout's Debian tree, and waits until the cluster is healthy. */
export async function bootRelease(
  lab: Lab,
  release: Release,
  nodes: number,
  ...configLines: readonly string[]
): Promise<Builds> {
  const { features } = release;
  await must(["down"]);
  const options = { cwd: REPOSITORY, stderr: "inherit" } as const;
  for (const [script, ...args] of treeBuilds("nspawn", process.env))
    await execa(join(REPOSITORY, script), args, options);
  const released = await releasedPackages(REPOSITORY, release);
  await execa(process.execPath, ["tools/deb/build.ts", ...packagesOf(release)], options);
  const artifacts = await findArtifacts(REPOSITORY, process.env, "nspawn", features);

  const lines = [`joinKey: ${randomBytes(32).toString("base64")}`, `expect: ${nodes}`, ...configLines];
  const config = `${lines.join("\n")}\n`;
  await lab.up({ ...artifacts, debs: released, features, nodes, config, lan: DEFAULT_LAN });
  // It finds the machines running, and only waits. The config lines lengthen its timeouts.
  const lineOptions = configLines.flatMap((line) => ["--config-line", line]);
  await must(["up", "--nodes", String(nodes), "--timeout", "780", ...lineOptions]);
  await waitUntilHealthy(lab);
  return { released, current: artifacts.debs };
}

/** Each node's identity, as the node and its ClusterNode report it. */
export async function identities(lab: Lab): Promise<unknown> {
  const own = (await statuses(lab)).map(
    ({ machine, status: { clusterId, nodeId, name, index, address } }) => ({
      machine: machine.name,
      clusterId,
      nodeId,
      name,
      index,
      address,
    }),
  );
  const objects = (await clusterNodes()).map((node) => ({
    name: node.metadata.name,
    uid: node.metadata.uid,
    nodeId: node.status?.nodeID,
    address: meshAddressOf(node),
  }));
  expect(own).to.have.length((await lab.machines()).length);
  expect(objects.map(({ nodeId }) => nodeId)).to.have.members(own.map(({ nodeId }) => nodeId));
  return { own, objects };
}

interface Workload {
  readonly kind: "Deployment" | "Pod";
  readonly metadata: { readonly name: string };
  readonly spec: { readonly replicas?: number; readonly containers?: readonly { readonly image: string }[] };
  readonly status: { readonly updatedReplicas?: number; readonly availableReplicas?: number };
}

/** Throws while a pod has an operator's image of a release, or a Deployment is not rolled out. */
export async function expectNewPodsOnly(): Promise<void> {
  const get = ["get", "deployments,pods", "--all-namespaces"];
  const { items } = await kubectlJson<{ readonly items: readonly Workload[] }>(...get);
  const images = items.flatMap(({ spec }) => spec.containers ?? []).map(({ image }) => image);
  expect(images.filter((image) => RELEASED_IMAGE.test(image)).join(), "released images").to.equal("");
  expect(images.join()).to.include("/cluster-os/operators:");
  for (const { metadata, spec, status } of items.filter(({ kind }) => kind === "Deployment")) {
    expect(status.updatedReplicas ?? 0, `updated pods of ${metadata.name}`).to.equal(spec.replicas);
    expect(status.availableReplicas ?? 0, `available pods of ${metadata.name}`).to.equal(spec.replicas);
  }
}
