import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { encodeCbor, type NodeId } from "@cluster-os/identity";
import { seededRng, silentLogger, Timeouts } from "@cluster-os/std";
import { expect } from "chai";
import { ClusterPorts } from "../src/firewall/cluster-ports.ts";
import { PortSync } from "../src/firewall/port-sync.ts";

const [a, b, old, worker] = ["a", "b", "old", "worker"] as unknown as [NodeId, NodeId, NodeId, NodeId];

function portsAt(path: string, clusterId: string | undefined, onChange = () => {}): ClusterPorts {
  return new ClusterPorts({ path, clusterId: () => clusterId, onChange, logger: silentLogger });
}

/** Two servers, a server of an older version that ignores the messages, and a worker, in virtual time. */
class Cluster {
  now = 0;
  /** `spec.openPorts` in the API. */
  spec: readonly string[] = [];
  /** The servers that can read the API. */
  readers = [a, b];
  readonly #nodes = new Map([a, b, worker].map((id) => [id, this.#node(id)]));

  node(id: NodeId) {
    return this.#nodes.get(id)!;
  }

  run(seconds: number): void {
    for (let second = 0; second < seconds; second += 1) {
      this.now += 1_000;
      for (const id of this.readers) this.node(id).sync.readFromApi(this.spec);
      for (const { sync } of this.#nodes.values()) sync.poll();
    }
  }

  #node(id: NodeId) {
    const history: (readonly string[])[] = [];
    const ports: ClusterPorts = portsAt("unused", "cluster", () => void history.push(ports.current));
    const sync: PortSync = new PortSync({
      ports,
      servers: () => [a, old, b].filter((server) => server !== id),
      send: (to, message) => this.#nodes.get(to)?.sync.receive(id, message),
      timeouts: Timeouts.DEFAULT,
      clock: { now: () => this.now },
      rng: seededRng(1),
      logger: silentLogger,
    });
    return { ports, sync, history };
  }
}

describe("the cluster's open ports", () => {
  it("open and close on servers and workers within 30 seconds", () => {
    const cluster = new Cluster();
    for (const spec of [["30080/tcp"], ["30080/tcp", "53/udp"], []]) {
      cluster.spec = spec;
      cluster.run(30);
      for (const id of [a, b, worker]) expect(cluster.node(id).ports.current).to.deep.equal(spec);
    }
  });

  for (const reader of [a, b]) {
    it(`never revert to an outdated list when only server ${reader} can read the API`, () => {
      const cluster = new Cluster();
      cluster.spec = ["80/tcp"];
      cluster.run(30);
      [cluster.readers, cluster.spec] = [[reader], []];
      for (const seconds of [30, 120]) {
        cluster.run(seconds);
        for (const id of [a, b, worker]) expect(cluster.node(id).history).to.deep.equal([["80/tcp"], []]);
      }
    });
  }

  it("stay as they are while the API is down, and only a server's valid response changes them", () => {
    const cluster = new Cluster();
    cluster.spec = ["80/tcp"];
    cluster.run(30);
    cluster.readers = [];
    cluster.run(120);
    const { sync, ports } = cluster.node(worker);
    const response = (list: string[]) => ({ topic: "open-ports/response", body: encodeCbor(list) });
    sync.receive("another worker" as NodeId, response(["81/tcp"]));
    sync.receive(a, response(["everything"]));
    expect(ports.current).to.deep.equal(["80/tcp"]);
    sync.receive(a, response(["82/tcp"]));
    expect(ports.current).to.deep.equal(["82/tcp"]);
  });

  describe("on disk", () => {
    let directory: string;
    beforeEach(async () => (directory = await mkdtemp(join(tmpdir(), "cluster-ports-"))));
    afterEach(() => rm(directory, { recursive: true }));

    async function restart(clusterId: string | undefined): Promise<ClusterPorts> {
      const ports = portsAt(join(directory, "open-ports.json"), clusterId);
      await ports.load();
      return ports;
    }

    it("survive a restart, open or closed, in the same cluster only", async () => {
      const ports = await restart("one");
      ports.set(["30080/tcp"]);
      await ports.save();
      expect((await restart("one")).current).to.deep.equal(["30080/tcp"]);
      for (const other of ["two", undefined]) expect((await restart(other)).current).to.deep.equal([]);
      ports.set([]);
      await ports.save();
      expect((await restart("one")).current).to.deep.equal([]);
    });

    it("are closed if the file is damaged", async () => {
      await writeFile(join(directory, "open-ports.json"), '{"clusterId":');
      expect((await restart("one")).current).to.deep.equal([]);
    });
  });
});
