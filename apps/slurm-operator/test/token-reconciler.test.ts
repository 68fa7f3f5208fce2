import {
  slurmKeysObject,
  clusterUserObject,
  type ClusterNodeObject,
  type ClusterUserObject,
  type SlurmClusterObject,
  type SlurmNodeStatus,
  type SlurmTokenObject,
  type SlurmTokenStatus,
} from "@cluster-os/api";
import { KubeError, type KubeClient } from "@cluster-os/kube";
import { silentLogger } from "@cluster-os/std";
import { expect } from "chai";
import { SLURM_TOKEN, TokenReconciler } from "../src/token-reconciler.ts";
import { NOW } from "./fixtures.ts";

const KEY = { generation: 1, secret: new Uint8Array(128), madeAt: new Date(NOW).toISOString() };
const KEYS = slurmKeysObject("default", {
  current: KEY,
  jwt: new Uint8Array(32).fill(1),
  askedBy: "",
  revocations: "",
});
const { signal } = new AbortController();

/** A fake API that stores one SlurmToken and its Secret, and can reject or interrupt writes. */
class Harness {
  cluster: object = { rest: { enabled: true }, users: [{ name: "ada", uid: 2000 }] };
  /** The controller status that node-agent reports. */
  controller: SlurmNodeStatus["controller"] = { epoch: 1, running: true, tokenKeyGeneration: 1 };
  users: ClusterUserObject[] = [];
  status: SlurmTokenStatus | undefined;
  secret: Readonly<Record<string, string>> | undefined;
  rejection: KubeError | undefined;
  /** How many more writes succeed before all fail. */
  writesLeft = Infinity;
  nowMs = NOW;

  readonly #reconciler = new TokenReconciler({
    client: this.#client(),
    // A cache that has seen no status yet.
    tokens: { get: () => this.#token(undefined) },
    slurmClusters: {
      get: () =>
        ({
          metadata: { name: "default" },
          spec: this.cluster,
          status: { activeController: { node: "n-a" } },
        }) as unknown as SlurmClusterObject,
    },
    clusterNodes: {
      get: (name) =>
        name === "n-a"
          ? ({ status: { slurm: { controller: this.controller } } } as ClusterNodeObject)
          : undefined,
    },
    clusterUsers: { list: () => this.users },
    clock: { now: () => 0, wallTime: () => this.nowMs },
    logger: silentLogger,
  });

  async reconcile(): Promise<void> {
    await this.#reconciler.reconcile("default/ada", signal);
  }

  get reason(): string | undefined {
    return this.status?.conditions?.[0]?.reason;
  }

  #token(status: SlurmTokenStatus | undefined): SlurmTokenObject {
    const metadata = { name: "ada", namespace: "default", uid: "1", generation: 1 };
    const spec = { user: "ada" };
    return {
      apiVersion: "",
      kind: "SlurmToken",
      metadata,
      spec,
      ...(status && { status }),
    };
  }

  #client(): KubeClient {
    return {
      find: (resource: unknown) =>
        Promise.resolve(resource === SLURM_TOKEN ? this.#token(this.status) : KEYS),
      apply: async (
        _resource: unknown,
        object: { status?: SlurmTokenStatus; data?: Record<string, string> },
      ) => {
        if (this.writesLeft <= 0) throw new Error("cut off");
        this.writesLeft -= 1;
        if (object.status) this.status = object.status;
        else if (this.rejection) throw this.rejection;
        else this.secret = object.data;
      },
    } as unknown as KubeClient;
  }
}

describe("the Secret of a SlurmToken", () => {
  const withdraw = { rest: { enabled: true }, users: [] };

  it("is emptied when the user is removed, wherever its creation was interrupted", async () => {
    for (const writes of [1, 2, 3]) {
      const harness = new Harness();
      harness.writesLeft = writes;
      await harness.reconcile().catch(() => undefined);
      harness.writesLeft = Infinity;
      harness.cluster = withdraw;
      await harness.reconcile();
      expect(harness.secret ?? {}, `after ${writes} writes`).to.deep.equal({});
      expect(harness.reason).to.equal("UserUnknown");
    }
  });

  it("is eventually emptied after the API server first rejects the write", async () => {
    const harness = new Harness();
    await harness.reconcile();
    expect(harness.secret).to.include.keys("SLURM_JWT");
    harness.cluster = withdraw;
    harness.rejection = new KubeError("exceeded quota", { status: 403, reason: "Forbidden" });
    await harness.reconcile();
    expect(harness.reason).to.equal("SecretRefused");
    harness.rejection = undefined;
    await harness.reconcile();
    expect(harness.secret).to.deep.equal({});
    expect(harness.status).not.to.have.property("user");
  });

  it("is reported as issued once slurmctld has the key, and stays so while the controller moves", async () => {
    const harness = new Harness();
    harness.controller = { epoch: 1, running: true };
    await harness.reconcile();
    expect(harness.secret).to.include.keys("SLURM_JWT");
    expect(harness.reason).to.equal("KeyPending");
    // A stopped slurmctld does not count as having loaded the key.
    harness.controller = { epoch: 1, running: false, tokenKeyGeneration: 1 };
    await harness.reconcile();
    expect(harness.reason).to.equal("KeyPending");
    harness.controller = { epoch: 1, running: true, tokenKeyGeneration: 1 };
    await harness.reconcile();
    expect(harness.reason).to.equal("Issued");
    harness.controller = undefined;
    await harness.reconcile();
    expect(harness.reason).to.equal("Issued");
  });

  it("keeps its token in a pass that starts before the cache has the status", async () => {
    const harness = new Harness();
    await harness.reconcile();
    const { secret, status } = harness;
    harness.nowMs += 1000;
    await harness.reconcile();
    expect([harness.secret, harness.status]).to.deep.equal([secret, status]);
  });

  it("is unchanged while the SlurmCluster is invalid", async () => {
    const harness = new Harness();
    await harness.reconcile();
    const { secret } = harness;
    harness.cluster = { users: "not a list" };
    await harness.reconcile();
    expect(harness.reason).to.equal("NoSlurmCluster");
    expect(harness.secret).to.equal(secret);
    harness.cluster = withdraw;
    await harness.reconcile();
    expect(harness.secret).to.deep.equal({});
  });
});

describe("a token of a ClusterUser", () => {
  it("is issued while the user is enabled, and withdrawn when the user is disabled", async () => {
    const harness = new Harness();
    harness.cluster = { rest: { enabled: true } };
    harness.users = [{ ...clusterUserObject("ada", {}), status: { uid: 10_000 } }];
    await harness.reconcile();
    expect(harness.reason).to.equal("Issued");
    harness.users = [{ ...clusterUserObject("ada", { disabled: true }), status: { uid: 10_000 } }];
    await harness.reconcile();
    expect(harness.reason).to.equal("UserUnknown");
    expect(harness.status?.user).to.equal(undefined);
  });
});
