import { mkdir, mkdtemp, rm, stat, utimes, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect } from "chai";
import { readFallbackPool } from "../src/drivers/fallback-pool.ts";
import { saveClock } from "../src/drivers/save-clock.ts";
import { mayServeTime, renderConfig } from "../src/index.ts";

const HOUR_MS = 3_600_000;

describe("mayServeTime", () => {
  for (const [name, otherServers, offsetsMs, waitedMs, expected] of [
    ["the only server serves at once", 0, [], 0, true],
    ["a server that agrees serves at once", 2, [300, -300], 0, true],
    ["a server waits for the others to respond", 2, [], 29_000, false],
    ["a server that is left alone serves", 2, [], 30_000, true],
    ["a clock that is ahead follows first", 2, [HOUR_MS, HOUR_MS], 29_000, false],
    ["the latest clock is served when no other server serves", 2, [HOUR_MS, 0], 30_000, true],
    ["a clock that is behind waits longer", 2, [-HOUR_MS, 0], 299_000, false],
    ["a clock that never catches up is served in the end", 2, [-HOUR_MS], 300_000, true],
  ] as const)
    it(name, () => expect(mayServeTime({ otherServers, offsetsMs, waitedMs })).to.equal(expected));
});

describe("chrony's configuration", () => {
  it("has no leapseclist, which chrony 4.5 rejects", () =>
    expect(renderConfig(undefined)).to.not.include("leapseclist"));
});

describe("the time files of a node", () => {
  const CONTAINER = "CapBnd:\t0000000000000001\n";
  let root = "";
  const put = async (path: string, text: string) => {
    await mkdir(dirname(join(root, path)), { recursive: true });
    await writeFile(join(root, path), text);
  };
  beforeEach(async () => {
    root = `${await mkdtemp(join(tmpdir(), "time-"))}/`;
    await put("proc/1/status", "CapBnd:\t000001ffffffffff\n");
    await put("proc/net/route", "Iface\tDestination\tGateway\neth0\t00000000\t0101A8C0\n");
    await put("etc/chrony/cluster-os.pool", "pool.example.org\n");
    await put("etc/chrony/sources.d/cluster-os.sources", "server 10.86.0.2\n");
  });
  afterEach(() => rm(root, { recursive: true }));

  it("name the pool", async () => expect(await readFallbackPool(root)).to.equal("pool.example.org"));

  it("name no pool on an upgraded node", async () => {
    await rm(join(root, "etc/chrony/cluster-os.pool"));
    expect(await readFallbackPool(root)).to.equal(undefined);
  });

  for (const [name, path, text] of [
    ["in a container", "proc/1/status", CONTAINER],
    ["without a default route", "proc/net/route", "eth0\t0001A8C0\t00000000\n"],
    ["beside a site's source", "etc/chrony/sources.d/site.sources", "server 10.0.0.1\n"],
    ["beside a source from dhclient", "run/chrony-dhcp/eth0.sources", "server 10.0.0.1 iburst\n"],
  ] as const) {
    it(`name no pool ${name}`, async () => {
      await put(path, text);
      expect(await readFallbackPool(root)).to.equal(undefined);
    });
  }

  it("record the current time, also over a later one", async () => {
    const epoch = join(root, "usr/lib/clock-epoch");
    await put("usr/lib/clock-epoch", "");
    const { mtimeMs: created } = await stat(epoch);
    const future = new Date(created + 24 * HOUR_MS);
    await utimes(epoch, future, future);
    await saveClock(root);
    expect((await stat(epoch)).mtimeMs).to.be.within(created, future.getTime() - HOUR_MS);
  });
});
