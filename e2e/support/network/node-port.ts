import type { Lab } from "@cluster-os/lab";
import { expect } from "chai";
import { must, patch } from "../cluster-os.ts";
import type { LabNode } from "../machines.ts";
import { eventually, MINUTE_MS } from "../scenario.ts";
import { PROBE_IMAGE } from "./probe.ts";

const NAME = "node-port";
const OPEN = 30_080;
const UNDECLARED = 30_081;

/** One pod serves two NodePorts. The laptop reaches the one in `openPorts` at every node's LAN address, and the other at none. */
export async function expectNodePortFromLaptop(lab: Lab, nodes: readonly LabNode[]): Promise<void> {
  await must(["kubectl", "apply", "--filename=-"], { input: JSON.stringify(objects()) });
  await patch("clusterconfiguration", "cluster", { spec: { openPorts: [`${OPEN}/tcp`] } });
  const get = async ({ machine }: LabNode, port: number) => {
    const address = (await machine.lanAddress()) ?? expect.fail(`${machine.name} has no lease`);
    const curl = ["curl", "--silent", "--show-error", "--noproxy", "*", "--max-time", "3"];
    const { exitCode, stdout, stderr } = await lab.laptop().exec([...curl, `http://${address}:${port}/`]);
    return { exitCode, stdout, what: `port ${port} of ${machine.name} (${stderr.trim()})` };
  };
  const expectOpen = async (node: LabNode): Promise<void> => {
    const { stdout, what } = await get(node, OPEN);
    expect(stdout, what).to.include(`${NAME} answers`);
  };
  await eventually("the open NodePort", () => Promise.all(nodes.map(expectOpen)), 2 * MINUTE_MS);
  for (const { exitCode, what } of await Promise.all(nodes.map((node) => get(node, UNDECLARED))))
    // curl(1): 7 is a refused connection, 28 a timeout.
    expect(exitCode, what).to.be.oneOf([7, 28]);
}

function objects(): object {
  const labels = { app: NAME };
  const container = { name: "probe", image: PROBE_IMAGE, imagePullPolicy: "Never", args: ["serve", ":8080"] };
  const ports = [OPEN, UNDECLARED].map((port) => ({
    name: `port-${port}`,
    port,
    nodePort: port,
    targetPort: 8080,
  }));
  const metadata = { name: NAME, labels };
  return {
    apiVersion: "v1",
    kind: "List",
    items: [
      { apiVersion: "v1", kind: "Pod", metadata, spec: { containers: [container] } },
      { apiVersion: "v1", kind: "Service", metadata, spec: { type: "NodePort", selector: labels, ports } },
    ],
  };
}
