/**
 * Two bootstrap processes in network namespaces: the plan avoids a late lease, an overlap is reported, and the worker
 * follows the cluster's open ports. Run it as root.
 */
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { assignAddress } from "@cluster-os/lab/cable";
import { waitFor } from "@cluster-os/std/drivers";
import { execa } from "execa";
import type { NodeProcess } from "./node-process.ts";
import { runScenario } from "./scenario.ts";

const PATCH = `const [url, body] = process.argv.slice(1);
const response = await fetch(url, { method: "PATCH", headers: { "content-type": "application/merge-patch+json" }, body });
if (!response.ok) throw new Error(await response.text());`;

function until(what: string, condition: () => Promise<boolean>) {
  return waitFor(async () => (await condition()) || undefined, { what, timeoutMs: 180_000, everyMs: 250 });
}

/** Adds the first node's address only after its bootstrap has read the networks and opened the gossip port (0x21EE). */
async function leaseLate(name: string): Promise<void> {
  const sockets = () => execa("ip", ["netns", "exec", name, "cat", "/proc/net/udp", "/proc/net/udp6"]);
  await until("the gossip port", async () => (await sockets()).stdout.includes(":21EE"));
  await assignAddress("10.86.3.1/24", name);
}

async function setOpenPorts(server: NodeProcess, openPorts: readonly string[]): Promise<void> {
  const kubeconfig = await readFile(join(server.directory, "admin.kubeconfig"), "utf8");
  const url = `${/"server":"([^"]+)"/.exec(kubeconfig)?.[1]}/apis/cluster-os.dev/v1alpha1/clusterconfigurations/cluster`;
  const node = [
    process.execPath,
    "--input-type=module",
    "--eval",
    PATCH,
    url,
    JSON.stringify({ spec: { openPorts } }),
  ];
  await execa("ip", ["netns", "exec", server.name, ...node]);
}

async function checkNetworks(nodes: readonly NodeProcess[]): Promise<void> {
  const [server, worker] = nodes as readonly [NodeProcess, NodeProcess];
  for (const member of nodes) member.stopPolling();
  const { mesh } = await worker.api.status();
  assert.ok(mesh?.network !== undefined && mesh.network !== "10.86.0.0/16", "the plan avoids the late lease");

  const hasOverlap = async () =>
    (await worker.api.status()).problems.some(({ kind }) => kind === "address-plan-overlap");
  assert.equal(await hasOverlap(), false);
  const route = [mesh.network.replace(/\.0\.0\/16$/, ".200.0/24"), "dev", "eth0"];
  await execa("ip", ["-n", worker.name, "route", "add", ...route]);
  assert.equal(await hasOverlap(), true);
  await execa("ip", ["-n", worker.name, "route", "delete", ...route]);
  assert.equal(await hasOverlap(), false);

  for (const ports of [["30080/tcp"], []]) {
    await setOpenPorts(server, ports);
    for (const { name, api, directory } of nodes) {
      await until(`${name} to store the ports`, async () => {
        const text = await readFile(join(directory, "state/state/open-ports.json"), "utf8").catch(() => "{}");
        return isDeepStrictEqual((JSON.parse(text) as { openPorts?: unknown }).openPorts, ports);
      });
      const expected = ports.map((port) => ({ port, sources: ["cluster-configuration"] }));
      assert.deepEqual((await api.firewall()).openPorts, expected);
    }
    console.log(`both nodes open ${JSON.stringify(ports)}`);
  }
}

await runScenario({ count: 2, arrange: () => Promise.resolve(void leaseLate("m1")), run: checkNetworks });
