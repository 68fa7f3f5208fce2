import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger } from "@cluster-os/std";
import { waitFor } from "@cluster-os/std/drivers";
import { findHyperkube } from "@cluster-os/tools/api-server";
import { expect } from "chai";
import { Etcd, KUBEADM_ETCD } from "../src/drivers/etcd/etcd.ts";
import { reclaimSpace } from "../src/drivers/etcd/reclaim-space.ts";
import { hasFreeSpace, isMemberHealthy, MemberStatus, membersOutOfSpace } from "../src/plan/etcd.ts";
import { freePorts } from "./free-ports.ts";
import { callEtcd, startEtcd, type EtcdProcess } from "./loopback-host.ts";

const { signal } = new AbortController();

describe("the health of etcd's members", () => {
  const status = (...errors: readonly string[]) => MemberStatus.parse({ header: { member_id: "7" }, errors });
  const cases = [
    { name: "a member without errors", errors: [], isHealthy: true, outOfRoom: [] },
    { name: "a member without a leader", errors: ["etcdserver: no leader"], isHealthy: false, outOfRoom: [] },
    {
      name: "a member that reports another's alarm",
      errors: ["memberID:8 alarm:CORRUPT "],
      isHealthy: true,
      outOfRoom: [],
    },
    { name: "a corrupt member", errors: ["memberID:7 alarm:CORRUPT "], isHealthy: false, outOfRoom: [] },
    {
      name: "a member that is out of space",
      errors: ["memberID:7 alarm:NOSPACE "],
      isHealthy: true,
      outOfRoom: ["7"],
    },
    {
      name: "a member that reports two others as out of space",
      errors: ["memberID:8 alarm:NOSPACE ", "memberID:9  alarm:NOSPACE"],
      isHealthy: true,
      outOfRoom: ["8", "9"],
    },
  ];
  for (const { name, errors, isHealthy: isHealthy, outOfRoom } of cases) {
    it(`${name} is ${isHealthy ? "healthy" : "unhealthy"}`, () => {
      expect(isMemberHealthy(status(...errors))).to.equal(isHealthy);
      expect(membersOutOfSpace(status(...errors))).to.deep.equal(outOfRoom);
    });
  }
});

describe("a real three-member etcd that is full", function () {
  this.timeout(180_000);
  let root: string;
  let members: readonly EtcdProcess[];
  let servers: readonly Etcd[];
  const processes: ReturnType<typeof startEtcd>[] = [];

  before(async function () {
    const found = await findHyperkube();
    if ("missing" in found) {
      console.log(`      skipped: ${found.missing}`);
      return this.skip();
    }
    root = await mkdtemp(join(tmpdir(), "etcd-full-"));
    const ports = await freePorts(6);
    members = ["a", "b", "c"].map((name, at) => ({
      name,
      client: ports[at * 2] as number,
      peer: ports[at * 2 + 1] as number,
    }));
    const options = { "quota-backend-bytes": String(8 * 1024 ** 2) };
    for (const member of members)
      processes.push(startEtcd(found.path, join(root, member.name), member, members, options));
    servers = await Promise.all(members.map(open));
    await waitFor(async () => (await write("first", 1)) === undefined, { what: "etcd", timeoutMs: 60_000 });
  });

  after(async () => {
    for (const process of processes) process.kill("SIGKILL");
    await Promise.all(processes);
    if (root) await rm(root, { recursive: true, force: true });
  });

  /** Opens the client that this member's server would use. */
  async function open({ client }: EtcdProcess): Promise<Etcd> {
    const host = {
      readFile: () => Promise.resolve("x"),
      request: async ({ url, body = "" }: { readonly url: string; readonly body?: string }) => {
        const response = await fetch(url, { method: "POST", body });
        return { status: response.status, body: await response.text() };
      },
      download: () => Promise.reject(new Error("nothing is downloaded here")),
    };
    return (await Etcd.open(host, { ...KUBEADM_ETCD, url: `http://127.0.0.1:${client}` })) as Etcd;
  }

  /** Writes a value of this size, and returns etcd's error message, or undefined on success. */
  async function write(key: string, kilobytes: number): Promise<unknown> {
    const value = Buffer.alloc(kilobytes * 1024, key).toString("base64");
    const { message } = await callEtcd((members[0] as EtcdProcess).client, "kv/put", {
      key: btoa(key),
      value,
    });
    return message;
  }

  async function fill(nextKey: () => string): Promise<void> {
    let rejection: unknown;
    for (let count = 0; rejection === undefined && count < 200; count += 1)
      rejection = await write(nextKey(), 200);
    expect(rejection).to.include("database space exceeded");
  }

  const reclaimOnAllServers = async (): Promise<void> => {
    for (const server of servers) await reclaimSpace(server, silentLogger, signal);
  };

  /** Reclaims space on each server again before the write, because members compact asynchronously. */
  const isWritable = async (): Promise<boolean> => {
    await reclaimOnAllServers();
    return (await write("after", 200)) === undefined;
  };

  it("has healthy members that all report the alarm", async () => {
    await fill(() => "always the same");
    for (const server of servers) {
      // Members apply the alarm asynchronously, and a second member may be full by then.
      const reportsAlarm = async (): Promise<boolean> => {
        const status = await server.status(signal);
        return status !== undefined && isMemberHealthy(status) && membersOutOfSpace(status).length > 0;
      };
      await waitFor(reportsAlarm, { what: "the alarm", timeoutMs: 60_000 });
    }
  });

  it("accepts writes again after the servers reclaim the space of old revisions", async () => {
    await waitFor(isWritable, { what: "a write", timeoutMs: 60_000 });
    for (const server of servers) {
      const status = await server.status(signal);
      expect(status && hasFreeSpace(status) && membersOutOfSpace(status)).to.deep.equal([]);
    }
  });

  it("stays full of live data until a client deletes some", async () => {
    let count = 0;
    const isFullOfKeys = async (): Promise<boolean> => {
      await fill(() => `key ${count++}`);
      await reclaimOnAllServers();
      return (await write("after", 1)) !== undefined;
    };
    // The first fill may include old revisions.
    await waitFor(isFullOfKeys, { what: "nothing left to free", timeoutMs: 60_000 });
    const all = { key: btoa("key "), range_end: btoa("key!") };
    await callEtcd((members[0] as EtcdProcess).client, "kv/deleterange", all);
    await waitFor(isWritable, { what: "a write", timeoutMs: 60_000 });
  });
});
