/** It needs root, dnsmasq, nft and curl. e2e/scenarios/netboot/offer.test.ts runs it. */
import { existsSync } from "node:fs";
import { chmod, mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir, uptime } from "node:os";
import { join } from "node:path";
import { NETBOOT_PORTS } from "@cluster-os/api";
import { parsePortRange, planFirewall } from "@cluster-os/firewall";
import { Nftables } from "@cluster-os/firewall/drivers";
import { waitFor, writeFileAtomic } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { execa } from "execa";
import { copyImage, extractPackages, packagesOfBundle, readImage, type Image } from "../src/drivers/files.ts";
import { withMedium } from "../src/drivers/medium.ts";
import { offerPath, reportPath, ServerReport, type Offer } from "../src/offer.ts";
import { readJson } from "../src/drivers/read-json.ts";
import { sha256, writeBundle, writeImage } from "./fixtures.ts";
import type { PxeReply, PxeRequest } from "./pxe-client.ts";

const NODE = [process.execPath, "--conditions=@cluster-os/source"];
const UNIT = join(import.meta.dirname, "../../../infra/systemd/cluster-os-netboot.service");
const [SERVER, PC] = ["192.0.2.1", "192.0.2.9"];
/** dnsmasq uses the name as a tag too. The interface is a veth, because the kernel may lack VLANs. */
const VLAN = "vlan20-abcdef";
const BASE = `http://${SERVER}:296`;

