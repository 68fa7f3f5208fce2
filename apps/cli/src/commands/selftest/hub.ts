import {
  findCondition,
  JupyterHub,
  JUPYTERHUB_NAME,
  type ClusterNodeObject,
  type JupyterHubObject,
} from "@cluster-os/api";
import { readObject } from "../../cluster/api-objects.ts";
import { waitForApi } from "../../cluster/wait-for-api.ts";
import { describeFailure } from "./judge.ts";
import { failed, notTested, passed, type Result } from "./results.ts";
import type { Session } from "./session.ts";

const NEXT = "run `kubectl describe jupyterhub`";
/** Prints the status of a URL. The certificate is not checked: it need not name the address, and the request has no secret. */
const GET = `require("https").get(process.argv[1], { rejectUnauthorized: false }, (response) => console.log(response.resume().statusCode))
  .on("error", (error) => (console.error(error.message), process.exit(1)))`;

/** Requests the hub's health through a front door: that of `self`, the server, if it has one. */
export async function testHub(
  session: Session,
  nodes: readonly ClusterNodeObject[],
  self: string,
): Promise<readonly Result[]> {
  const { host, context } = session.server;
  const query = { resource: JupyterHub, name: JUPYTERHUB_NAME };
  const read = () => waitForApi(context, () => readObject<JupyterHubObject>(host, query));
  const readyOf = (hub: JupyterHubObject) => findCondition(hub.status?.conditions, "Ready");
  // In a new cluster, the hub is the last to start.
  const hub = await session.poll(30, read, (seen) => !seen || readyOf(seen)?.status === "True");
  if (!hub) return [notTested("hub", [], "the cluster has no JupyterHub")];
  const ready = readyOf(hub);
  if (ready?.status !== "True")
    return [failed("hub", [], `not ready (${ready?.reason ?? "starting"})`, NEXT)];
  const doors = nodes.filter(
    ({ status }) => status?.jupyter && findCondition(status.conditions, "Ready")?.status === "True",
  );
  const door = doors.find(({ metadata }) => metadata.name === self) ?? doors[0];
  if (!door) return [failed("hub", [], "no ready node has its front door", NEXT)];
  const address = door.status?.addresses?.find(({ type }) => type === "Mesh")?.address;
  const response = await session.run(15, [
    "/usr/lib/cluster-os/bin/node",
    "--eval",
    GET,
    `https://${address}/hub/health`,
  ]);
  if (response.stdout === "200\n") return [passed("hub", [], "ready, and responds over HTTPS")];
  const why = response.exitCode === 0 ? `status ${response.stdout.trim()}` : describeFailure(response);
  return [failed("hub", [], `the request through ${door.metadata.name} failed: ${why}`, NEXT)];
}
