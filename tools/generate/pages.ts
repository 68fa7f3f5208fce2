import {
  ClusterStatus,
  kubernetesSchema,
  LOCAL_API,
  LOCAL_API_GROUP,
  LOCAL_API_ROOT_SOCKET,
  LOCAL_API_SOCKET,
  LocalApiProblem,
  DoctorReportEntry,
  MemberListEntry,
  NetbootStatus,
  GossipKeyReport,
  SelftestReport,
} from "@cluster-os/api";
import {
  CONFIG_FILE_PATH,
  ConfigCheckReport,
  configFieldNames,
  fieldMeta,
  MAX_CONFIG_FILE_BYTES,
} from "@cluster-os/config";
import { fieldsOf, fieldTable, table } from "./fields.ts";

const GENERATED = "<!-- Generated from libs/api by tools/generate/main.ts; a change here is lost. -->";

/** Renders a page from its paragraphs. */
export function page(title: string, ...paragraphs: readonly string[]): string {
  return [GENERATED, `# ${title}`, ...paragraphs].join("\n\n") + "\n";
}

export function code(language: string, text: string): string {
  return ["```" + language, text.trim(), "```"].join("\n");
}

export function configFilePage(): string {
  return page(
    "Config file",
    `\`${CONFIG_FILE_PATH}\` is the only configuration that a node needs. The node generates or discovers everything else. Only root can read the file, because it contains the join key.`,
    code("yaml", "joinKey: # the output of `cluster-os join-key`\nexpect: 3"),
    table(
      ["field", "meaning", "value"],
      configFieldNames().map((name) => [`\`${name}\``, fieldMeta(name).description, fieldMeta(name).write]),
    ),
    "An unknown field or an invalid value stops bootstrap from starting. Its log names the line, the field and the expected value. Error messages never quote a value. `cluster-os config check FILE` validates a file on any host and prints the values as they are read.",
    "## File format",
    `The file is YAML of at most ${MAX_CONFIG_FILE_BYTES / 1024} KiB, saved as plain text in UTF-8, UTF-16 or Windows-1252 with any line ends. These deviations are accepted:`,
    [
      "- Tabs, non-breaking spaces, uneven indentation, and a missing space after a field's colon or a list's dash.",
      "- Typographic quotes around a value, and typographic dashes.",
      "- Field names and fixed values in upper or lower case, numbers in quotes, and `yes` or `no` for `true` or `false`.",
      "- A single value, or values separated by commas, where a list is expected.",
      "- A field that is set twice to the same value.",
    ].join("\n"),
    "`wifi.ssid` and `wifi.password` are used exactly as written, even if they look like numbers. Put them in single quotes. Without quotes, a value that is followed by ` #` is rejected, because the rest of the line could be a comment or part of the value.",
  );
}

export function localApiPage(): string {
  const endpoints = Object.values(LOCAL_API).flatMap((endpoint) => [
    `## ${endpoint.method} ${endpoint.path}`,
    endpoint.access === "root" ? `${endpoint.description} Requires root.` : endpoint.description,
    ...("request" in endpoint ? ["Request:", fieldTable(fieldsOf(kubernetesSchema(endpoint.request)))] : []),
    ...responseOf(endpoint.path),
  ]);
  return page(
    "Local API",
    `HTTP/1.1 with JSON over the unix socket \`${LOCAL_API_SOCKET}\`, which root and the group \`${LOCAL_API_GROUP}\` may open. \`${LOCAL_API_ROOT_SOCKET}\` also serves the endpoints that require root, and only root can open it. bootstrap is the server; the CLI and node-agent are its clients. Each path starts with the protocol version. Within a version, responses may gain fields, and required fields are never removed.`,
    "The response to an unknown path lists the available paths in `endpoints`.",
    code("sh", `curl --unix-socket ${LOCAL_API_SOCKET} http://localhost${LOCAL_API.status.path}`),
    "Every response other than 200 has the following body. Retry after a 503, but not after a 4xx.",
    fieldTable(fieldsOf(kubernetesSchema(LocalApiProblem))),
    ...endpoints,
  );
}

function responseOf(path: string): readonly string[] {
  switch (path) {
    case LOCAL_API.cluster.path:
      return [
        "Response: the same as [`cluster-os status -o json`](command-line-json.md#cluster-os-status--o-json).",
      ];
    case LOCAL_API.members.path:
      return [
        "Response: the same as [`cluster-os members -o json`](command-line-json.md#cluster-os-members--o-json).",
      ];
    default: {
      const endpoint = Object.values(LOCAL_API).find((one) => one.path === path);
      return endpoint ? ["Response:", fieldTable(fieldsOf(kubernetesSchema(endpoint.answer)))] : [];
    }
  }
}

export function commandLinePage(): string {
  return page(
    "JSON output of the command line",
    "The output of `cluster-os` with `-o json`. Later versions may add fields, but never rename or remove one.",
    "## cluster-os status -o json",
    "The cluster as seen by the responding node.",
    fieldTable(fieldsOf(kubernetesSchema(ClusterStatus))),
    "## cluster-os members -o json",
    "A list with one entry per admitted member, lowest index first, then one per revoked node. For revoked nodes, only the identity is known.",
    fieldTable(fieldsOf(kubernetesSchema(MemberListEntry))),
    code(
      "json",
      JSON.stringify(
        [
          {
            name: "n-mfzwizltoq",
            node_id: `ed25519:${"0a".repeat(32)}`,
            roles: ["server"],
            capabilities: { cpu: 16, ram: "64GB", gpu: false },
            status: "healthy",
          },
          {
            name: "n-6dryxayoxw",
            node_id: `ed25519:${"0b".repeat(32)}`,
            roles: [],
            capabilities: { cpu: 0, ram: "0GB", gpu: false },
            status: "removed",
          },
        ],
        undefined,
        2,
      ),
    ),
    "## cluster-os doctor -o json",
    "A list with one entry per node that was checked. The exit code is 1 if any entry has findings, otherwise 0.",
    fieldTable(fieldsOf(kubernetesSchema(DoctorReportEntry))),
    "## cluster-os selftest -o json",
    "The results of the [self-test](../guides/troubleshooting.md#self-test). The exit code is 1 if any has failed, otherwise 0.",
    fieldTable(fieldsOf(kubernetesSchema(SelftestReport))),
    "## cluster-os config check -o json",
    "The result for one [config file](config-file.md). The exit code is 1 if the file is invalid, otherwise 0.",
    fieldTable(
      fieldsOf(kubernetesSchema(ConfigCheckReport)).map((field) =>
        field.path === "config" ? { ...field, type: "group" } : field,
      ),
    ),
    "## cluster-os netboot status -o json",
    "Network boot on this node. `start` and `stop` print the same.",
    fieldTable(fieldsOf(kubernetesSchema(NetbootStatus))),
    "## cluster-os key status",
    fieldTable(fieldsOf(kubernetesSchema(GossipKeyReport))),
  );
}
