import { seededRng, silentLogger } from "@cluster-os/std";
import { expect } from "chai";
import { planRestore, type RestoreObserved } from "../src/plan/restore.ts";
import { kubeadmDistribution } from "../src/drivers/index.ts";
import { CONTROL_PLANE_PODS, PATHS } from "../src/settings.ts";
import { FakeCluster } from "./fake-cluster.ts";
import { FakeHost } from "./fake-host.ts";
import { nodeName, placement } from "./fixtures.ts";

const pods = [...CONTROL_PLANE_PODS];
const { signal } = new AbortController();

describe("planRestore", () => {
  const server: RestoreObserved = {
    manifests: pods,
    savedManifests: [],
    hasSource: false,
    hasData: true,
    isRestored: false,
  };
  const cases: readonly [string, Partial<RestoreObserved>, string][] = [
    ["saves a server's manifests first", {}, "keep-manifests"],
    ["saves them if only some are saved", { savedManifests: ["etcd"] }, "keep-manifests"],
    ["then stops the control plane", { savedManifests: pods }, "stop"],
    ["stops every control-plane pod", { savedManifests: pods, manifests: ["etcd"] }, "stop"],
    ["leaves other static pods running", { savedManifests: pods, manifests: ["their-pod"] }, "keep-source"],
    ["saves the source before it moves anything", { savedManifests: pods, manifests: [] }, "keep-source"],
    ["then archives the data", { savedManifests: pods, manifests: [], hasSource: true }, "set-aside"],
    [
      "then restores the data",
      { savedManifests: pods, manifests: [], hasSource: true, hasData: false },
      "restore",
    ],
    [
      "archives partly restored data too",
      { savedManifests: pods, manifests: [], hasSource: true },
      "set-aside",
    ],
    [
      "starts the control plane after the restore",
      { savedManifests: pods, manifests: [], hasSource: true, isRestored: true },
      "start",
    ],
    ["does not restore twice", { isRestored: true }, "start"],
    ["rejects a worker", { manifests: [] }, "refuse"],
    ["rejects an incomplete server", { manifests: ["etcd"] }, "refuse"],
  ];
  for (const [name, change, step] of cases)
    it(name, () => expect(planRestore({ ...server, ...change }).kind).to.equal(step));
});

/** The error that simulates a killed process. */
class Killed extends Error {}

/** A server whose driver is killed at its n-th operation on the host. */
class CrashingHost extends FakeHost {
  killAt = Infinity;
  /** The file content that etcdutl rejects as invalid. */
  unreadable: string | undefined;
  /** Aborted when the process is killed. */
  #process = new AbortController();
  #count = 0;

  revive(killAt = Infinity): AbortSignal {
    this.#count = 0;
    this.killAt = killAt;
    this.#process = new AbortController();
    return this.#process.signal;
  }

  async #step<T>(operation: () => Promise<T>): Promise<T> {
    if (this.#count >= this.killAt) this.#process.abort(new Killed());
    this.#process.signal.throwIfAborted();
    this.#count += 1;
    return operation();
  }

  get count(): number {
    return this.#count;
  }

  override run(...args: Parameters<FakeHost["run"]>) {
    return this.#step(async () => {
      const [{ file, args: words }] = args;
      if (file === "cp") this.files.set(words.at(-1) ?? "", `copy of ${this.files.get(words.at(-2) ?? "")}`);
      if (file === "etcdutl" && words.includes("restore"))
        this.files.set(`${PATHS.etcdDirectory}/member/snap/db`, `made of ${this.files.get(words[2] ?? "")}`);
      if (file === "etcdutl") {
        this.commands.push(args[0]);
        const isReadable = this.files.get(words[2] ?? "") !== this.unreadable;
        return { exitCode: isReadable ? 0 : 1, stdout: "", stderr: "invalid database" };
      }
      return super.run(...args);
    });
  }

  override writeFile(...args: Parameters<FakeHost["writeFile"]>) {
    return this.#step(() => super.writeFile(...args));
  }

  override remove(path: string) {
    return this.#step(() => super.remove(path));
  }

  override move(from: string, to: string) {
    return this.#step(() => super.move(from, to));
  }
}

