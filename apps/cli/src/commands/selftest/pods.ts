/** The checks that run in pods. */
import { NAMESPACE } from "@cluster-os/api";
import type { AnyObject, KubeObject } from "@cluster-os/kube";
import { resourceOf, RESOURCES } from "@cluster-os/kube/resource";
import { creating } from "../../cluster/api-objects.ts";
import type { Captured } from "../../cluster/hosts.ts";
import { kubectlCommand } from "../../cluster/kubectl.ts";
import { describeFailure } from "./judge.ts";
import { claim, CLAIMS, LABEL, nameOf, PORT, volumePod, webPod, webService } from "./objects.ts";
import { nextInRing, type Target } from "./plan.ts";
import { failed, notTested, passed, type Check, type Result } from "./results.ts";
import type { Session } from "./session.ts";

const START_SECONDS = 30;
const PROBE_SECONDS = 10;
/** Each check starts a kubectl on the server. */
const AT_ONCE = 6;
const UNREACHABLE = "the API server cannot run a command in the pod";
/** The probe comes with the Kubernetes package, which an upgrade bundle keeps. That of commit 2597a4c cannot write files. */
const OLD_PROBE = "the node's test image is too old; `cluster-os upgrade kubernetes` replaces it";

interface Seen extends KubeObject {
  readonly spec?: { readonly clusterIP?: string };
  readonly status?: {
    readonly phase?: string;
    readonly containerStatuses?: readonly {
      readonly state?: { readonly waiting?: { readonly reason?: string } };
    }[];
  };
}

/** A pod on each node resolves its own Service, and requests the next node's. */
export async function testNetwork(session: Session, targets: readonly Target[]): Promise<readonly Result[]> {
  const { uid } = session;
  const addresses = new Map<string, string | undefined>();
  for (const { name } of targets)
    addresses.set(name, (await create(session, webService(uid, name))).spec?.clusterIP);
  const { running, failures } = await startPods(session, "pod", targets, webPod);
  const results = await inBatches(running, async (node) => {
    const [pod, peer] = [nameOf(uid, node), nextInRing(running, node)];
    const dns = await probe(session, pod, ["dns", `${pod}.${NAMESPACE}.svc`], `${addresses.get(node)}\n`);
    if (dns === UNREACHABLE) return [failed("pod", [node], dns)];
    const get = await probe(
      session,
      pod,
      ["get", `http://${addresses.get(peer)}:${PORT}/`],
      `${nameOf(uid, peer)} answers`,
    );
    return [
      passed("pod", [node], "runs"),
      resultOf("dns", [node], dns, "resolves a Service"),
      resultOf("service", [...new Set([node, peer])], get, "responds"),
    ];
  });
  return [...failures, ...results];
}

/** A pod on each node writes a file to one volume, and reads the file of the next node that could write. */
export async function testVolume(session: Session, targets: readonly Target[]): Promise<readonly Result[]> {
  const { uid } = session;
  if (targets.length === 0) return [notTested("volume", [], "no tested node has shared storage")];
  await create(session, claim(uid));
  if ((await session.poll(START_SECONDS, session.findVolume, Boolean)) === undefined)
    return [failed("volume", [], "no volume was created for a claim", "run `cluster-os status`")];
  const { running, failures } = await startPods(session, "volume", targets, volumePod);
  const inPod = (node: string, args: readonly string[], expected: string) =>
    probe(session, nameOf(uid, `data-${node}`), args, expected);
  const writes = await inBatches(running, async (node) => [
    resultOf(
      "volume",
      [node],
      await inPod(node, ["write", `/data/${node}`, `${uid} ${node}`], ""),
      "a pod writes to it",
    ),
  ]);
  const writers = running.filter((_, at) => writes[at]?.result === "passed");
  const reads = await inBatches(writers, async (node) => {
    const peer = nextInRing(writers, node);
    if (peer === node) return [notTested("file", [node], "it needs a second node")];
    const error = await inPod(node, ["read", `/data/${peer}`], `${uid} ${peer}`);
    return [resultOf("file", [node, peer], error, "reads the other node's file")];
  });
  return [...failures, ...writes, ...reads];
}

function create({ server, signal }: Session, object: AnyObject): Promise<Seen> {
  signal.throwIfAborted();
  return server.call(`create the test's ${object.kind}`, creating(resourceOf(object, [CLAIMS]), object));
}

async function startPods(
  session: Session,
  check: Check,
  targets: readonly Target[],
  podOf: typeof webPod,
): Promise<{ running: readonly string[]; failures: readonly Result[] }> {
  const pods = new Map<string, string>();
  for (const { name } of targets.filter(({ takesPods }) => takesPods))
    pods.set((await create(session, podOf(session.uid, name))).metadata.name, name);
  const list = async (): Promise<readonly Seen[]> => {
    const options = { namespace: NAMESPACE, labelSelector: LABEL };
    return (
      await session.server.call("list the test's pods", (client) => client.list(RESOURCES.pod, options))
    ).items;
  };
  const stateOf = (seen: readonly Seen[], pod: string): string => {
    const { status } = seen.find(({ metadata }) => metadata.name === pod) ?? {};
    return status?.containerStatuses?.[0]?.state?.waiting?.reason ?? status?.phase ?? "deleted";
  };
  const last = await session.poll(START_SECONDS, list, (seen) =>
    [...pods.keys()].every((pod) => stateOf(seen, pod) === "Running"),
  );
  const states = [...pods].map(([pod, node]) => ({ node, state: stateOf(last, pod) }));
  return {
    running: states.flatMap(({ node, state }) => (state === "Running" ? node : [])),
    failures: states.flatMap(({ node, state }) =>
      state === "Running" ? [] : failed(check, [node], `the pod did not start (${state})`),
    ),
  };
}

/** Returns what went wrong, if anything. It retries, because a new Service takes a moment to reach all nodes. */
async function probe(
  session: Session,
  pod: string,
  args: readonly string[],
  expected: string,
): Promise<string | undefined> {
  const exec = kubectlCommand(["exec", `--namespace=${NAMESPACE}`, pod, "--", "/probe", ...args]);
  const isRight = ({ exitCode, stdout }: Captured): boolean => exitCode === 0 && stdout.startsWith(expected);
  const last = await session.poll(PROBE_SECONDS, () => session.run(PROBE_SECONDS, exec), isRight);
  if (isRight(last)) return undefined;
  return describeProbeFailure(last);
}

export function describeProbeFailure(last: Captured): string {
  if (last.exitCode === 0) return "the response is wrong";
  if (last.stderr.includes("probe serve [ADDRESS]")) return OLD_PROBE;
  return last.stderr.includes("command terminated") ? describeFailure(last) : UNREACHABLE;
}

export function resultOf(
  check: Check,
  nodes: readonly string[],
  error: string | undefined,
  detail: string,
): Result {
  if (error === OLD_PROBE) return notTested(check, nodes, error);
  return error === undefined ? passed(check, nodes, detail) : failed(check, nodes, error);
}

async function inBatches(
  nodes: readonly string[],
  test: (node: string) => Promise<readonly Result[]>,
): Promise<readonly Result[]> {
  const results: Result[] = [];
  for (let at = 0; at < nodes.length; at += AT_ONCE)
    results.push(...(await Promise.all(nodes.slice(at, at + AT_ONCE).map(test))).flat());
  return results;
}
