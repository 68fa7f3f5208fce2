import { agreeOnAll } from "../../plan/etcd-log.ts";
import { PATHS } from "../../settings.ts";
import type { Context } from "../context.ts";
import { execute } from "../host/programs.ts";
import { runEtcdUntil } from "./run.ts";

/** Some hundreds of megabytes on a slow disk. */
const COPY_TIMEOUT_MS = 300_000;

/**
 * All that has reached this machine's member of etcd, which does not run, as the path of a file like a snapshot's without its hash. The
 * data has only what the member knew to be agreed on; what it had heard of besides, and others may have acknowledged, is in its
 * log. So an etcd that is alone runs on a copy in `folder` until it has taken over the whole log.
 */
export async function collectOwnData(context: Context, folder: string, signal: AbortSignal): Promise<string> {
  const { host } = context;
  await host.remove(folder);
  await host.makeFolder(folder, 0o700);
  const copy = ["--recursive", "--", `${PATHS.etcdFolder}/member`, `${folder}/member`];
  await execute(context, "cp", copy, signal, COPY_TIMEOUT_MS * host.patience);
  const files = (await host.list(`${folder}/member/wal`)).filter((name) => name.endsWith(".wal")).sort();
  const newest = files.at(-1) ?? "";
  // Named by its number and the index of its first entry: 0000000000000003-00000000000186a1.wal.
  const firstIndex = BigInt(`0x${newest.slice(17, 33)}`);
  await host.patchFile(`${folder}/member/wal/${newest}`, (content) => agreeOnAll(content, firstIndex));
  const args = [
    `--data-dir=${folder}`,
    "--force-new-cluster",
    `--listen-client-urls=unix://${folder}/clients`,
    `--listen-peer-urls=unix://${folder}/peers`,
    // Nobody is to come.
    "--advertise-client-urls=http://127.0.0.1:1",
  ];
  const run = { args, said: /"msg":"ready to serve client requests"/, what: "its own log" };
  await runEtcdUntil(context, { ...run, logPath: `${PATHS.logs}/etcd-recover.log` }, signal);
  return `${folder}/member/snap/db`;
}
