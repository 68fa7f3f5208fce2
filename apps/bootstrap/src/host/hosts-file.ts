import type { ServerAddress } from "@cluster-os/kubernetes";

const OWN_MARK = "# cluster-os: this machine";
const NODE_MARK = "# cluster-os: node";

/** Resolves the own name until this node has a mesh address. */
const LOOPBACK = "127.0.1.1";

/**
 * Returns `hosts` with one line for each node. The lines keep their place in the file, because other programs keep lines
 * there too. A node's name is removed from loopback lines, which Debian and cloud-init write and resolvers prefer. All other
 * lines stay; those that mention a node come after ours.
 */
export function withNodeNames(hosts: string, self: string, nodes: readonly ServerAddress[]): string {
  const names = new Set(nodes.map(({ nodeName }) => nodeName));
  const ours = [
    `${nodes.find(({ nodeName }) => nodeName === self)?.address ?? LOOPBACK} ${self} ${OWN_MARK}`,
    ...nodes
      .filter(({ nodeName }) => nodeName !== self)
      .map(({ nodeName, address }) => `${address} ${nodeName} ${NODE_MARK}`),
  ];
  const isOurs = (line: string): boolean =>
    [OWN_MARK, NODE_MARK].some((mark) => line.trimEnd().endsWith(mark));
  const lines = hosts
    .split("\n")
    .flatMap((line) => (isOurs(line) ? line : withoutLoopbackNames(line, names)));
  while (lines.at(-1) === "") lines.pop();
  const first = lines.findIndex(
    (line) => isOurs(line) || parse(line).aliases.some((name) => names.has(name)),
  );
  const at = first < 0 ? lines.length : first;
  return [...lines.slice(0, at), ...ours, ...lines.slice(at).filter((line) => !isOurs(line)), ""].join("\n");
}

/** The line without these names if it is for a loopback address; no line if it has no other names. */
function withoutLoopbackNames(line: string, names: ReadonlySet<string>): readonly string[] {
  const { address, aliases, comment } = parse(line);
  const kept = aliases.filter((name) => !names.has(name));
  if (kept.length === aliases.length || !(address.startsWith("127.") || address === "::1")) return [line];
  return kept.length === 0 ? [] : [[address, ...kept, comment].join(" ").trimEnd()];
}

function parse(line: string): { address: string; aliases: readonly string[]; comment: string } {
  const [code = ""] = line.split("#");
  const [address = "", ...aliases] = code.trim().split(/\s+/);
  return { address, aliases, comment: line.slice(code.length) };
}
