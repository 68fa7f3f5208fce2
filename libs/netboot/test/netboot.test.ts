import { once } from "node:events";
import { existsSync } from "node:fs";
import { mkdir, mkdtemp, readdir, readFile, rm, stat, symlink, writeFile } from "node:fs/promises";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { NETBOOT_ADOPTED_MARKER, NETBOOT_NO_INSTALLER, NetbootStatus } from "@cluster-os/api";
import { ClusterConfigFile, parseConfigFile } from "@cluster-os/config";
import { describeError } from "@cluster-os/std";
import { expect } from "chai";
import { readImage, readPackages } from "../src/drivers/files.ts";
import type { NetbootHost } from "../src/drivers/host.ts";
import { createHttpServer, openRoutes } from "../src/drivers/http.ts";
import { Offer, offerPath, reportPath } from "../src/offer.ts";
import { lansOf } from "../src/plan.ts";
import { FIELD_KINDS, renderPublicConfig } from "../src/public-config.ts";
import { readJson } from "../src/drivers/read-json.ts";
import { readStatus } from "../src/drivers/read-status.ts";
import { withSighting } from "../src/sightings.ts";
import { start } from "../src/drivers/start.ts";
import { adoptInstaller } from "../src/drivers/adopt.ts";
import { lock } from "../src/drivers/lock.ts";
import { moveToShared } from "../src/drivers/store.ts";
import { writeBundle, writeImage } from "./fixtures.ts";

const CLUSTER_ID = "0123456789e0123456789012345678e1";
const NOW = Date.parse("2027-01-01T10:00:00Z");
const LAN = { interface: "eth0", address: "192.0.2.1", netmask: "255.255.255.0" };

describe("the config file that network boot serves", () => {
  it("has a decision for every field", () => {
    expect(FIELD_KINDS).to.have.all.keys(Object.keys(ClusterConfigFile.shape));
  });

  it("has the cluster and its public settings, and no secret", () => {
    const config = parseConfigFile(`joinKey: ${Buffer.alloc(32, 7).toString("base64")}
wifi: { ssid: home, password: wifi-secret }
users: [{ name: ada, password: user-secret }]
install: { erase: always }
expect: 1
vlan: 20
label: first
gossipPort: 9000
timeoutScale: 3
timeSources: []
seeds: ["[fe80::1%eth0]:9000"]
`);
    for (const clusterId of [CLUSTER_ID, "0".repeat(32), `${"1".repeat(30)}e1`])
      expect(parseConfigFile(renderPublicConfig(config, clusterId))).to.deep.equal({
        clusterId,
        gossipPort: 9000,
        patience: 3,
        timeSources: [],
        seeds: ["[fe80::1%eth0]:9000"],
      });
  });
});

