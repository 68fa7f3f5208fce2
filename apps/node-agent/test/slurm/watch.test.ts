import {
  NAMESPACE,
  SlurmCluster,
  slurmLeaseName,
  slurmMailLoginName,
  SLURM_CLUSTER_NAME,
} from "@cluster-os/api";
import { KubeClient, KubeError, resourceOfDefinition, RESOURCES } from "@cluster-os/kube";
import { FakeApiServer, type Faults } from "@cluster-os/kube/testing";
import { silentLogger } from "@cluster-os/std";
import { systemClock, systemRng, waitFor } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { SlurmWatch } from "../../src/roles/slurm/drivers/kube.ts";
import { Watches } from "../../src/roles/watches.ts";

const NAME = slurmLeaseName(SLURM_CLUSTER_NAME);
const KEY = `${NAMESPACE}/${NAME}`;
const WATCHED = [
  resourceOfDefinition(SlurmCluster),
  RESOURCES.configMap,
  RESOURCES.secret,
  RESOURCES.lease,
] as const;

/** Every watch stalls after its next event. */
const STALLED_WATCHES: Faults = { request: () => undefined, watch: () => ({ kind: "silence" }) };

function renewed(second: number): string {
  return `2026-01-01T00:00:0${second}.000000Z`;
}

describe("SLURM's objects as node-agent sees them", () => {
  it("never shows a login as missing before its Secret has been listed", async () => {
    await using fake = await FakeApiServer.start(WATCHED);
    using client = new KubeClient(fake.connection);
    const mail = { host: "relay.example.org", sender: "slurm@example.org" };
    fake.world.create("slurmclusters", {
      apiVersion: "cluster-os.dev/v1alpha1",
      kind: "SlurmCluster",
      metadata: { name: SLURM_CLUSTER_NAME },
      spec: { mail },
    });
    fake.world.create("secrets", {
      apiVersion: "v1",
      kind: "Secret",
      metadata: { name: slurmMailLoginName(SLURM_CLUSTER_NAME), namespace: NAMESPACE },
    });
    using watches = new Watches({ clock: systemClock, rng: systemRng, logger: silentLogger });
    const watch = new SlurmWatch({
      watch: (resource, name) => watches.watch(resource, name),
      useClient: (action) => action(client),
    });
    const complete: unknown[] = [];
    using _subscription = watch.changed(() => {
      const objects = watch.seen();
      if (objects && objects.areLoginsPending !== true) complete.push(objects.mailLogin);
    });
    watches.connect(client);
    await waitFor(() => complete.length > 0, { what: "all objects", timeoutMs: 5000, everyMs: 5 });
    expect(complete).not.to.include(undefined);
  });

  it("renews again after a timed-out renewal was applied late", async () => {
    await using fake = await FakeApiServer.start(WATCHED);
    using client = new KubeClient(fake.connection);
    const lease = { metadata: { name: NAME, namespace: NAMESPACE }, spec: { holderIdentity: "n-me" } };
    fake.world.create("leases", { apiVersion: "coordination.k8s.io/v1", kind: "Lease", ...lease });
    using watches = new Watches({ clock: systemClock, rng: systemRng, logger: silentLogger });
    watches.connect(client);
    const watch = new SlurmWatch({
      watch: (resource, name) => watches.watch(resource, name),
      useClient: (action) => action(client),
    });
    const isSeen = (second: number) => watch.seen()?.lease?.spec?.renewTime === renewed(second);
    await waitFor(() => watch.seen()?.lease !== undefined, {
      what: "the Lease",
      timeoutMs: 5000,
      everyMs: 5,
    });
    fake.faults = STALLED_WATCHES;
    fake.world.mergePatch("leases", KEY, { spec: { renewTime: renewed(1) } });
    await waitFor(() => isSeen(1), { what: "the last event", timeoutMs: 5000, everyMs: 5 });
    fake.world.mergePatch("leases", KEY, { spec: { renewTime: renewed(2) } });

    const renew = () =>
      watch.renewController(
        { wallTimeMs: Date.parse(renewed(3)), leaseSeconds: 6 },
        AbortSignal.timeout(5000),
      );
    const failure = await renew().then(
      () => undefined,
      (error: unknown) => error,
    );
    expect(failure).to.be.instanceOf(KubeError).with.property("isConflict", true);
    expect(isSeen(2), "the stored Lease is known").to.equal(true);
    await renew();
    expect(isSeen(3)).to.equal(true);
    expect(fake.world.get("leases", KEY)).to.have.nested.property("spec.renewTime", renewed(3));
  });
});
