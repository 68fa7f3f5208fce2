import { execa } from "execa";
import type { Captured } from "../src/cluster/hosts.ts";
import { FakeMachine, NAMES, nodeStatus } from "./support.ts";

let pairs = 0;

/** The programs of the firewall check. They run for real; the rest of doctor gets no output. */
const REAL = /^(perl|nsenter|nft|ip6?tables-\w+-save|ping -n -q -c 1|ip -oneline) ?/;

/** A node whose network is a namespace: `eth0` and `cos0` lead to the other node, and `cni0` has one pod. */
export class NamespaceNode extends FakeMachine {
  readonly namespace: string;

  constructor(number: number, namespace: string, family: "ipv4" | "link-local") {
    const other = 3 - number;
    const endpoint = family === "ipv4" ? `192.0.2.${other}:51820` : `[fe80::${other}%eth0]:51820`;
    const peer = {
      name: NAMES[other - 1]!,
      address: `10.86.0.${other}`,
      isAlive: true,
      endpoint,
      rxBytes: 0,
      txBytes: 0,
    };
    super(
      number,
      nodeStatus(number, {
        underlayAddresses: [`fe80::${number}`, `192.0.2.${number}`],
        mesh: { interface: "cos0", implementation: "kernel", peers: [peer] },
      }),
    );
    this.namespace = namespace;
  }

  override capture = async (argv: readonly string[]): Promise<Captured> => {
    if (!REAL.test(argv.join(" "))) return this.captured;
    this.ran.push(argv[0]!);
    const {
      exitCode = 1,
      stdout,
      stderr,
    } = await execa("ip", ["netns", "exec", this.namespace, ...argv], { reject: false });
    return { exitCode, stdout, stderr };
  };

  async shell(script: string, input = ""): Promise<string> {
    return (await execa("ip", ["netns", "exec", this.namespace, "sh", "-ec", script], { input })).stdout;
  }
}

/** Two nodes in network namespaces without an uplink. */
export async function openPair(family: "ipv4" | "link-local" = "link-local") {
  const prefix = `cos-doctor-test-${process.pid}-${(pairs += 1)}`;
  const nodes = [
    new NamespaceNode(1, `${prefix}-a`, family),
    new NamespaceNode(2, `${prefix}-b`, family),
  ] as const;
  const [a, b] = nodes;
  const namespaces = nodes.flatMap(({ namespace }) => [namespace, `${namespace}-pod`]);
  const close = async () => {
    for (const name of namespaces) await execa("ip", ["netns", "delete", name], { reject: false });
  };
  try {
    for (const name of namespaces) await execa("ip", ["netns", "add", name]);
    for (const link of ["eth0", "cos0"])
      await a.shell(`ip link add ${link} type veth peer name ${link} netns ${b.namespace}`);
    for (const node of nodes) {
      const [own, other, pod] = [node.number, 3 - node.number, `${node.namespace}-pod`];
      await node.shell(`
        ip link set eth0 addrgenmode none
        ip address add fe80::${own}/64 dev eth0 nodad
        ip address add 192.0.2.${own}/24 dev eth0
        ip address add 10.86.0.${own}/16 dev cos0
        ip link add cni0 type bridge
        ip address add 10.112.${own}.1/24 dev cni0
        ip link add veth0 master cni0 type veth peer name eth0 netns ${pod}
        for link in lo eth0 cos0 cni0 veth0; do ip link set $link up; done
        ip route add 10.112.${other}.0/24 via 10.86.0.${other}
        ip route add default via 192.0.2.254
        echo 1 > /proc/sys/net/ipv4/ip_forward
        ip -n ${pod} address add 10.112.${own}.2/24 dev eth0
        ip -n ${pod} link set eth0 up
        ip -n ${pod} route add default via 10.112.${own}.1`);
    }
  } catch (error) {
    await close();
    throw error;
  }
  return { a, b, [Symbol.asyncDispose]: close };
}
