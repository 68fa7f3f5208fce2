import type { BackupRecord, RestoreJob } from "@cluster-os/api";
import { changeRecord, readRecord } from "@cluster-os/backup";
import { systemClock } from "@cluster-os/std/drivers";
import { expect } from "chai";
import type { Server } from "../src/cluster/server.ts";
import {
  cancelRestore,
  followRestore,
  startRestore,
  unfinishedRestore,
} from "../src/commands/backup/restore-job.ts";
import { renderBackupStatus, statusOf } from "../src/commands/backup/views.ts";

const SETTINGS = { target: "disk", schedule: "02:00" };
const REQUEST = { backup: "abc", path: "home/ada", to: "home/ada" };
const SAME = { path: "home/ada", to: "home/ada", from: undefined };

/** A server whose restore unit makes `change` when it is started. */
function serverWith(change: Partial<RestoreJob>): { readonly server: Server; readonly output: string[] } {
  const output: string[] = [];
  let stored: object | undefined;
  const write = async (_: unknown, object: object): Promise<object> => (stored = object);
  const client = {
    get: async () => ({ spec: { backup: SETTINGS }, metadata: {} }),
    find: async ({ kind }: { kind: string }) => (kind === "ConfigMap" ? stored : undefined),
    create: write,
    replace: write,
  };
  const stdout = { write: (text: string) => void output.push(text) };
  const capture = (argv: readonly string[]): Promise<unknown> => {
    output.push(argv.join(" "));
    return changeRecord(
      server,
      (live) => live?.restore && { ...live, restore: { ...live.restore, ...change } },
    );
  };
  const server = {
    call: (_: string, call: (client: unknown) => unknown) => call(client),
    host: { capture },
    context: { stdout, stderr: stdout, clock: systemClock, program: "cluster-os" },
  } as unknown as Server;
  return { server, output };
}

async function statusAt(server: Server, nowMs: number): Promise<string> {
  return renderBackupStatus(statusOf(SETTINGS, (await readRecord(server)) as BackupRecord, nowMs));
}

describe("the command's side of a restore", function () {
  this.timeout(60_000);

  it("starts the unit, and prints its steps and its error", async () => {
    const { server, output } = serverWith({
      steps: ["one", "two"],
      stepCount: 2,
      result: { error: "no room" },
    });
    const job = await startRestore(server, "n-a", REQUEST);
    expect(await followRestore(server, job).catch(String)).to.include("no room");
    expect(output.join("\n")).to.match(/start --no-block cluster-os-backup@restore.*one.*two/s);
    expect(await unfinishedRestore(server, SAME)).to.equal(undefined);
  });

  it("follows the same restore again, and refuses another until that is cancelled", async () => {
    const { server } = serverWith({});
    const job = await startRestore(server, "n-a", REQUEST);
    expect(await unfinishedRestore(server, SAME)).to.deep.equal(job);
    for (const other of [{ to: "home/bob" }, { from: "def" }])
      expect(await unfinishedRestore(server, { ...SAME, ...other }).catch(String)).to.include("--cancel");
    expect(await startRestore(server, "n-b", REQUEST).catch(String)).to.include("has not finished");
    await cancelRestore(server);
    expect(await cancelRestore(server).catch(String)).to.include("no restore is running");
    expect(await startRestore(server, "n-b", REQUEST)).to.include({ node: "n-b" });
  });

  it("shows progress in the status only while it is current", async () => {
    const { server } = serverWith({});
    await startRestore(server, "n-a", REQUEST);
    expect(await statusAt(server, Date.now())).to.match(/^Restore: +on n-a, starting/m);
    expect(await statusAt(server, Date.now() + 600_000)).to.match(/^Restore: +on n-a, interrupted/m);
  });
});
