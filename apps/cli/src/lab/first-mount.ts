import { CommandError, type Timeouts } from "@cluster-os/std";
import { waitFor } from "@cluster-os/std/drivers";
import type { Context } from "../cluster/context.ts";
import type { Host } from "../cluster/hosts.ts";
import { waitForServer } from "../cluster/kubectl.ts";
import { hasStorage, readFilesystem, readReport } from "../cluster/storage/read.ts";

const TIMEOUT_MS = 300_000;

/** For `up`: waits until every machine that has the storage package uses the shared /home. */
export async function waitForSharedHome(
  machines: readonly Host[],
  timeouts: Timeouts,
  context: Context,
): Promise<void> {
  const installed = await Promise.all(machines.map(hasStorage));
  const expected = machines.filter((_, index) => installed[index]);
  if (expected.length === 0) return;
  const server = await waitForServer(machines, context);
  const filesystem = await readFilesystem(server, "server").catch(() => undefined);
  if (filesystem?.spec?.disabled === true) return;
  const { stdout, program, pollMs } = context;
  stdout.write("\nWaiting for the shared /home ...\n");
  const timeoutMs = timeouts.ms(TIMEOUT_MS);
  const isShared = async (): Promise<boolean> =>
    (await Promise.all(expected.map(readReport))).every((report) => report?.home?.state === "Shared");
  await waitFor(isShared, { what: "the shared /home", timeoutMs, everyMs: 2 * pollMs }).catch(
    (cause: unknown) => {
      throw new CommandError(
        `not every node had the shared /home within ${timeoutMs / 1000} s; the cluster is still running`,
        { log: `${program} logs m1 --unit cluster-os-storage`, hint: `${program} status`, cause },
      );
    },
  );
  stdout.write(`/home and /shared are mounted on ${expected.map(({ name }) => name).join(", ")}.\n`);
}
