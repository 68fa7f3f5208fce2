/** Boots a cluster of a release, and has the checks that every upgrade from one must pass. */
import { join } from "node:path";
import { findArtifacts, treeBuilds, type Lab, type Machine } from "@cluster-os/lab";
import type { Cluster } from "@cluster-os/lab-cluster";
import { expect } from "chai";
import { execa } from "execa";
import { kubectl, kubectlJson } from "../../support/cluster-os.ts";
import { bootPackages } from "../../support/kubernetes-upgrade.ts";
import { clusterNodes, meshAddressOf } from "../../support/nodes.ts";
import { eventually, MINUTE_MS } from "../../support/scenario.ts";
import { autopilotLeader, rolesOf, waitUntilHealthy, statuses } from "../../support/health.ts";
import {
  LAST_RELEASE,
  packagesOf,
  releasedPackages,
  type Release,
} from "@cluster-os/tools/released-packages";

export const REPOSITORY: string = join(import.meta.dirname, "../../..");
/** Only the operators' images have a version in their tag. */
const IMAGE_VERSION = /\/cluster-os\/[a-z-]+:(\d+\.\d+\.\d+)-/;

const KUBERNETES = "cluster-os-kubernetes";

export interface Build {
  /** Undefined for the checkout. */
  readonly release: Release | undefined;
  readonly debs: readonly string[];
  /** The version of each package on a node that has installed this build. */
  readonly versions: Readonly<Record<string, string>>;
}

/** The packages that a cluster has, from the last release and from the checkout. */
export interface Builds {
  readonly last: Build;
  readonly current: Build;
}

/** Boots the release's packages on the checkout's Debian tree, and waits until the cluster is healthy. */
export async function bootRelease(cluster: Cluster, release: Release): Promise<Builds> {
  const { lab, driver } = cluster;
  const { reuse } = cluster.spec;
  const { features } = release;
  if (reuse) throw new Error("this scenario boots a release, so it cannot use a running lab; leave out LAB");
  await cluster.down();
  const options = { cwd: REPOSITORY, stderr: "inherit" } as const;
  for (const [script, ...args] of treeBuilds(driver, process.env))
    await execa(join(REPOSITORY, script), args, options);
  const released = await releasedPackages(REPOSITORY, release);
  const last = await releasedPackages(REPOSITORY, { ...LAST_RELEASE, features });
  await execa(process.execPath, ["tools/deb/build.ts", ...packagesOf(release)], options);
  const artifacts = await findArtifacts(REPOSITORY, process.env, driver, features);

  await bootPackages(cluster, released, features);
  await waitUntilHealthy(lab);
  const [before, after] = [await readBuild(last, LAST_RELEASE), await readBuild(artifacts.debs)];
  // The checkout's bundle has another Kubernetes version, so it leaves that package as it is.
  const kept = { [KUBERNETES]: before.versions[KUBERNETES] ?? expect.fail("the release has no Kubernetes") };
  return { last: before, current: { ...after, versions: { ...after.versions, ...kept } } };
}

async function readBuild(debs: readonly string[], release?: Release): Promise<Build> {
  const versions: Record<string, string> = {};
  for (const deb of debs) {
    const [name = "", version = ""] = (await execa("dpkg-deb", ["--show", deb])).stdout.split("\t");
    versions[name] = version;
  }
  return { release, debs, versions };
}

export async function expectInstalled(machine: Machine, { versions }: Build): Promise<void> {
  const query = ["dpkg-query", "--show", "--showformat=${db:Status-Status} ${Version}"];
  for (const [name, version] of Object.entries(versions))
    expect(await machine.run([...query, name]), `${name} on ${machine.name}`).to.equal(
      `installed ${version}`,
    );
  expect(await machine.run(["cluster-os", "version"])).to.equal(`${versions["cluster-os"]}\n`);
}

/** Waits until the nodes, the cluster's objects and the operators all have the build's version. */
export async function waitForBuild(lab: Lab, build: Build): Promise<void> {
  const machines = await lab.machines();
  const version = build.versions["cluster-os"] ?? expect.fail("the build lacks cluster-os");
  for (const machine of machines) await expectInstalled(machine, build);
  const check = async (): Promise<void> => {
    const reported = (await clusterNodes()).map(({ status }) => status?.versions?.clusterOs);
    expect(reported).to.deep.equal(machines.map(() => version));
    const record = ["configmap", "cluster-os-installed", "--namespace=cluster-os"];
    expect(await kubectl("get", ...record, "--output=jsonpath={.data.version}")).to.equal(version);
    await expectPodsOf(version.replace(/[~+].*/, ""));
  };
  await eventually(`everything runs ${version}`, check, 10 * MINUTE_MS);
  await waitUntilHealthy(lab);
}

/** A server that is not the leader, like every server that an upgrade rolls back before its last step. */
export async function followingServer(lab: Lab): Promise<Machine> {
  const leader = await autopilotLeader(lab);
  const { servers } = await rolesOf(lab);
  return servers.find(({ number }) => number !== leader.number) ?? expect.fail("there is only one server");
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

/** Throws while a pod has an operator's image of another version, or a Deployment is not rolled out. */
async function expectPodsOf(version: string): Promise<void> {
  const get = ["get", "deployments,pods", "--all-namespaces"];
  const { items } = await kubectlJson<{ readonly items: readonly Workload[] }>(...get);
  const images = items.flatMap(({ spec }) => spec.containers ?? []).map(({ image }) => image);
  const versions = new Set(images.flatMap((image) => IMAGE_VERSION.exec(image)?.[1] ?? []));
  expect([...versions], "the versions of the operators' images").to.deep.equal([version]);
  for (const { metadata, spec, status } of items.filter(({ kind }) => kind === "Deployment")) {
    expect(status.updatedReplicas ?? 0, `updated pods of ${metadata.name}`).to.equal(spec.replicas);
    expect(status.availableReplicas ?? 0, `available pods of ${metadata.name}`).to.equal(spec.replicas);
  }
}
