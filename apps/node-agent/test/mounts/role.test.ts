import { mkdir, mkdtemp, readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MOUNTS_DIRECTORY, type Mount } from "@cluster-os/api";
import { systemClock } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { MountsRole } from "../../src/roles/mounts/role.ts";
import type { Watched } from "../../src/roles/role.ts";
import { NEVER } from "../triggers.ts";

const NFS: Mount = { name: "data", source: "nas:/data" };
const SMB: Mount = { name: "scans", source: "//nas/scans", username: "LAB\\ada", group: "imaging" };

describe("the mounts role", () => {
  let root: string;
  let role: MountsRole;
  let nowMs: number;
  let started: string[];
  let watched: Set<string>;
  let objects: Record<string, object | undefined>;

  beforeEach(async () => {
    root = await mkdtemp(join(tmpdir(), "mounts-role-"));
    [nowMs, started, watched, objects] = [0, [], new Set(), {}];
    const watch = (_: unknown, name: string) => {
      watched.add(name);
      const get = (_: object, key: string): unknown =>
        ({ value: objects[name], hasSynced: name in objects, changed: NEVER })[key];
      return new Proxy({}, { get }) as Watched<never>;
    };
    const clock = { ...systemClock, now: () => nowMs };
    role = new MountsRole({ watch, clock }, { ensureStarted: async (unit) => void started.push(unit) }, root);
  });
  afterEach(() => rm(root, { recursive: true }));

  const fileOf = ({ name }: Mount): string => join(root, MOUNTS_DIRECTORY, name);
  const setPassword = (text: string) => (objects["mounts"] = { data: { scans: btoa(text) } });

  async function reconcile(mounts: readonly Mount[] | undefined): Promise<string[] | undefined> {
    objects["cluster"] = mounts && { metadata: { generation: 7 }, spec: { mounts } };
    for (const loop of role.loops()) await loop.round(new AbortController().signal);
    return role.status()?.mounts?.map(({ state, message }) => [state, message].join(" ").trim());
  }

  /** Responds to the share's present file, as libexec/nas-mount does. */
  async function report(mount: Mount, ...lines: readonly string[]): Promise<void> {
    const revision = /^revision=(.*)/.exec(await readFile(fileOf(mount), "utf8"))?.[1];
    await mkdir(join(root, "run/cluster-os-mounts"), { recursive: true });
    await writeFile(join(root, `run/cluster-os-mounts/${mount.name}.state`), [revision, ...lines].join("\n"));
  }

  it("writes, starts and reports nothing without a share", async () => {
    await reconcile([]);
    expect([role.status(), started, await readdir(root), [...watched]]).to.deep.equal([
      {},
      [],
      [],
      ["cluster"],
    ]);
    expect(role.isReadyForJobs()).to.equal(true);
  });

  it("starts a share's unit, and reports only results for the present settings", async () => {
    expect(await reconcile([NFS])).to.deep.equal(["Pending"]);
    expect(started).to.deep.equal(["cluster-os-mount@data.service"]);
    await report(NFS, "Mounted");
    expect(await reconcile([NFS])).to.deep.equal(["Mounted"]);
    await report(NFS, "Unavailable", "no\u001b response");
    expect(await reconcile([NFS])).to.deep.equal(["Unavailable no  response"]);
    expect(await reconcile([{ ...NFS, readOnly: true }])).to.deep.equal(["Pending"]);
  });

  it("keeps the shares while the ClusterConfiguration is missing, and deletes one that was removed", async () => {
    await reconcile([NFS]);
    await reconcile(undefined);
    expect(await readdir(join(root, MOUNTS_DIRECTORY))).to.deep.equal(["data"]);
    expect(await reconcile([])).to.equal(undefined);
    expect(await readdir(join(root, MOUNTS_DIRECTORY))).to.deep.equal([]);
  });

  it("waits for the Secret, and gives the password only to root's file", async () => {
    expect([await reconcile([SMB]), started]).to.deep.equal([["Pending"], []]);
    setPassword("a,b c=\n");
    await reconcile([SMB]);
    const text = await readFile(fileOf(SMB), "utf8");
    expect(text).to.match(
      /\noptions=.*,gid=imaging,.*dir_mode=0770\ndomain=LAB\nusername=ada\npassword=a,b c=\n$/,
    );
    expect((await stat(fileOf(SMB))).mode & 0o777).to.equal(0o600);
    await report(SMB, "Mounted");
    setPassword("new");
    expect(await reconcile([SMB])).to.deep.equal(["Pending"]);
  });

  it("drops a password that has several lines", async () => {
    setPassword("one\noptions=suid");
    await reconcile([SMB]);
    expect(await readFile(fileOf(SMB), "utf8")).not.to.match(/password|options=suid/);
  });

  it("looks again when it must stop holding jobs, also without an event", async () => {
    await reconcile([NFS]);
    nowMs = 30_000;
    expect(await role.loops()[0]?.round(new AbortController().signal)).to.equal(10_000);
  });

  it("holds jobs only until the first attempt has ended, or for 40 seconds", async () => {
    await reconcile([NFS]);
    expect(role.isReadyForJobs()).to.equal(false);
    await report(NFS, "Failed", "no response");
    await reconcile([NFS]);
    expect(role.isReadyForJobs()).to.equal(true);
    nowMs = 40_000;
    await reconcile([NFS, SMB]);
    expect(role.isReadyForJobs()).to.equal(true);
  });
});
