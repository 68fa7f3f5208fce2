import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { MPI_PORTS } from "@cluster-os/api";
import { LAN_TABLE, planFirewall } from "@cluster-os/firewall";
import { Nftables } from "@cluster-os/firewall/drivers";
import { agreementKeyFromPrivate, type AgreementKey } from "@cluster-os/identity";
import { desiredMesh, planDevice, planLink } from "@cluster-os/mesh";
import { IpLink, UserspaceWireGuard } from "@cluster-os/mesh/drivers";
import { ip, SOCKET_DIRECTORY, type LanHost } from "@cluster-os/mesh/testing";
import { silentLogger } from "@cluster-os/std";
import { expect } from "chai";
import { planTranslation } from "../../src/lan/plan.ts";
import { LanTable } from "../../src/lan/table.ts";

const addressPlan = { mesh: "10.86.0.0/16", services: "10.87.0.0/16", pods: "10.112.0.0/12" };
const SOCKETS = readFileSync(join(import.meta.dirname, "sockets.py"), "utf8");
const wireGuard = new UserspaceWireGuard({
  socketFolder: SOCKET_DIRECTORY,
  publicKeyOf: (privateKey) => agreementKeyFromPrivate(privateKey).publicKey,
});
export const USER = 10_000;
export const PORTS = { wildcard: 8786, bound: 8787, ssh: 22, hub: 443, open: 9100, mpi: MPI_PORTS.first };

export interface Call {
  readonly protocol?: "tcp" | "udp";
  readonly uid?: number;
  readonly bytes?: number;
  readonly seconds?: number;
  readonly source?: string;
}

/** A network namespace with the real mesh, the real firewall and servers on {@link PORTS}. */
export class Node {
  readonly host: LanHost;
  readonly index: number;
  readonly address: string;
  readonly key: AgreementKey;
  readonly table: LanTable;

  constructor(host: LanHost, index: number) {
    this.host = host;
    this.index = index;
    this.address = `192.0.2.${index}`;
    this.key = agreementKeyFromPrivate(new Uint8Array(32).fill(0x40 + index));
    this.table = new LanTable(new Nftables({ table: LAN_TABLE, namespace: host.namespace }), silentLogger);
  }

  run(command: string, ...args: readonly string[]): Promise<string> {
    return ip("netns", "exec", this.host.namespace, ...command.split(" "), ...args);
  }

  /**
   * All addresses come first. A handshake for a missing one would wait for ARP, and arrive just as that node sends its own. Handshakes
   * that cross stall wireguard-go until one is repeated.
   */
  static async startAll(all: readonly Node[]): Promise<void> {
    for (const node of all) await node.run(`ip address add ${node.address}/24 dev eth0`);
    for (const node of all) await node.#start(all);
  }

  async #start(all: readonly Node[]): Promise<void> {
    const { namespace, device } = this.host;
    const own = { addressPlan, selfIndex: this.index };
    const peers = all.map(({ index, key, address }) => ({
      index,
      wireguardKey: key.publicKey,
      endpoint: `${address}:51820`,
    }));
    const mesh = desiredMesh({ ...own, ...this.key, peers, unheard: [], listenPort: 51820 });
    await wireGuard.configure(
      device,
      planDevice(await wireGuard.get(device), mesh, Date.now(), undefined) ?? expect.fail(),
    );
    const link = new IpLink({ namespace });
    for (const action of planLink(await link.observe(device), { ...own, mtu: 1420 }))
      await link.act(device, action);
    const firewall = planFirewall({
      mode: "on",
      gossipPort: 8686,
      wireguardPort: 51820,
      sshPorts: [PORTS.ssh],
      openPorts: [{ protocol: "tcp", first: PORTS.open, last: PORTS.open }],
      frontDoorPorts: [{ protocol: "tcp", first: PORTS.hub, last: PORTS.hub }],
      mpi: { ports: MPI_PORTS, peers: all.map(({ address }) => address) },
      clusterInterfaces: [device],
      innerInterfaces: [],
      clusterNetworks: Object.values(addressPlan),
    });
    await new Nftables({ namespace }).replace(firewall);
    await this.run(
      "nft",
      `table ip wire { chain out {
        type filter hook postrouting priority 500; oifname eth0 meta l4proto { tcp, udp } th dport != 51820 counter;
      }; }`,
    );
    await this.#serve(
      USER,
      `0.0.0.0:${PORTS.wildcard}`,
      `${this.address}:${PORTS.bound}`,
      `${this.address}:${PORTS.mpi}`,
    );
    await this.#serve(0, ...[PORTS.ssh, PORTS.hub, PORTS.open].map((port) => `0.0.0.0:${port}`));
  }

  translate(peers: readonly Node[]): Promise<void> {
    const desired = planTranslation({
      config: {},
      addressPlan,
      selfIndex: this.index,
      address: this.address,
      indexes: [1, 2, 3],
      claims: peers.map(({ index, address }) => ({ index, address, name: "peer", problem: undefined })),
      sshPorts: [PORTS.ssh],
      openPorts: [`${PORTS.open}/tcp`],
    });
    return this.table.reconcile(desired && { ...desired, meshInterface: this.host.device });
  }

  /** Returns the client's address as the server saw it, or "unreachable". */
  call(address: string, port: number, call: Call = {}): Promise<string> {
    const { protocol = "tcp", uid = USER, bytes = 10, seconds = 30, source = "0.0.0.0:0" } = call;
    return ip(...this.#python(uid), protocol, `${address}:${port}`, `${bytes}`, `${seconds}`, source);
  }

  /** Counts the TCP and UDP packets that this node has sent on the LAN outside of WireGuard. */
  async plainPackets(): Promise<number> {
    return Number(/packets (\d+)/.exec(await this.run("nft list table ip wire"))?.[1]);
  }

  /** The server is killed with its namespace. */
  async #serve(uid: number, ...endpoints: readonly string[]): Promise<void> {
    const server = spawn("ip", [...this.#python(uid), "serve", ...endpoints], {
      stdio: ["pipe", "pipe", "inherit"],
    });
    await once(server.stdout, "data");
  }

  #python(uid: number): readonly string[] {
    return [
      "netns",
      "exec",
      this.host.namespace,
      "setpriv",
      `--reuid=${uid}`,
      "/usr/bin/python3",
      "-ISc",
      SOCKETS,
    ];
  }
}
