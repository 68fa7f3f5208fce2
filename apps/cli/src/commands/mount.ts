import {
  ClusterNode,
  findCondition,
  isMountPassword,
  isSmb,
  MAX_MOUNTS,
  Mount,
  MOUNT_PASSWORD_RULE,
  MOUNT_PROGRAM,
  MOUNTS_SECRET,
  plainLine,
  renderMountFile,
  type ClusterNodeObject,
  type MountStatus,
} from "@cluster-os/api";
import { resourceOfDefinition } from "@cluster-os/kube/resource";
import { CommandError, UsageError } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import { changeConfiguration, readConfiguration } from "../cluster/configuration.ts";
import { changeSecret } from "../cluster/secret.ts";
import { Server } from "../cluster/server.ts";
import { command, NO_WAIT, OUTPUT, type Command } from "../command-line/command.ts";
import { renderTable } from "../output/table.ts";
import { readSecret } from "./alerts/read-secret.ts";
import { GroupApi } from "./group/api.ts";

const NODES = resourceOfDefinition<ClusterNodeObject>(ClusterNode);
const WAIT_MS = 60_000;

/** A share in the output of `cluster-os mount -o json`. A node that is not ready has the state Unknown. */
export interface MountView extends Mount {
  readonly nodes: readonly {
    readonly node: string;
    readonly state: MountStatus["state"] | "Unknown";
    readonly message?: string | undefined;
  }[];
}

const add: Command = command({
  summary: "try a share, and mount it at /nas/NAME on every node",
  details: [
    "SOURCE is HOST:/PATH for NFS, or //HOST/SHARE for SMB. The password is read from a prompt or from standard input.",
    "To change the password or the options, add the share again.",
  ],
  args: "NAME SOURCE",
  excessError: "other users can see arguments, so enter the password at the prompt or pipe it in",
  flags: {
    "--read-only": "refuse writing",
    "--username USER": "SMB: the account on the NAS (default: guest access)",
    "--group GROUP": "SMB: the group that may use the share (default: every user)",
    ...NO_WAIT,
    ...OUTPUT,
  },
  example: "data nas.example.org:/volume1/data",
  async run({ args: [name, source], flags, print }, context) {
    const { username, group, "read-only": readOnly } = flags;
    const share = parseMount({ name, source, username, group, ...(readOnly && { readOnly }) });
    const server = await Server.find(context);
    withShare((await readConfiguration(server)).spec.mounts, share);
    if (group !== undefined && !(await new GroupApi(server.host, context).find(group)))
      throw new CommandError(`there is no group ${group}`, { hint: `${context.program} group list` });
    const password = username && (await readSecret("password", context.stdin(), context.stderr));
    if (password !== undefined && !isMountPassword(password))
      throw new UsageError(`the password ${MOUNT_PASSWORD_RULE}`);
    await tryShare(server, share, password);
    if (password !== undefined) await changeSecret(server, MOUNTS_SECRET, { [name]: password });
    const { spec } = await changeConfiguration(server, ({ mounts }) => ({
      mounts: withShare(mounts, share),
    }));
    if (password === undefined) await changeSecret(server, MOUNTS_SECRET, { [name]: null });
    if (spec.mounts === undefined)
      throw new CommandError("the cluster does not support shares until its upgrade has finished", {
        hint: `${context.program} upgrade status`,
      });
    const views = await waitForNodes(server, name, flags["no-wait"] ? 0 : WAIT_MS);
    print(views[0], renderMounts(views));
    if (flags["no-wait"] || views.every(isSettled)) return;
    throw new CommandError(`the share ${name} is saved, but not mounted on every node; they keep trying`, {
      hint: `${context.program} mount list`,
    });
  },
});

const list: Command = command({
  summary: "show the shares, and the nodes on which they do not work",
  flags: OUTPUT,
  async run({ print }, context) {
    const views = await readMounts(await Server.find(context));
    const none = `There are no shares. Add one with: ${context.program} mount add NAME SOURCE`;
    print(views, views.length === 0 ? none : renderMounts(views));
  },
});