describe("a restore with the kubeadm driver", () => {
  const DATA = `${PATHS.etcdDirectory}/member/snap/db`;

  async function server() {
    const host = new CrashingHost(new FakeCluster(), nodeName(1), "10.86.0.1");
    const distribution = kubeadmDistribution({
      host,
      clock: { now: () => performance.now(), wallTime: () => 0 },
      rng: seededRng(1),
      logger: silentLogger,
      meshInterface: "cos0",
    });
    await distribution.initServer(placement(1), signal);
    host.files.set(DATA, "data");
    return { host, distribution };
  }
  const manifests = (host: FakeHost) => host.list(PATHS.manifests);
  const archived = (host: FakeHost) =>
    [...host.files].filter(([path]) => path.startsWith("/var/lib/cluster-os/set-aside/"));

  it("recreates etcd from its own data, and archives the previous data", async () => {
    const { host, distribution } = await server();
    const before = await manifests(host);
    await distribution.restore({ id: "1", source: { kind: "own" } }, signal);
    expect(host.files.get(DATA)).to.equal("made of copy of data");
    expect(archived(host).map(([, content]) => content)).to.deep.equal(["data"]);
    expect(await manifests(host)).to.deep.equal(before);
    const etcdutl = host.commands.find(({ args }) => args.includes("restore"));
    expect(etcdutl?.args).to.include.members(["--mark-compacted", "--skip-hash-check"]);
    expect(etcdutl?.args).to.include("--bump-revision=1000000000");
  });

  it("checks the hash of a snapshot", async () => {
    const { host, distribution } = await server();
    host.files.set("/snapshot", "snapshot");
    await distribution.restore({ id: "1", source: { kind: "snapshot", path: "/snapshot" } }, signal);
    expect(host.files.get(DATA)).to.equal("made of copy of snapshot");
    expect(host.commands.find(({ args }) => args.includes("restore"))?.args).to.not.include(
      "--skip-hash-check",
    );
  });

  it("leaves it to the host to scale the timeouts of commands", async () => {
    const { host, distribution } = await server();
    Object.assign(host, { patience: 10 });
    await distribution.restore({ id: "1", source: { kind: "own" } }, signal);
    expect(Math.max(...host.commands.map(({ timeoutMs }) => timeoutMs))).to.equal(300_000);
  });

  it("runs once per ID", async () => {
    const { host, distribution } = await server();
    for (const id of ["1", "1", "2"]) await distribution.restore({ id, source: { kind: "own" } }, signal);
    expect(host.files.get(DATA)).to.equal("made of copy of made of copy of data");
  });

  it("leaves unreadable data in place on every attempt, and restores from a snapshot instead", async () => {
    const { host, distribution } = await server();
    host.unreadable = "copy of data";
    const own = { id: "1 own", source: { kind: "own" } } as const;
    for (let time = 0; time < 2; time += 1)
      expect(await distribution.restore(own, signal).catch(String)).to.include("damaged");
    expect(archived(host)).to.deep.equal([]);
    host.files.set("/snapshot", "snapshot");
    const source = { kind: "snapshot", path: "/snapshot" } as const;
    await distribution.restore({ id: "1 20261121T110000Z", source }, signal);
    expect(host.files.get(DATA)).to.equal("made of copy of snapshot");
    expect(archived(host).some(([, content]) => content === "data")).to.equal(true);
    expect(await manifests(host)).to.have.length(4);
  });

  it("reaches the same state after an interruption at any step", async () => {
    const { host, distribution } = await server();
    const initialFiles = [...host.files];
    await distribution.restore({ id: "1", source: { kind: "own" } }, host.revive());
    const steps = host.count;
    expect(steps).to.be.greaterThan(15);
    for (let killAt = 0; killAt < steps; killAt += 1) {
      host.files.clear();
      for (const [path, content] of initialFiles) host.files.set(path, content);
      const failure = await distribution
        .restore({ id: "1", source: { kind: "own" } }, host.revive(killAt))
        .catch((error: unknown) => error);
      expect(failure, `killed at ${killAt}`).to.be.instanceOf(Error);
      await distribution.restore({ id: "1", source: { kind: "own" } }, host.revive());
      expect(host.files.get(DATA), `killed at ${killAt}`).to.equal("made of copy of data");
      expect(await manifests(host)).to.have.length(4);
      expect(archived(host).some(([, content]) => content === "data")).to.equal(true);
    }
  });
});
