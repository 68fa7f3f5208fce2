import { createHash } from "node:crypto";
import { mkdtemp, readFile, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { seededRng, silentLogger } from "@cluster-os/std";
import { systemClock, waitFor } from "@cluster-os/std/drivers";
import { findHyperkube } from "@cluster-os/tools/api-server";
import { expect } from "chai";
import type { Distribution } from "../src/index.ts";
import { kubeadmDistribution } from "../src/drivers/index.ts";
import { REVISION_BUMP } from "../src/plan/restore.ts";
import { CONTROL_PLANE_PODS, PATHS, ARCHIVE_DIRECTORY } from "../src/settings.ts";
import { nodeName, placement } from "./fixtures.ts";
import { freePorts } from "./free-ports.ts";
import { callEtcd, LoopbackHost, prepareDirectory, startEtcd, type EtcdProcess } from "./loopback-host.ts";

const { signal } = new AbortController();
const base64 = (text: string): string => Buffer.from(text).toString("base64");

describe("restoring a real etcd that lost its quorum", function () {
  this.timeout(120_000);
  let root: string;
  let host: LoopbackHost;
  let distribution: Distribution;
  let port: number;
  let clients: readonly number[];
  const others: ReturnType<typeof startEtcd>[] = [];

  const put = (key: string, value: string) =>
    callEtcd(port, "kv/put", { key: base64(key), value: base64(value) });
  const get = async (key: string, revision?: number) => {
    const response = (await callEtcd(port, "kv/range", {
      key: base64(key),
      ...(revision && { revision }),
    })) as {
      header?: { revision: string };
      kvs?: { value: string }[];
      message?: string;
    };
    return {
      revision: Number(response.header?.revision ?? 0),
      value: response.kvs?.[0] && Buffer.from(response.kvs[0].value, "base64").toString("utf8"),
      error: response.message,
    };
  };

  /** Makes the surviving member the leader. */
  async function electSurvivor(): Promise<void> {
    const { header } = (await callEtcd(port, "maintenance/status", {})) as { header: { member_id: string } };
    const isLeader = async (): Promise<boolean> => {
      for (const client of clients)
        await callEtcd(client, "maintenance/transfer-leadership", { targetID: header.member_id });
      return (await callEtcd(port, "maintenance/status", {}))["leader"] === header.member_id;
    };
    await waitFor(isLeader, { what: "its election", timeoutMs: 30_000 });
  }

  before(async function () {
    const found = await findHyperkube();
    if ("missing" in found) {
      console.log(`      skipped: ${found.missing}`);
      return this.skip();
    }
    root = await mkdtemp(join(tmpdir(), "restore-"));
    const ports = await freePorts(6);
    const members = [1, 2, 3].map((index): EtcdProcess => ({
      name: nodeName(index),
      client: ports[index * 2 - 2] as number,
      peer: ports[index * 2 - 1] as number,
    }));
    const [own, ...rest] = members as [EtcdProcess, EtcdProcess, EtcdProcess];
    port = own.client;
    clients = members.map(({ client }) => client);
    const pki = ["ca.crt", "healthcheck-client.crt", "healthcheck-client.key"];
    await prepareDirectory(root, {
      ...Object.fromEntries(CONTROL_PLANE_PODS.map((pod) => [`${PATHS.manifests}/${pod}.yaml`, pod])),
      ...Object.fromEntries(pki.map((name) => [`${PATHS.etcdPki}/${name}`, "x"])),
      [PATHS.caCertificate]: "x",
      [PATHS.placement]: JSON.stringify({ ...placement(1), meshAddress: "127.0.0.1" }),
    });
    host = new LoopbackHost(root, found.path, own);
    host.adopt(startEtcd(found.path, host.at(PATHS.etcdDirectory), own, members));
    for (const member of rest) others.push(startEtcd(found.path, join(root, member.name), member, members));
    distribution = kubeadmDistribution({
      host,
      clock: systemClock,
      rng: seededRng(1),
      logger: silentLogger,
      meshInterface: "cos0",
    });
    await waitFor(async () => "header" in (await put("before", "committed")), {
      what: "etcd",
      timeoutMs: 60_000,
    });
  });

  after(async () => {
    await host?.stop();
    for (const etcd of others) etcd.kill("SIGKILL");
    await Promise.all(others);
    if (root) await rm(root, { recursive: true, force: true });
  });

  let lastRevision = 0;

  it("saves a snapshot that ends with its hash, with mode 0600", async () => {
    await distribution.snapshot("/snapshots/first", signal);
    const content = await readFile(host.at("/snapshots/first"));
    const hash = createHash("sha256").update(content.subarray(0, -32)).digest();
    expect(content.subarray(-32).equals(hash)).to.equal(true);
    expect((await stat(host.at("/snapshots/first"))).mode & 0o777).to.equal(0o600);
  });

  it("restores from the survivor's data: keeps all writes and compacts the old revisions", async () => {
    await put("after", "the snapshot");
    lastRevision = (await get("before")).revision;
    await electSurvivor();
    for (const etcd of others) etcd.kill("SIGSTOP");
    // This write reaches the survivor's log, but no other member is left to commit it.
    await put("last", "uncommitted").catch(() => undefined);
    for (const etcd of others) etcd.kill("SIGKILL");
    await Promise.all(others);
    await distribution.restore({ id: "1000000", source: { kind: "own" } }, signal);
    expect(await get("before")).to.include({ value: "committed" });
    expect(await get("after")).to.include({ value: "the snapshot" });
    expect(await get("last")).to.include({ value: "uncommitted" });
    expect((await get("before")).revision).to.be.at.least(lastRevision + REVISION_BUMP);
    expect((await get("before", lastRevision)).error).to.include("compacted");
    const { members } = (await callEtcd(port, "cluster/member/list", {})) as { members: { name: string }[] };
    expect(members.map(({ name }) => name)).to.deep.equal([nodeName(1)]);
    expect(await put("now", "it writes again")).to.have.property("header");
  });

  it("archives the previous data completely", async () => {
    const [stamp] = await host.list(ARCHIVE_DIRECTORY);
    expect(await host.list(`${ARCHIVE_DIRECTORY}/${stamp}/etcd/member`)).to.include.members(["snap", "wal"]);
  });

  it("does nothing when called again with the same ID", async () => {
    const { revision } = await get("now");
    await distribution.restore({ id: "1000000", source: { kind: "own" } }, signal);
    expect((await get("now")).revision).to.equal(revision);
  });

  it("restores from a snapshot, which drops later writes", async () => {
    const source = { kind: "snapshot", path: "/var/lib/first" } as const;
    await host.move("/snapshots/first", source.path);
    await distribution.restore({ id: "2000000", source }, signal);
    expect(await get("before")).to.include({ value: "committed" });
    expect((await get("after")).value).to.equal(undefined);
  });

  it("rejects a corrupt snapshot and loses no data", async () => {
    await host.writeFile("/var/lib/broken", "not a snapshot", 0o600);
    const source = { kind: "snapshot", path: "/var/lib/broken" } as const;
    const error = await distribution
      .restore({ id: "3000000", source }, signal)
      .catch((failure: unknown) => failure);
    expect(String(error)).to.include("etcdutl snapshot status");
    expect(await get("before")).to.include({ value: "committed" });
  });

  it("reports damaged data without moving it, and restores from a snapshot instead", async () => {
    const before = await host.list(ARCHIVE_DIRECTORY);
    // Stop etcd first, or it would repair the file from memory.
    await host.stop();
    // Zero both of the database's meta pages.
    await host.patchFile(`${PATHS.etcdDirectory}/member/snap/db`, () => ({
      offset: 0,
      bytes: new Uint8Array(8192),
    }));
    for (let time = 0; time < 2; time += 1) {
      const own = { id: "4000000 own", source: { kind: "own" } } as const;
      expect(await distribution.restore(own, signal).catch(String)).to.include("damaged and cannot be read");
    }
    expect(await host.list(ARCHIVE_DIRECTORY)).to.deep.equal(before);
    const source = { kind: "snapshot", path: "/var/lib/first" } as const;
    await distribution.restore({ id: "4000000 first", source }, signal);
    expect(await get("before")).to.include({ value: "committed" });
  });
});