const remove: Command = command({
  summary: "unmount a share and delete its password; the files stay on the NAS",
  args: "NAME",
  example: "data",
  async run({ args: [name] }, context) {
    const server = await Server.find(context);
    await changeConfiguration(server, ({ mounts = [] }) => {
      const others = mounts.filter((share) => share.name !== name);
      if (others.length === mounts.length)
        throw new CommandError(`there is no share ${name}`, { hint: `${context.program} mount list` });
      return { mounts: others.length > 0 ? others : null };
    });
    await changeSecret(server, MOUNTS_SECRET, { [name]: null });
    context.stdout.write(`Removed the share ${name}; programs keep the files that they have open\n`);
  },
});

export const mount: Command = command({
  summary: "put NFS or SMB shares of a NAS at /nas in shells, jobs and notebooks",
  details: ["Run it as root on a server."],
  commands: { add, list, remove },
});

/** Also accepts the forms that file managers show. An error never quotes the source, which may contain a password. */
function parseMount(input: Mount): Mount {
  const source = input.source
    .replace(/^smb:/, "")
    .replace(/^nfs:\/\/([^/]+?):?\//, "$1:/")
    .replace(/^\\\\.*/, (path) => path.replaceAll("\\", "/"));
  const { data, error } = Mount.safeParse({ ...input, source });
  if (data) return data;
  throw new UsageError(error.issues.map(({ path, message }) => [...path, message].join(": ")).join("; "));
}

function withShare(mounts: readonly Mount[] = [], share: Mount): Mount[] {
  const old = mounts.find(({ name }) => name === share.name);
  if (old && old.source !== share.source)
    throw new CommandError(`/nas/${old.name} is already ${old.source}; remove it, or choose another name`);
  if (!old && mounts.length >= MAX_MOUNTS)
    throw new CommandError(`a cluster can have ${MAX_MOUNTS} shares; remove one`);
  return old ? mounts.with(mounts.indexOf(old), share) : [...mounts, share];
}

async function tryShare({ host }: Server, share: Mount, password: string | undefined): Promise<void> {
  const input = renderMountFile(share, password);
  const { exitCode, stderr } = await host.capture([MOUNT_PROGRAM, "try"], { input });
  if (exitCode === 0) return;
  const advice = isSmb(share.source)
    ? "the share's name, --username and the password"
    : "the path, and that the NAS exports it to the nodes' addresses";
  throw new CommandError(
    `cannot mount ${share.source}, so nothing was changed: ${plainLine(stderr)}. Check the host, ${advice}`,
  );
}

async function readMounts(server: Server): Promise<readonly MountView[]> {
  const { metadata, spec } = await readConfiguration(server);
  const { items } = await server.call("list the nodes", (client) => client.list(NODES));
  return (spec.mounts ?? []).map((share) => ({
    ...share,
    nodes: items.map(({ metadata: { name: node }, status }) => {
      if (findCondition(status?.conditions, "Ready")?.status !== "True") return { node, state: "Unknown" };
      const own = status?.mounts?.find(({ name }) => name === share.name);
      if (!own || own.observedGeneration < (metadata.generation ?? 0)) return { node, state: "Pending" };
      return { node, state: own.state, message: own.message };
    }),
  }));
}

function isSettled({ nodes }: MountView): boolean {
  return nodes.every(({ state }) => state === "Mounted" || state === "Unknown");
}

async function waitForNodes(server: Server, name: string, ms: number): Promise<readonly MountView[]> {
  const { clock, pollMs } = server.context;
  for (const end = clock.now() + ms; ; await delay(pollMs)) {
    const views = (await readMounts(server)).filter((view) => view.name === name);
    if (views.every(isSettled) || clock.now() >= end) return views;
  }
}

function renderMounts(views: readonly MountView[]): string {
  const rows = views.map(({ name, source, readOnly, group = "", nodes }) => [
    ...[`/nas/${name}`, source, readOnly === true ? "read-only" : "read-write", group],
    `${nodes.filter(({ state }) => state === "Mounted").length} of ${nodes.length} nodes`,
  ]);
  const notes = views.flatMap(({ name, nodes }) =>
    nodes
      .filter(({ state }) => state !== "Mounted")
      .map(({ node, state, message }) => plainLine(`${name} on ${node}: ${message ?? state}`)),
  );
  return (renderTable(["PATH", "SOURCE", "ACCESS", "GROUP", "MOUNTED"], rows) + notes.join("\n")).trimEnd();
}
