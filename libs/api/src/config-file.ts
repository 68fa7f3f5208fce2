import {
  isMap,
  isScalar,
  LineCounter,
  parseDocument,
  type Document,
  type YAMLError,
  type YAMLMap,
} from "yaml";
import { z } from "zod";
import { ConfigAddressPlan } from "./config-address-plan.ts";
import { ConfigInstall, ConfigStaticAddress, ConfigWifi } from "./config/machine.ts";
import { FirewallMode } from "./firewall.ts";
import { nearest } from "./nearest.ts";
import { isOpenPort, MAX_OPEN_PORTS } from "./open-port.ts";

/** The path of the config file on a node. */
export const CONFIG_FILE_PATH = "/etc/cluster-os/cluster-os.yaml";

/** An optional field with its description for the reference, and the valid values for error messages. */
function field<Schema extends z.ZodType>(schema: Schema, description: string, write: string) {
  return schema.optional().meta({ description, write });
}

/** Appended to the description of each field in `SEEDING_FIELDS`. */
const SEEDS = "Seeds the ClusterConfiguration and is ignored once that resource exists.";

const Port = z.int().min(1).max(65_535);
const TimeoutScale = z.int().min(1).max(20);
const TIME_SOURCE = /^[0-9A-Za-z]([0-9A-Za-z.:-]{0,252}[0-9A-Za-z])?$/;
/** A positive number of seconds, minutes or hours. */
const DURATION = /^[1-9][0-9]{0,4}(s|m|h)$/;
const SEED = /^(\[[0-9A-Fa-f:.]+(%[\w.-]+)?\]|[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?):([1-9]\d{0,4})$/;

/** A node's config file. Every field is optional. With an empty file, the node waits for an administrator's approval. */
export const ClusterConfigFile = z.strictObject({
  joinKey: field(
    z.string().refine(isJoinKey),
    "The shared secret that lets this node join a cluster: 32 random bytes in base64. Use the same key on every node " +
      "of a cluster. Without a key, the node waits until an administrator approves it.",
    "32 bytes in base64 (44 characters), the same on every node; `cluster-os join-key` prints a new key",
  ),
  expect: field(
    z.int().min(1).max(4096),
    "The number of nodes that found the cluster. They wait for each other, and more nodes can join later. If unset, " +
      "the nodes found a cluster once no new node has appeared for 10 seconds, or after 60 seconds if a node is alone.",
    "a whole number from 1 to 4096, for example 3",
  ),
  admission: field(
    z.enum(["open", "approve"]),
    "How new nodes are admitted. `open`: nodes with the join key are admitted automatically. `approve`: each node " +
      `waits until an administrator approves it, with \`cluster-os approve\` or in its ClusterNode. Default: open. ${SEEDS}`,
    "open or approve",
  ),
  seeds: field(
    z.array(z.string().regex(SEED)).max(64),
    "Nodes to contact in addition to those discovered by multicast, as `host:port` with IPv6 addresses in brackets. " +
      "On a network without multicast, one node that all others list is enough to found, join and rejoin a cluster.",
    'a list of at most 64 addresses with ports, for example ["10.0.0.7:8686", "[fe80::1%eth0]:8686"]',
  ),
  label: field(
    z.string().regex(/^[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$/),
    "Your own name for this node. It is shown next to the node name, which is derived from the node's key.",
    "1 to 63 letters, digits, dots, hyphens and underscores, for example rack4-node7",
  ),
  zone: field(
    z.string().regex(/^[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$/),
    "The node's failure domain, such as a rack, a room or a power circuit. Control-plane nodes are spread across " +
      "zones. Sets the label topology.kubernetes.io/zone on the ClusterNode, unless that label is already set.",
    "1 to 63 letters, digits, dots, hyphens and underscores, for example room-2",
  ),
  gossipPort: field(
    Port,
    "The UDP and TCP port for discovery and membership. Use the same port on every node. Default: 8686.",
    "a port number from 1 to 65535, for example 8686",
  ),
  wireguardPort: field(
    Port,
    "The UDP port of the WireGuard mesh. Default: 51820.",
    "a port number from 1 to 65535, for example 51820",
  ),
  addressPlan: field(
    ConfigAddressPlan,
    "The IPv4 networks of a new cluster: `mesh` for nodes (/8 to /20), `services` (/12 to /24) and `pods` (/8 to /12). " +
      "They must not overlap, and cannot be changed after the cluster is founded. If founders set different plans, the " +
      "most common one is used. A node whose file differs from its cluster's plan uses the cluster's plan and reports " +
      "`address-plan-mismatch`. Default: a built-in plan that avoids the founders' networks, routes and name servers.",
    "three networks, for example { mesh: 10.86.0.0/16, services: 10.87.0.0/16, pods: 10.112.0.0/12 }",
  ),
  timeSources: field(
    z.array(z.string().regex(TIME_SOURCE)).max(16),
    "External NTP servers, by name or address. They replace the servers offered by DHCP. Without any NTP server, the " +
      "nodes synchronize their clocks with each other.",
    'a list of at most 16 names or addresses, for example ["ntp.example.org", "10.0.0.1"]',
  ),
  firewall: field(
    FirewallMode,
    "Whether this node drops incoming traffic from the local network, except for gossip, WireGuard, SSH, DHCP, ICMP " +
      "and open ports. `observe` counts the packets that would be dropped and drops nothing. Default: on.",
    "on, off or observe",
  ),
  openPorts: field(
    z.array(z.string().refine(isOpenPort)).max(MAX_OPEN_PORTS),
    "Ports or port ranges that this node opens to the local network, in addition to `spec.openPorts` of the " +
      "ClusterConfiguration. This field affects only this node. SSH is always open.",
    'a list of at most 64 ports with their protocols, for example ["443/tcp", "60000-61000/udp"]',
  ),
  timeoutScale: field(
    TimeoutScale,
    "A multiplier for timeouts, for slow hardware. It scales failure detection, leader election, Kubernetes setup " +
      "steps, probe and health check intervals, and lease durations. Use the same value on every node. Default: 1.",
    "a whole number from 1 to 20, for example 3",
  ),
  patience: field(
    TimeoutScale,
    "Another name for `timeoutScale`. If both are set, they must have the same value.",
    "a whole number from 1 to 20, for example 3",
  ),
  failedServerGrace: field(
    z.string().regex(DURATION),
    `How long a control-plane node must be unreachable before another node replaces it. Default: 5m. ${SEEDS}`,
    "a number of seconds, minutes or hours, for example 90s, 5m or 1h",
  ),
  snapshotInterval: field(
    z.string().regex(DURATION),
    `How often an etcd snapshot is taken. Two other nodes store an encrypted copy. Default: 1h. ${SEEDS}`,
    "a number of seconds, minutes or hours, for example 15m or 1h",
  ),
  certificateLife: field(
    z
      .string()
      .regex(DURATION)
      .refine((text) => durationMs(text) >= 86_400_000),
    "The lifetime of control-plane certificates (kubeadm only). A node renews its certificates when a third of the " +
      `lifetime is left and the other control-plane nodes are healthy. Default: 8760h (one year). ${SEEDS}`,
    "a number of hours, 24h or more, for example 2160h",
  ),
  maxServers: field(
    z.union([z.literal(1), z.literal(3), z.literal(5)]),
    "The maximum number of control-plane nodes. A cluster has three from three nodes on, and five from seven nodes " +
      `on. Default: 5. ${SEEDS}`,
    "1, 3 or 5",
  ),
  kubernetes: field(
    z.enum(["kubeadm", "k3s"]),
    "The Kubernetes distribution. Use the same one on every node. Default: the installed one, which is kubeadm with " +
      "the package cluster-os-kubernetes and k3s with cluster-os-k3s.",
    "kubeadm or k3s",
  ),
  logLevel: field(
    z.enum(["debug", "info", "warn", "error"]),
    "The lowest log level that is written to the journal. Default: info.",
    "debug, info, warn or error",
  ),
  sshKeys: field(z.array(z.string()), "Public SSH keys that can log in as root.", "a list of public keys"),
  wifi: field(ConfigWifi, "The WiFi network.", "ssid and password"),
  staticAddresses: field(z.array(ConfigStaticAddress), "Fixed addresses.", "a list of entries with an address"),
  install: field(ConfigInstall, "The disk to install on.", "erase and disk"),
  controlPlane: field(z.enum(["auto", "never"]), "Whether this node can run the control plane.", "auto or never"),
});
export type ClusterConfigFile = z.infer<typeof ClusterConfigFile>;

/** Converts a duration such as "90s", "5m" or "1h" to milliseconds. Returns NaN for anything else. */
export function durationMs(text: string): number {
  if (!DURATION.test(text)) return Number.NaN;
  const units: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000 };
  return Number(text.slice(0, -1)) * (units[text.slice(-1)] ?? Number.NaN);
}

/** One thing that is wrong with the file. */
export interface ConfigProblem {
  /** Counted from 1. */
  readonly line?: number;
  readonly message: string;
}

/** The config file is invalid. The message lists every problem and never quotes a value, because the join key is secret. */
export class ConfigFileError extends Error {
  override readonly name = "ConfigFileError";
  readonly problems: readonly ConfigProblem[];

  constructor(path: string, problems: readonly ConfigProblem[]) {
    const lines = problems.map(({ line, message }) =>
      line === undefined ? message : `line ${line}: ${message}`,
    );
    super(`${path} cannot be used: ${lines.join("; ")}`);
    this.problems = problems;
  }
}

/** Reads the text of `cluster-os.yaml`. Throws a {@link ConfigFileError} with everything that is wrong. */
export function parseConfigFile(text: string, path: string = CONFIG_FILE_PATH): ClusterConfigFile {
  const lines = new LineCounter();
  // Not "pretty": that would quote the line, and the line may hold the join key.
  const document = parseDocument(text, { lineCounter: lines, prettyErrors: false, version: "1.2" });
  if (document.errors.length > 0) {
    throw new ConfigFileError(
      path,
      document.errors.map((error) => describeSyntaxError(error, lines)),
    );
  }
  const { contents } = document;
  if (contents === null || (isScalar(contents) && contents.value === null)) return {};
  if (!isMap(contents)) {
    throw new ConfigFileError(path, [
      {
        line: 1,
        message: "the file is not a YAML mapping; write each field as `name: value`, for example `expect: 3`",
      },
    ]);
  }
  const given = valuesOf(document, path);
  const parsed = ClusterConfigFile.safeParse(given);
  const lineOfField = (name: string) => lineOf(name, contents, lines);
  const problems = [
    ...(parsed.error?.issues ?? []).flatMap((issue) => describeIssue(issue, given, lineOfField)),
    ...aliasConflicts(given).map((message) => ({ ...lineOfField("patience"), message })),
  ];
  if (!parsed.success || problems.length > 0) throw new ConfigFileError(path, inOrder(problems));
  return resolveAliases(parsed.data);
}

function valuesOf(document: Document, path: string): Readonly<Record<string, unknown>> {
  try {
    return document.toJS() as Record<string, unknown>;
  } catch {
    // The library's own message names the alias, and an alias may be what became of a key.
    throw new ConfigFileError(path, [
      { message: "a value that starts with * is an alias in YAML; put it in quotes" },
    ]);
  }
}

/** Moves `timeoutScale` to `patience`, the name that programs read. */
function resolveAliases({ timeoutScale, ...config }: ClusterConfigFile): ClusterConfigFile {
  return timeoutScale === undefined ? config : { ...config, patience: timeoutScale };
}

function aliasConflicts({ timeoutScale, patience }: Readonly<Record<string, unknown>>): readonly string[] {
  if (timeoutScale === undefined || patience === undefined || timeoutScale === patience) return [];
  return ["timeoutScale and patience are the same setting but have different values; remove patience"];
}

function isJoinKey(text: string): boolean {
  const bytes = Buffer.from(text, "base64");
  return bytes.length === 32 && bytes.toString("base64") === text;
}

// Only errors that people make; the library's own message may quote the source, so it is never passed on.
const SYNTAX: Readonly<Record<string, string>> = {
  BAD_INDENT: "the indentation does not match the line above",
  BLOCK_AS_IMPLICIT_KEY: "a field starts where a value is expected; check the quotes and the indentation",
  DUPLICATE_KEY: "the field is set twice; remove one",
  MISSING_CHAR: "a quote, bracket, comma or colon is missing",
  MULTILINE_IMPLICIT_KEY: "a field must be on one line, as `name: value`",
  TAB_AS_INDENT: "indent with spaces, not with tabs",
};

function describeSyntaxError(error: YAMLError, lines: LineCounter): ConfigProblem {
  const { line } = lines.linePos(error.pos[0]);
  return { line, message: SYNTAX[error.code] ?? "this is not valid YAML; write each field as `name: value`" };
}

function describeIssue(
  issue: z.core.$ZodIssue,
  given: Readonly<Record<string, unknown>>,
  lineOfField: (name: string) => { readonly line?: number },
): ConfigProblem[] {
  if (issue.code === "unrecognized_keys" && issue.path.length === 0) {
    return issue.keys.map((key) => ({ ...lineOfField(key), message: describeUnknown(key) }));
  }
  const name = String(issue.path[0]);
  const message =
    name === "addressPlan" && issue.code === "custom"
      ? issue.message
      : `${name} ${describeValue(issue, given[name])}; write ${fieldMeta(name).write}`;
  return [{ ...lineOfField(name), message }];
}

function describeUnknown(key: string): string {
  const known = Object.keys(ClusterConfigFile.shape);
  // What does not look like a field's name may be a key that lost its field.
  if (!/^[A-Za-z][\w.-]{0,31}$/.test(key))
    return `there is no such field; the fields are ${known.join(", ")}`;
  const meant = nearest(key, known);
  return `there is no field ${key}; ${meant ? `did you mean ${meant}?` : `the fields are ${known.join(", ")}`}`;
}

function describeValue(issue: z.core.$ZodIssue, actual: unknown): string {
  const [, part] = issue.path;
  if (typeof part === "number") return `has an invalid entry at position ${part + 1}`;
  if (part !== undefined) return `needs a string for ${String(part)}`;
  if (issue.code === "unrecognized_keys") return "has an unknown field";
  if (issue.code === "invalid_type") return `is ${kindOf(actual)}`;
  if (issue.code !== "too_big" && issue.code !== "too_small") return "has an invalid value";
  return Array.isArray(actual) ? "has too many entries" : "is out of range";
}

function kindOf(value: unknown): string {
  if (value === null || value === undefined) return "empty";
  if (Array.isArray(value)) return "a list";
  if (typeof value === "number") return Number.isInteger(value) ? "a whole number" : "a number";
  if (typeof value === "boolean") return "a boolean";
  return typeof value === "string" ? "a string" : "a mapping";
}

function lineOf(name: string, contents: YAMLMap, lines: LineCounter): { readonly line?: number } {
  const pair = contents.items.find(({ key }) => isScalar(key) && String(key.value) === name);
  const start = pair && isScalar(pair.key) ? pair.key.range?.[0] : undefined;
  return start === undefined ? {} : { line: lines.linePos(start).line };
}

/** What the reference page and the errors say of a field. */
export function fieldMeta(name: string): { readonly description: string; readonly write: string } {
  const schema = (ClusterConfigFile.shape as Record<string, z.ZodType>)[name];
  const { description, write } = (schema?.meta() ?? {}) as {
    readonly description?: string;
    readonly write?: string;
  };
  return { description: description ?? "", write: write ?? "something else" };
}

/** From the top of the file; a field with two things wrong is listed once, since both messages say what to write. */
function inOrder(problems: readonly ConfigProblem[]): ConfigProblem[] {
  const unique = [...new Map(problems.map((problem) => [problem.message, problem])).values()];
  return unique.sort((left, right) => (left.line ?? 0) - (right.line ?? 0));
}