describe("network boot, with the real dnsmasq and firewall in private namespaces", function () {
  this.timeout(240_000);
  const [node, pc] = [`cos-netboot-${process.pid}-node`, `cos-netboot-${process.pid}-pc`];
  let [work, run] = ["", ""];
  let squashfs: Buffer;
  let offer: Offer;
  let server: ReturnType<typeof startServer> | undefined;

  const inside = (namespace: string, ...argv: string[]) =>
    execa("ip", ["netns", "exec", namespace, ...argv], { timeout: 120_000 });
  const curl = async (...args: string[]) =>
    (await inside(pc, "curl", "-q", "--silent", "--noproxy", "*", ...args)).stdout;
  const until = (what: string, check: () => boolean) =>
    waitFor(() => Promise.resolve(check()), { what, timeoutMs: 120_000, everyMs: 100 });
  const report = () => readJson(reportPath(run), ServerReport);
  const ports = () => readFile(join(run, "server/ports"), "utf8");
  const endAt = (endsAt: number) =>
    writeFileAtomic(offerPath(run), JSON.stringify({ ...offer, endsAt }), { mode: 0o644 });
  const pids = async () => (await execa("ip", ["netns", "pids", node])).stdout.split("\n").filter(Boolean);

  async function sendRequests(...requests: PxeRequest[]): Promise<Record<string, PxeReply>> {
    const client = join(import.meta.dirname, "pxe-client.ts");
    return JSON.parse((await inside(pc, ...NODE, client, JSON.stringify(requests))).stdout) as Record<
      string,
      PxeReply
    >;
  }

  /** Runs it with the capabilities that its unit allows. */
  function startServer(unit: string) {
    const allowed =
      /^CapabilityBoundingSet=(.*)$/m.exec(unit)?.[1]?.toLowerCase().replaceAll("cap_", ",+") ?? "";
    const limits = ["setpriv", "--no-new-privs", `--bounding-set=-all${allowed.replaceAll(" ", "")}`];
    const program = [
      ...NODE,
      join(import.meta.dirname, "../../../apps/cli/src/main.ts"),
      "netboot",
      "serve",
      run,
    ];
    return execa("ip", ["netns", "exec", node, ...limits, ...program], { reject: false });
  }

  async function launch(): Promise<void> {
    await endAt(uptime() + 3600);
    server = startServer(await readFile(UNIT, "utf8"));
    let failure: string | undefined;
    void server.then(({ stderr }) => (failure = stderr));
    await until("the server", () => report() !== undefined || failure !== undefined);
    expect(failure).to.equal(undefined);
  }

  before(async () => {
    work = await mkdtemp(join(tmpdir(), "netboot-"));
    await chmod(work, 0o755);
    run = join(work, "run");
    const [live, packages, loaders] = [join(work, "live"), join(work, "packages"), join(work, "ipxe")];
    squashfs = await writeImage(join(work, "stick/live"));
    await copyImage((await readImage(join(work, "stick/live"))) as Image, live);
    await writeBundle(work, "2", { "cluster-os": "2" });
    await extractPackages(
      (await packagesOfBundle(join(work, "last.bundle"), "2", ["cluster-os 2"]))!,
      packages,
    );
    await mkdir(loaders);
    for (const name of ["undionly.kpxe", "snponly.efi"])
      await writeFile(join(loaders, name), name.repeat(500));
    offer = {
      startedAt: 0,
      endsAt: 0,
      untilMs: 0,
      lans: [
        { interface: "eth1", address: "198.51.100.1", netmask: "255.255.255.0" },
        { interface: VLAN, address: SERVER, netmask: "255.255.255.0" },
      ],
      imageDirectory: live,
      packagesDirectory: packages,
      loadersDirectory: loaders,
      config: "clusterId: x\n",
      user: "nobody",
      summary: { warnings: [] },
    };
    for (const namespace of [node, pc]) await execa("ip", ["netns", "add", namespace]);
    const script = `ip link set lo up
      ip link add ${VLAN} up type veth peer name eth0 address 02:00:00:00:01:07 netns ${pc}; ip address add ${SERVER}/24 dev ${VLAN}
      ip link add eth1 up type veth peer name cni0; ip link set cni0 up
      ip address add 198.51.100.1/24 dev eth1; ip address add 10.112.0.1/24 dev cni0`;
    await inside(node, "sh", "-ec", script);
    await inside(pc, "sh", "-ec", "ip link set eth0 up; ip route add default dev eth0");
    const firewall = planFirewall({
      mode: "on",
      gossipPort: 8686,
      wireguardPort: 51820,
      sshPorts: [22],
      openPorts: [],
      clusterInterfaces: ["cos0", "cni0"],
      innerInterfaces: [],
      clusterNetworks: ["10.112.0.0/12"],
      netbootPorts: NETBOOT_PORTS.flatMap((port) => parsePortRange(port) ?? []),
    });
    await new Nftables({ namespace: node }).replace(firewall);
    await launch();
  });

  after(async () => {
    if (work === "") return;
    for (const pid of await pids().catch(() => [])) process.kill(Number(pid), "SIGKILL");
    for (const namespace of [node, pc]) await execa("ip", ["netns", "delete", namespace], { reject: false });
    await rm(work, { recursive: true });
  });

  it("offers no address, and only to x86 firmware that has none yet", async () => {
    const others = [undefined, 6, 10, 11, 16].map((architecture) => ({
      name: `other ${architecture}`,
      ...(architecture !== undefined && { architecture }),
      isExpected: false,
    }));
    const replies = await sendRequests(
      ...others,
      { name: "ARM iPXE", architecture: 11, isIpxe: true, isExpected: false },
      ...[0, 7, 9].map((architecture) => ({ name: `x86 ${architecture}`, architecture, isExpected: true })),
    );
    expect(replies).to.have.keys("x86 0", "x86 7", "x86 9");
    for (const { offeredAddress } of Object.values(replies)) expect(offeredAddress).to.equal("0.0.0.0");
    await until("three PCs", () => report()?.pcs.length === 3);
    expect(report()?.pcs.map(({ mac, stage }) => `${mac} ${stage}`)).to.include("02:00:00:00:01:07 offered");
  });

  it("names iPXE to the firmware, and the script on the same LAN to iPXE", async () => {
    await inside(pc, "ip", "address", "add", `${PC}/24`, "dev", "eth0");
    const menus = await sendRequests(
      { name: "firmware", architecture: 0, isExpected: true },
      { name: "ipxe", architecture: 0, isIpxe: true, isExpected: true },
    );
    const direct = { address: PC, server: SERVER, isExpected: true };
    const replies = await sendRequests(
      { name: "bios", architecture: 0, item: menus["firmware"]!.item!, ...direct },
      { name: "bios ipxe", architecture: 0, isIpxe: true, item: menus["ipxe"]!.item!, ...direct },
      { name: "uefi 7", architecture: 7, ...direct },
      { name: "uefi 9", architecture: 9, ...direct },
      { name: "uefi ipxe", architecture: 7, isIpxe: true, ...direct },
    );
    expect(Object.values(replies).map(({ nextServer, file }) => `${nextServer} ${file}`)).to.deep.equal(
      ["undionly.kpxe", `${BASE}/live/boot.ipxe`, "snponly.efi", "snponly.efi", `${BASE}/live/boot.ipxe`].map(
        (file) => `${SERVER} ${file}`,
      ),
    );
    for (const name of ["undionly.kpxe", "snponly.efi"])
      expect(await curl(`tftp://${SERVER}/${name}`)).to.equal(name.repeat(500));
  });

  it("serves the listed files and nothing else", async () => {
    expect(await curl(`${BASE}/live/boot.ipxe`)).to.equal(`#!ipxe\nkernel ${BASE}/live/vmlinuz from=${BASE}`);
    expect(await curl(`${BASE}/cluster-os.yaml`)).to.equal("clusterId: x");
    expect(await curl(`${BASE}/packages.json`)).to.include(sha256("cluster-os"));
    expect(await curl(`${BASE}/packages/cluster-os.deb`)).to.equal("cluster-os");
    const code = (...args: string[]) => curl("--path-as-is", "--write-out", "%{http_code}", ...args);
    for (const path of ["/", "/live/", "/live/find-medium.cpio", "/live/../run/offer.json", "/packages/%"])
      expect(await code(BASE + path), path).to.equal("404");
    expect(await code("--request", "PUT", `${BASE}/live/vmlinuz`)).to.equal("405");
  });

  it("serves several PCs at once, also after an aborted download and after the files have moved", async () => {
    await rm(offer.imageDirectory, { recursive: true });
    const url = `${BASE}/live/filesystem.squashfs`;
    await inside(pc, "sh", "-c", `curl -q --silent --noproxy '*' ${url} | head -c 1`);
    const copies = [1, 2, 3].map((number) => join(work, `copy-${number}`));
    await Promise.all(copies.map((path) => curl("--output", path, url)));
    for (const path of copies) expect(sha256(await readFile(path))).to.equal(sha256(squashfs));
    await until("the stage", () => report()?.pcs.at(-1)?.stage === "installing");
    expect(report()?.pcs.at(-1)).to.include({ mac: "02:00:00:00:01:07", address: PC });
  });

  it("runs without root, and listens neither for DNS nor to pods", async () => {
    expect(await pids()).to.have.length(2);
    for (const pid of await pids())
      expect(await readFile(`/proc/${pid}/status`, "utf8")).to.match(/^Uid:(\t65534){4}\nGid:(\t65534){4}$/m);
    const { stdout } = await inside(node, "ss", "--no-header", "--listening", "--numeric", "--tcp", "--udp");
    expect(stdout).to.not.match(/:53 |10\.112\.0\.1|127\.0\.0\.1|(0\.0\.0\.0|\*):(69|296) /);
    expect((await ports()).trim().split("\n")).to.deep.equal(NETBOOT_PORTS);
  });

  it("ends the offer on time, serves packages to an installing PC a little longer, and exits", async () => {
    await endAt(uptime());
    await until("the end of the offer", () => report()?.state === "finishing");
    expect([await ports(), (await pids()).length]).to.deep.equal(["296/tcp\n", 1]);
    expect(await curl(`${BASE}/packages/cluster-os.deb`)).to.equal("cluster-os");
    await endAt(uptime() - 1800);
    expect((await server)?.exitCode).to.equal(0);
    expect([report(), existsSync(join(run, "server/ports")), await pids()]).to.deep.equal([
      undefined,
      false,
      [],
    ]);
  });

  it("exits and closes the ports if dnsmasq dies", async () => {
    await writeImage(offer.imageDirectory);
    // systemd removes the directory after each run.
    await rm(run, { recursive: true });
    await launch();
    process.kill(Number((await pids()).find((pid) => Number(pid) !== server?.pid)), "SIGKILL");
    expect(await server)
      .to.include({ exitCode: 1 })
      .and.to.have.property("stderr")
      .that.includes("dnsmasq has exited");
    expect(existsSync(join(run, "server/ports"))).to.equal(false);
  });

  it("imports from the second partition of a disk image, and leaves nothing mounted", async () => {
    const disk = join(work, "stick.img");
    const script = `truncate -s 16M "$0"; printf '1MiB,1MiB\\n2MiB,\\n' | sfdisk -q "$0"
      mkfs.ext4 -qF -L COS-BOOT -E offset=2097152 -d "$1" "$0" 12M`;
    await execa("sh", ["-ec", script, disk, join(work, "stick")]);
    await withMedium(disk, async (image) => {
      expect(await readFile("/proc/self/mounts", "utf8")).to.not.include("cluster-os-medium-");
      await copyImage(image, join(work, "imported"));
    });
    expect(await readImage(join(work, "imported"))).to.include({ sha256: sha256(squashfs) });
  });
});