describe("cluster-os netboot", () => {
  let work = "";
  let host: NetbootHost;
  let events: string[];
  let [seconds, isActive] = [0, false];
  const shared = (name = ""): string => join(work, "shared", name);
  const timing = { clock: { now: () => (seconds += 1) * 1000, wallTime: () => NOW }, pollMs: 0 };
  const begin = (change: Partial<NetbootHost> = {}, from?: string, duration = 3600) =>
    start({ ...host, ...change }, duration, from, timing);
  const failure = (attempt: Promise<unknown>) => attempt.then(() => "no error", describeError);
  const worker = { isServer: () => Promise.resolve(false) };
  const withoutShared = { sharedDirectory: () => Promise.resolve(undefined) };

  beforeEach(async () => {
    work = await mkdtemp(join(tmpdir(), "netboot-"));
    [events, isActive] = [[], false];
    for (const name of ["dnsmasq", "undionly.kpxe", "snponly.efi"]) await writeFile(join(work, name), "");
    const digests: Record<string, string> = {};
    host = {
      digests: () => Promise.resolve({ ...digests }),
      recordDigest: (set, digest) => Promise.resolve(void (digests[set] = digest)),
      conflictingServices: () => Promise.resolve([]),
      isServer: () => Promise.resolve(true),
      version: "2",
      run: join(work, "run"),
      state: join(work, "state"),
      localImage: join(work, "installer/live"),
      bundles: join(work, "releases"),
      loaders: work,
      dnsmasq: join(work, "dnsmasq"),
      user: "nobody",
      log: () => undefined,
      uptime: () => 100,
      lans: () => [LAN],
      pluggedMedium: () => undefined,
      sharedDirectory: () => Promise.resolve(shared()),
      freeBytes: () => Promise.resolve(1e12),
      installedPackages: () => Promise.resolve(["cluster-os 2", "cluster-os-kubernetes 1"]),
      isOlder: (one, than) => Promise.resolve(one < than),
      config: () => Promise.resolve({}),
      clusterId: () => Promise.resolve(CLUSTER_ID),
      isFirewallOpen: () => Promise.resolve(true),
      unit: {
        isActive: () => Promise.resolve(isActive),
        start: async () => {
          events.push("start");
          isActive = true;
          await mkdir(join(host.run, "server"));
          await writeFile(reportPath(host.run), JSON.stringify({ state: "on", pcs: [] }));
        },
        stop: () => ((isActive = false), rm(host.run, { recursive: true, force: true })),
        stopStore: () => Promise.resolve(),
        output: () => Promise.resolve("port 67 is in use"),
      },
    };
  });

  afterEach(() => rm(work, { recursive: true }));

  it("serves the local copy, and shows the offer only while it is current", async () => {
    await writeImage(host.localImage, { release: "2" });
    await begin(withoutShared);
    const status = NetbootStatus.parse(await readStatus(host, NOW));
    expect(status).to.deep.include({
      state: "on",
      until: "2027-01-01T11:00:00Z",
      version: "2",
      source: "local",
      pcs: [],
      addresses: [{ interface: "eth0", address: "192.0.2.1" }],
    });
    expect((await readStatus(host, NOW + 86_400_000)).until, "the clock was set").to.equal(
      "2027-01-02T11:00:00Z",
    );
    expect((await readStatus({ ...host, lans: () => [] }, NOW)).warnings.join()).to.include(
      "no longer has the address",
    );
    expect((await readStatus({ ...host, uptime: () => 3701 }, NOW)).state).to.equal("off");
    isActive = false;
    expect((await readStatus(host, NOW)).state).to.equal("off");
  });

  it("sets a new end without a restart, unless the offer changes or exceeds a day", async () => {
    await writeImage(host.localImage, { release: "2" });
    await begin();
    await begin({}, undefined, 60);
    expect([events.length, readJson(offerPath(host.run), Offer)?.endsAt]).to.deep.equal([1, 160]);
    await begin({ uptime: () => 110 }, undefined, 86_400);
    await begin({ lans: () => [{ ...LAN, address: "192.0.2.2" }] });
    expect(events).to.have.length(3);
  });

  it("explains why it cannot start, and leaves nothing running", async () => {
    expect(await failure(begin({ dnsmasq: "/none", loaders: "/none" }))).to.include(
      "recommends dnsmasq-base ipxe",
    );
    expect(await failure(begin({ lans: () => [] }))).to.include("no IPv4 address");
    expect(await failure(begin({ clusterId: () => Promise.resolve(undefined) }))).to.include(
      "not in a cluster",
    );
    expect(await failure(begin())).to.match(/no installer to offer[^]*--from/);
    expect(await failure(begin({}, join(work, "none")))).to.include("does not exist");
    expect(await failure(begin({}, join(work, "dnsmasq")))).to.include("no volume labeled COS-BOOT");
    await writeImage(join(work, "old"));
    await rm(join(work, "old/boot.ipxe"));
    expect(await failure(begin({}, join(work, "old")))).to.include("its release has no network boot");
    await writeImage(host.localImage);
    const dying = { ...host.unit, start: () => Promise.resolve() };
    expect(await failure(begin({ unit: dying }))).to.include("port 67 is in use");
    expect(await failure(begin({ isFirewallOpen: () => Promise.resolve(false) }))).to.include(
      "the firewall has not",
    );
    expect(isActive).to.equal(false);
  });

  it("imports a plugged-in stick, locally if shared storage has no room, and keeps the last one if it is damaged", async () => {
    const stick = join(work, "stick");
    const squashfs = await writeImage(join(stick, "live"), { release: "2" });
    const freeBytes = (directory: string) => Promise.resolve(directory === shared() ? 1e7 : 1e12);
    await begin({ pluggedMedium: () => stick, freeBytes });
    expect((await readStatus(host, NOW)).source).to.equal("local");
    expect(await failure(begin({ freeBytes: () => Promise.resolve(1e7) }, stick))).to.include("too full");
    await begin({}, stick);
    expect([(await readStatus(host, NOW)).source, existsSync(host.localImage)]).to.deep.equal([
      "shared",
      false,
    ]);
    await writeFile(join(stick, "live/filesystem.squashfs"), squashfs.fill(0));
    expect(await failure(begin({}, stick))).to.include("wrong checksum");
    expect(await readdir(shared())).to.have.members(["live", "lock"]);
    expect(await readImage(shared("live"))).to.include({ builtAt: 1 });
  });

  it("adds the installed packages of the last bundle to an older image, or warns", async () => {
    await writeImage(host.localImage, { release: "1" });
    await begin();
    expect((await readStatus(host, NOW)).warnings.join()).to.include(
      "PCs get version 1, but the cluster runs 2",
    );
    await writeBundle(host.bundles, "2", {
      "cluster-os": "2",
      "cluster-os-kubernetes": "2",
      "cluster-os-k3s": "2",
      libc6: "2",
    });
    await begin();
    expect(await readStatus(host, NOW)).to.deep.include({ version: "2", warnings: [] });
    const index = await readPackages(readJson(offerPath(host.run), Offer)?.packagesDirectory ?? "");
    expect(index?.packages.map(({ file }) => file)).to.deep.equal(["cluster-os.deb", "libc6.deb"]);
    await writeImage(host.localImage, { release: "3" });
    await begin();
    expect((await readStatus(host, NOW)).warnings.join()).to.match(/version 3.*upgrade the cluster first/);
  });

  describe("store", () => {
    it("moves the image and the packages to shared storage, for root only", async () => {
      await writeImage(host.localImage, { release: "1" });
      await writeBundle(host.bundles, "2", { "cluster-os": "2" });
      await moveToShared(host);
      expect([existsSync(host.localImage), (await stat(shared())).mode & 0o777]).to.deep.equal([
        false,
        0o700,
      ]);
      expect(await readdir(host.state)).to.include("last.bundle-2.stored");
      await begin({ bundles: "/none" });
      expect(await readStatus(host, NOW)).to.include({ version: "2", source: "shared" });
    });

    it("keeps the local copy without shared storage, without room, and while another node copies", async () => {
      await writeImage(host.localImage);
      await moveToShared({ ...host, ...withoutShared });
      await moveToShared({ ...host, freeBytes: () => Promise.resolve(1e7) });
      await using _other = await lock(shared(), 0);
      await moveToShared(host);
      expect([existsSync(host.localImage), await readdir(shared())]).to.deep.equal([true, ["lock"]]);
    });

    it("keeps the newest intact image, and deletes the other copies", async () => {
      for (const builtAt of [5, 5, 3, 7, 9]) {
        const squashfs = await writeImage(host.localImage, { builtAt });
        if (builtAt === 9)
          await writeFile(join(host.localImage, "filesystem.squashfs"), squashfs.fill(0, 100));
        await moveToShared(host);
        expect(await readImage(shared("live"))).to.include({ builtAt: builtAt < 7 ? 5 : 7 });
        expect(await readdir(join(host.localImage, ".."))).to.deep.equal([]);
      }
    });
  });

  it("refuses to start while a Service has one of its ports", async () => {
    await writeImage(host.localImage);
    const conflictingServices = () => Promise.resolve(["user-ada/tftp (69/udp)"]);
    expect(await failure(begin({ conflictingServices }))).to.include("user-ada/tftp (69/udp)");
    expect(events).to.deep.equal([]);
  });

  describe("with shared storage that other nodes can change", () => {
    const link = async (name: string, target: string): Promise<void> => {
      await rm(shared(name), { recursive: true });
      await symlink(join(work, target), shared(name));
    };

    beforeEach(async () => {
      await writeImage(host.localImage, { release: "1" });
      await writeBundle(host.bundles, "2", { "cluster-os": "2" });
      await moveToShared(host);
      await mkdir(join(work, "private"));
      await writeFile(join(work, "private/key"), "secret");
    });

    it("does not offer the target of a link", async () => {
      await link("live/vmlinuz", "private/key");
      expect(await failure(begin())).to.include("no installer to offer");
    });

    for (const [name, target] of Object.entries({ lock: "private/key", ".": "private" })) {
      it(`does not write through a link at "${name}"`, async () => {
        await link(name, target);
        const result = await failure(moveToShared(host));
        expect(await readFile(join(work, "private/key"), "utf8")).to.equal("secret");
        expect(await readdir(join(work, "private"))).to.deep.equal(["key"]);
        expect(result).to.include(shared(name));
      });
    }

    it("refuses a changed installer, and a server with its own copy repairs it", async () => {
      await writeFile(shared("live/initrd.img"), "forged");
      expect(await failure(begin())).to.include("has changed since a server stored it");
      await writeImage(host.localImage);
      await moveToShared(host);
      await begin(worker);
      expect((await readStatus(host, NOW)).source).to.equal("shared");
    });

    it("takes changed packages from its own bundle instead", async () => {
      await writeFile(shared("packages/cluster-os.deb"), "forged");
      await begin();
      expect(readJson(offerPath(host.run), Offer)?.packagesDirectory).to.equal(join(host.state, "packages"));
    });

    it("sends nothing of a file that changes during the offer", async () => {
      await begin();
      const routes = await openRoutes(readJson(offerPath(host.run), Offer)!);
      await using server = createHttpServer(routes, () => undefined).listen(0, "127.0.0.1");
      await once(server, "listening");
      const get = (path: string) =>
        fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}/${path}`).then(
          (reply) => reply.text(),
          () => "aborted",
        );
      for (const [path, content] of Object.entries({
        "live/vmlinuz": "kernel",
        "packages/cluster-os.deb": "cluster-os",
      })) {
        expect(await get(path)).to.equal(content);
        await writeFile(shared(path), content.toUpperCase());
        expect(await get(path)).to.equal("aborted");
      }
      for (const route of routes.values()) if ("close" in route) await route.close();
    });

    it("lets a worker delete its copy of the stored installer, but not store another", async () => {
      for (const builtAt of [1, 2]) {
        await writeImage(host.localImage, { builtAt });
        await moveToShared({ ...host, ...worker });
        expect(existsSync(host.localImage)).to.equal(builtAt === 2);
      }
      expect(await readImage(shared("live"))).to.include({ builtAt: 1 });
    });

    it("offers only its own copy while the Kubernetes API is down", async () => {
      const down = () => Promise.reject(new Error("no response"));
      await writeImage(host.localImage, { builtAt: 0 });
      await begin({ digests: down, conflictingServices: down });
      expect((await readStatus(host, NOW)).source).to.equal("local");
    });
  });

  describe("with an installer that 0.2.0 stored", () => {
    const isSettled = (): boolean => existsSync(join(host.state, NETBOOT_ADOPTED_MARKER));
    beforeEach(() => writeImage(shared("live"), { release: "1" }));

    for (const [name, adopt] of Object.entries({
      adopt: adoptInstaller,
      store: moveToShared,
      start: () => begin(),
    })) {
      it(`offers it on any node after a server's "${name}", and adopts no later change`, async () => {
        await writeBundle(host.bundles, "2", { "cluster-os": "2" });
        await adopt(host);
        await begin(worker);
        expect(await readStatus(host, NOW)).to.include({ source: "shared", version: "2" });
        await writeImage(shared("live"), { builtAt: 2 });
        await adoptInstaller(host);
        expect(await failure(begin())).to.include("has changed");
      });
    }

    it("decides nothing on a worker, or during an outage of shared storage", async () => {
      await adoptInstaller({ ...host, ...worker });
      expect(await failure(begin(worker))).to.include("try again in a few minutes");
      const answers = [undefined, shared("gone")];
      const failing = { ...host, sharedDirectory: () => Promise.resolve(answers.shift()) };
      await adoptInstaller(failing);
      expect(await failure(adoptInstaller(failing))).to.include("does not respond");
      expect([await host.digests(), isSettled()]).to.deep.equal([{}, false]);
      await adoptInstaller(host);
      expect(isSettled()).to.equal(true);
    });

    for (const [name, prepare] of Object.entries({
      "a new cluster": () => host.recordDigest("live", NETBOOT_NO_INSTALLER),
      "an empty store": () => rm(shared(), { recursive: true }),
      "a wrong checksum": () => writeFile(shared("live/filesystem.squashfs"), "damage", { flag: "r+" }),
      "a link": async () => {
        await rm(shared("live/vmlinuz"));
        await symlink("initrd.img", shared("live/vmlinuz"));
      },
    })) {
      it(`adopts nothing with ${name}, then or later, but accepts an import`, async () => {
        await prepare();
        await adoptInstaller(host);
        await rm(shared(), { recursive: true });
        await writeImage(shared("live"));
        expect(await failure(begin())).to.include("no server stored it");
        await begin({}, shared("live"));
        expect(await failure(begin(worker))).to.equal("no error");
      });
    }

    it("trusts the server's own copy of the same image instead", async () => {
      await writeImage(host.localImage, { release: "1" });
      await writeFile(shared("live/vmlinuz"), "forged");
      await moveToShared(host);
      expect(await readFile(shared("live/vmlinuz"), "utf8")).to.equal("kernel");
    });

    it("keeps offering what a worker imports, on that worker", async () => {
      await writeImage(join(work, "stick"), { release: "2", builtAt: 2 });
      await begin(worker, join(work, "stick"));
      await moveToShared({ ...host, ...worker });
      await begin(worker);
      expect(await readStatus(host, NOW)).to.include({ source: "local", version: "2" });
      expect(await readImage(shared("live"))).to.include({ builtAt: 1 });
    });
  });

  it("uses one address of each LAN interface", () => {
    const v4 = (address: string, netmask = LAN.netmask) => ({
      family: "IPv4" as const,
      address,
      netmask,
      internal: false,
    });
    const interfaces = {
      eth0: [v4("169.254.1.1"), v4("192.0.2.50", "255.255.255.255"), v4(LAN.address), v4("192.0.2.51")],
      "eth0:1": [v4("192.0.2.52")],
      eth1: [],
      cos0: [v4("10.86.0.1")],
    };
    expect(lansOf(interfaces, (name) => name !== "cos0")).to.deep.equal([LAN]);
    expect(lansOf({ eth0: [], "vlan20-abcdef": [v4(LAN.address)] }, () => true)).to.deep.equal([
      { ...LAN, interface: "vlan20-abcdef" },
    ]);
  });

  it("lists a bounded number of PCs", () => {
    const seen = Array.from({ length: 300 }, (_, mac) => ({
      mac: `${mac}`,
      stage: "offered" as const,
      seenAt: "",
    }));
    expect([...seen, ...seen.slice(-3)].reduce(withSighting, [])).to.deep.equal(seen.slice(-256));
  });
});
