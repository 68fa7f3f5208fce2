/** Opens and closes the API on the LAN. Each server's bootstrap follows `spec.apiAccess`. */
import { isIPv4 } from "node:net";
import {
  API_LAN_PORT,
  ClusterNode,
  findCondition,
  type ApiAccess,
  type ClusterNodeObject,
} from "@cluster-os/api";
import { resourceOfDefinition } from "@cluster-os/kube/resource";
import { CommandError } from "@cluster-os/std";
import { changeConfiguration, readConfiguration } from "../../cluster/configuration.ts";
import { kubectlCommand } from "../../cluster/kubectl.ts";
import { outputOf } from "../../cluster/program-output.ts";
import type { Server } from "../../cluster/server.ts";
import { apiUrl, TLS_SERVER_NAME, type Endpoint } from "./render.ts";

const ADDRESS_PROGRAM = "/usr/lib/cluster-os/libexec/api-address";
const CLUSTER_NODES = resourceOfDefinition<ClusterNodeObject>(ClusterNode);
const OPEN_PORT = `${API_LAN_PORT}/tcp`;
const STATIC_HINT = "--address with an unused address of the LAN, outside the router's DHCP range";

/** Returns the floating address, if there is one, and then the servers. `choice` is the value of --address. */
export async function openApi(server: Server, choice: string | undefined): Promise<readonly Endpoint[]> {
  const { program, stderr } = server.context;
  const access = await chooseAccess(server, choice);
  const floating = access.address === undefined ? [] : [{ name: "cluster-os", address: access.address }];
  const endpoints = [...floating, ...(await serverEndpoints(server))];
  if (!endpoints[0])
    throw new CommandError("cannot issue a kubeconfig: no ready server has an IPv4 address on the LAN", {
      hint: "connect the servers to a network with DHCP, or give them static addresses",
    });
  await configure(server, access);
  const url = apiUrl(endpoints[0].address);
  // kubectl connects as the user's will, to the new address and with the name in the kubeconfig.
  const probe = [
    `--server=${url}`,
    `--tls-server-name=${TLS_SERVER_NAME}`,
    "--request-timeout=5s",
    "get",
    "--raw=/version",
  ];
  await server.until(
    async () => (await server.host.capture(kubectlCommand(probe), { env: { NO_PROXY: "*" } })).exitCode === 0,
    new CommandError(`cannot issue a kubeconfig: the API does not respond at ${url}`, {
      log: "journalctl -u cluster-os-api -u cluster-os-api-address",
      hint: `--address dhcp if the network has changed; \`${program} kubeconfig --close\` closes the port again`,
    }),
  );
  if (floating.length === 0)
    stderr.write(
      `warning: without a floating address, users must switch with \`kubectl config use-context\` if ${endpoints[0].name} fails\n  try: --address dhcp, or ${STATIC_HINT}\n`,
    );
  return endpoints;
}

export function closeApi(server: Server): Promise<void> {
  return configure(server, undefined);
}

/** The certificate of the API servers' CA, in base64. */
export async function readAuthority(server: Server): Promise<string> {
  const field = "--output=jsonpath={.clusters[0].cluster.certificate-authority-data}";
  const result = await server.host.capture(
    kubectlCommand(["config", "view", "--minify", "--flatten", field]),
  );
  return outputOf("read the cluster's CA", result, server.context.program).trim();
}

async function chooseAccess(server: Server, choice: string | undefined): Promise<ApiAccess> {
  const { metadata, spec } = await readConfiguration(server);
  if (choice === undefined && spec.apiAccess) return spec.apiAccess;
  if (choice === "none") return {};
  if (choice !== undefined && choice !== "dhcp") {
    const { problem } =
      choice === spec.apiAccess?.address ? {} : await runAddressProgram(server, "check", choice);
    if (problem === undefined) return { address: choice };
    throw new CommandError(`cannot set the floating address: ${problem}`, { hint: STATIC_HINT });
  }
  // Type 0 marks an identifier that is not a hardware address.
  const dhcpClientId = `00${(metadata.uid ?? "").replaceAll("-", "")}`;
  const { output, problem } = await runAddressProgram(server, "lease", dhcpClientId);
  if (problem === undefined) return { address: output, dhcpClientId };
  const message = `cannot lease a floating address: ${problem}`;
  if (choice === "dhcp") throw new CommandError(message, { hint: STATIC_HINT });
  server.context.stderr.write(`warning: ${message}\n`);
  return {};
}

async function runAddressProgram(
  { host }: Server,
  ...args: readonly string[]
): Promise<{ readonly output?: string; readonly problem?: string }> {
  const { exitCode, stdout, stderr } = await host.capture([ADDRESS_PROGRAM, ...args]);
  return exitCode === 0 ? { output: stdout.trim() } : { problem: stderr.trim().split("\n").at(-1) ?? "" };
}

async function serverEndpoints(server: Server): Promise<readonly Endpoint[]> {
  const { items } = await server.call("list the nodes", (client) => client.list(CLUSTER_NODES));
  return items.flatMap(({ metadata: { name }, status }) => {
    if (!status?.roles?.includes("server") || findCondition(status.conditions, "Ready")?.status !== "True")
      return [];
    const addresses = (status.addresses ?? []).flatMap(({ type, address }) =>
      type === "Underlay" && isIPv4(address) ? address : [],
    );
    const address = addresses.find((one) => !one.startsWith("169.254.")) ?? addresses[0];
    return address === undefined ? [] : { name, address };
  });
}

async function configure(server: Server, access: ApiAccess | undefined): Promise<void> {
  await changeConfiguration(server, ({ openPorts }) => {
    const ports = new Set(openPorts);
    if (access) ports.add(OPEN_PORT);
    else ports.delete(OPEN_PORT);
    return {
      apiAccess: access ? { address: null, dhcpClientId: null, ...access } : null,
      openPorts: ports.size > 0 ? [...ports] : null,
    };
  });
}
