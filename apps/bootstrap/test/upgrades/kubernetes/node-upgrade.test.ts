import { UpgradeProgress, type UpgradeOrder } from "@cluster-os/api";
import { decodeCbor, encodeCbor, type NodeId } from "@cluster-os/identity";
import { describeError, silentLogger } from "@cluster-os/std";
import { waitFor } from "@cluster-os/std/drivers";
import { expect } from "chai";
import type { RenewalSlot } from "../../../src/kubernetes/renewal.ts";
import { KubernetesNodeUpgrade, UPGRADE_TOPIC } from "../../../src/upgrades/kubernetes/node-upgrade.ts";

const { signal } = new AbortController();
const SERVER = `ed25519:${"a".repeat(64)}` as NodeId;
const ORDER: UpgradeOrder = {
  part: "control-plane",
  version: "v1.35.4",
  sha256: "0".repeat(64),
  ask: "today",
  holders: ["n-a"],
};

describe("a Kubernetes upgrade of this node", () => {
  let now: number;
  let installed: string;
  let controlPlane: string | undefined;
  let kubelet: string;
  let packageVersion: string;
  let slotResult: Awaited<ReturnType<RenewalSlot["take"]>>;
  let failure: Error | undefined;
  /** The errors of the next attempts to install the package. */
  let installFailures: Error[];
  let isFullyInstalled: boolean;
  let canRelease: boolean;
  let calls: string[];
  let fetched: string;
  let upgrade: KubernetesNodeUpgrade;

  function start(): void {
    upgrade = new KubernetesNodeUpgrade({
      distribution: {
        versions: () => Promise.resolve({ installed, controlPlane, kubelet }),
        loadImages: async () => void calls.push("images loaded"),
        upgrade: async (part) => {
          calls.push(`upgraded ${part}`);
          if (failure) throw failure;
          if (part === "kubelet") kubelet = installed;
          else controlPlane = installed;
        },
      },
      packages: {
        get: async (sha256, holders) => {
          fetched = sha256;
          calls.push(`fetched from ${holders.map(({ name }) => name).join(" ")}`);
          return "/package.deb";
        },
      },
      manager: {
        architecture: async () => "arm64",
        versionIn: () => Promise.resolve(packageVersion),
        isInstalled: () => Promise.resolve(isFullyInstalled),
        install: async () => {
          calls.push("installed");
          installed = packageVersion;
          const installFailure = installFailures.shift();
          isFullyInstalled = installFailure === undefined;
          if (installFailure) throw installFailure;
        },
      },
      slot: {
        take: async () => slotResult,
        release: async () => {
          if (!canRelease) throw new Error("no server responds");
          calls.push("released");
        },
      },
      holders: (names) => names.map((name) => ({ name, nodeId: SERVER, address: "" })),
      isServer: (nodeId) => nodeId === SERVER,
      retryMs: 0,
      clock: { now: () => now, wallTime: () => now },
      step: (name) => calls.push(name),
      logger: silentLogger,
    });
  }

  beforeEach(() => {
    [now, installed, packageVersion] = [0, "v1.34.4", "v1.35.4"];
    [controlPlane, kubelet] = ["v1.34.4", "v1.34.4"];
    [slotResult, failure, canRelease, calls] = ["taken", undefined, true, []];
    [installFailures, isFullyInstalled] = [[], true];
    start();
  });

  const progress = async (change: Partial<UpgradeOrder> = {}): Promise<string> => {
    const { state, what } = await upgrade.order({ ...ORDER, ...change });
    return `${state}: ${what}`;
  };
  const until = async (wanted: string, change: Partial<UpgradeOrder> = {}): Promise<void> => {
    const isReached = async (): Promise<boolean> => (await progress(change)).startsWith(wanted);
    await waitFor(isReached, { what: wanted, timeoutMs: 5_000, everyMs: 1, signal });
  };
  const prepared = (): Promise<void> => until("working: waiting for other nodes");
  const count = (what: string): number => calls.filter((one) => one === what).length;

  it("fetches the package for its own architecture", async () => {
    const otherPackages = { arm64: "1".repeat(64) };
    await until("done", { part: "package", otherPackages });
    expect(fetched).to.equal(otherPackages.arm64);
  });

  it("fetches, installs, waits for the slot, upgrades, and releases the slot", async () => {
    expect(await progress()).to.equal("working: fetching and installing the package");
    await prepared();
    expect(upgrade.isPending).to.equal(true);
    slotResult = "another node is changing the control plane";
    await upgrade.round(true, signal);
    expect(await progress()).to.equal(
      "working: waiting for another node to finish changing the control plane",
    );
    slotResult = "taken";
    await upgrade.round(true, signal);
    expect(await progress()).to.equal("done: v1.35.4");
    expect(calls).to.deep.equal([
      "fetched from n-a",
      "installed",
      "images loaded",
      "upgraded control-plane",
      "control-plane upgraded to v1.35.4",
      "released",
    ]);
    expect(upgrade.isPending).to.equal(false);
  });

  it("does not go back to the package of an earlier upgrade", async () => {
    [installed, controlPlane, kubelet] = ["v1.37.3", "v1.37.3", "v1.37.3"];
    for (const part of ["package", "control-plane", "kubelet"] as const)
      expect(await progress({ part })).to.equal("done: v1.35.4");
    expect(calls).to.deep.equal([]);
  });

  it("only installs the package if that is the requested step", async () => {
    await until("done", { part: "package" });
    expect(calls).to.deep.equal(["fetched from n-a", "installed", "images loaded"]);
    expect(upgrade.isPending).to.equal(false);
  });

  it("needs no slot on a worker, and reports its control-plane step as done", async () => {
    controlPlane = undefined;
    slotResult = "another node is changing the control plane";
    await until("done", { part: "package" });
    expect(await progress()).to.equal("done: v1.35.4");
    await until("working: waiting for other nodes", { part: "kubelet" });
    await upgrade.round(false, signal);
    expect(await progress({ part: "kubelet" })).to.equal("done: v1.35.4");
    expect(calls).to.not.include("released");
  });

  it("does not reinstall an installed package, for example after a restart", async () => {
    await prepared();
    start();
    await prepared();
    await upgrade.round(true, signal);
    expect(count("installed")).to.equal(1);
    expect(await progress()).to.equal("done: v1.35.4");
  });

  it("reports progress from the observed versions, not from memory", async () => {
    [installed, controlPlane, kubelet] = ["v1.35.4", "v1.35.4", "v1.34.4"];
    expect(await progress()).to.equal("done: v1.35.4");
    expect(await progress({ part: "kubelet" })).to.include("working");
  });

  it("reports the package as done only once dpkg has finished and its images are loaded", async () => {
    [installed, isFullyInstalled] = ["v1.35.4", false];
    await until("done", { part: "package" });
    expect(calls).to.deep.equal(["fetched from n-a", "installed", "images loaded"]);
    [isFullyInstalled, calls] = [true, []];
    start();
    await until("done", { part: "package" });
    expect(calls).to.deep.equal(["images loaded"]);
  });

  it("tries the installation three times, because another process may hold dpkg's lock", async () => {
    installFailures = [1, 2].map(() => new Error("the lock is held"));
    await until("done", { part: "package" });
    expect(count("installed")).to.equal(3);
  });

  it("fails after the third installation attempt, and reports the error", async () => {
    installFailures = [1, 2, 3].map(() => new Error("no space left on device"));
    await until("failed: no space left on device", { part: "package" });
    expect(count("installed")).to.equal(3);
  });

  it("tries the upgrade three times while it keeps the slot, and reports the failure until a new request", async () => {
    failure = new Error("the API server does not respond");
    await prepared();
    await upgrade.round(true, signal);
    await upgrade.round(true, signal);
    expect(await progress()).to.equal("working: retrying: the API server does not respond");
    expect(calls).not.to.include("released");
    await upgrade.round(true, signal);
    expect(count("upgraded control-plane")).to.equal(3);
    expect(calls.at(-1)).to.equal("released");
    failure = undefined;
    for (let poll = 0; poll < 2; poll += 1)
      expect(await progress()).to.equal("failed: the API server does not respond");
    await until("working: waiting for other nodes", { ask: "tomorrow" });
    await upgrade.round(true, signal);
    expect(await progress({ ask: "tomorrow" })).to.include("done");
  });

  it("does not install a package that contains another version", async () => {
    packageVersion = "v1.36.0";
    await until("failed: the package contains v1.36.0, not v1.35.4");
    expect(calls).not.to.include("installed");
  });

  it("continues without the slot only after its API was unreachable for as long as another node can hold the slot", async () => {
    slotResult = "unreachable";
    await prepared();
    await upgrade.round(true, signal);
    expect(await progress()).to.equal("working: waiting for its own API server");
    now = 179_000;
    await upgrade.round(true, signal);
    expect(calls).not.to.include("upgraded control-plane");
    now = 180_000;
    await upgrade.round(true, signal);
    expect(calls).to.include("upgraded control-plane");
  });

  it("retries the release of the slot until it expires", async () => {
    canRelease = false;
    await prepared();
    await upgrade.round(true, signal);
    expect(upgrade.isPending).to.equal(true);
    await upgrade.round(true, signal);
    expect(upgrade.isPending).to.equal(true);
    now = 180_000;
    await upgrade.round(true, signal);
    expect(upgrade.isPending).to.equal(false);
  });

  it("can be ordered only by a server", async () => {
    const handler = upgrade.handlers[UPGRADE_TOPIC]!;
    const rejection = await handler(`ed25519:${"b".repeat(64)}` as NodeId, encodeCbor(ORDER), signal).then(
      () => "none",
      describeError,
    );
    expect(rejection).to.include("only a server can start an upgrade");
    const response = UpgradeProgress.parse(decodeCbor(await handler(SERVER, encodeCbor(ORDER), signal)));
    expect(response.state).to.equal("working");
  });
});
