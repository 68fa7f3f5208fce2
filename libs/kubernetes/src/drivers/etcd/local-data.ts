import { commitAllEntries } from "../../plan/etcd-log.ts";
import { PATHS } from "../../settings.ts";
import type { Context } from "../context.ts";
import { execute } from "../host/programs.ts";
import { runEtcdUntil } from "./run.ts";

/** Allows for several hundred megabytes on a slow disk. */
const COPY_TIMEOUT_MS = 300_000;

/**
 * Recovers all data that reached this node's stopped etcd member, and returns the path of a snapshot file without a hash. The
 * database holds only entries that the member knew to be committed. Later entries, which other members may have acknowledged to
 * clients, are only in its write-ahead log. So this runs a single-member etcd on a copy in `directory` until it has applied the
 * whole log.
 */
export async function recoverLocalData(
  context: Context,
  directory: string,
  signal: AbortSignal,
): Promise<string> {
  const { host } = context;
  await host.remove(directory);
  await host.makeFolder(directory, 0o700);
  const copy = ["--recursive", "--", `${PATHS.etcdDirectory}/member`, `${directory}/member`];
  await execute(context, "cp", copy, signal, COPY_TIMEOUT_MS);
  const files = (await host.list(`${directory}/member/wal`)).filter((name) => name.endsWith(".wal")).sort();
  const newest = files.at(-1) ?? "";
  // The name holds the sequence number and the first entry's index: 0000000000000003-00000000000186a1.wal.
  const firstIndex = BigInt(`0x${newest.slice(17, 33)}`);
  await host.patchFile(`${directory}/member/wal/${newest}`, (content) =>
    commitAllEntries(content, firstIndex),
  );
  const args = [
    `--data-dir=${directory}`,
    "--force-new-cluster",
    `--listen-client-urls=unix://${directory}/clients`,
    `--listen-peer-urls=unix://${directory}/peers`,
    // A dummy address: no client should connect.
    "--advertise-client-urls=http://127.0.0.1:1",
  ];
  const run = { args, donePattern: /"msg":"ready to serve client requests"/, what: "its own log" };
  await runEtcdUntil(context, { ...run, logPath: `${PATHS.logs}/etcd-recover.log` }, signal);
  return `${directory}/member/snap/db`;
}
