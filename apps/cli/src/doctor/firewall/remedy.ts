import type { ForeignChain } from "./blockers.ts";
import { MESH_INTERFACE, POD_BRIDGE, type Flow } from "./flows.ts";

const CLUSTER_INTERFACES = [MESH_INTERFACE, POD_BRIDGE];
/** Names that nft's parser and a shell both take without quoting. */
const PLAIN_NAMES = /^[\w ./-]+$/;

export function describeChain({ table, name, program, manager }: ForeignChain): string {
  const tool = manager ?? (program === "nft" ? undefined : program);
  return `the table "${table}" (chain ${name}${tool === undefined ? "" : `, managed by ${tool}`})`;
}

/** Describes how to let the flows through the chain, with the tool that owns it. */
export function remedyFor(chain: ForeignChain, flows: readonly Flow[], node: string): string {
  if (!PLAIN_NAMES.test(`${chain.table} ${chain.name}`))
    return `on ${node}, allow this traffic in that chain`;
  const isPersistent = chain.manager === "ufw" || chain.manager === "firewalld";
  const persist = isPersistent
    ? ""
    : "; add the same rules to the firewall's saved configuration, or a reboot removes them";
  return `on ${node}, run \`${commandsFor(chain, flows).join(" && ")}\`${persist}`;
}

function commandsFor(
  { table, name, hook, program, manager }: ForeignChain,
  flows: readonly Flow[],
): readonly string[] {
  const ports = [
    ...new Map(
      flows.filter(({ path }) => path === "lan").map((flow) => [`${flow.port}/${flow.protocol}`, flow]),
    ).values(),
  ];
  const interfaces = flows.some(({ path }) => path !== "lan") ? CLUSTER_INTERFACES : [];
  const isOut = hook === "output";
  if (manager === "firewalld") {
    const changes = [
      ...ports.map(({ port, protocol }) => `--add-port=${port}/${protocol}`),
      ...interfaces.map((one) => `--zone=trusted --change-interface=${one}`),
    ];
    return [...changes.map((change) => `firewall-cmd --permanent ${change}`), "firewall-cmd --reload"];
  }
  if (manager === "ufw") {
    // Prepended, because the first matching rule wins and an earlier one may deny.
    const allow = `ufw ${hook === "forward" ? "route " : ""}prepend allow ${isOut ? "out" : "in"}`;
    return [
      ...ports.map(({ port, protocol }) => `${allow} ${port}/${protocol}`),
      ...interfaces.map((one) => `${allow} on ${one}`),
    ];
  }
  if (program === "nft") {
    return [
      ...ports.map(({ port, protocol }) => `${protocol} dport ${port}`),
      ...interfaces.map((one) => `${isOut ? "oifname" : "iifname"} ${one}`),
    ].map((condition) => `nft insert rule ${table} ${name} ${condition} accept`);
  }
  return [
    ...ports.map(({ port, protocol }) => `-p ${protocol} --dport ${port}`),
    ...interfaces.map((one) => `${isOut ? "-o" : "-i"} ${one}`),
  ].map((condition) => `${program} -I ${manager === "Docker" ? "DOCKER-USER" : name} ${condition} -j ACCEPT`);
}
