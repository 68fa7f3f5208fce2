import { mkdir, mkdtemp, readFile, rm, stat, utimes, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import {
  DIRECTORIES_FILE,
  readStorageSecret,
  SHARED_HOME_FILE,
  STORAGE_DESIRED_PATH,
  STORAGE_MONITOR_KEY_PATH,
  STORAGE_REPORT_PATH,
  StorageRecovery,
  storageSecretData,
} from "@cluster-os/api";
import type { Secret } from "@cluster-os/kube";
import { seededRng, silentLogger, Timeouts } from "@cluster-os/std";
import { generateCephKey, generateUuid } from "@cluster-os/storage";
import { expect } from "chai";
import type { RoleContext } from "../../src/roles/role.ts";
import { StorageFiles } from "../../src/roles/storage/files.ts";
import { StorageRole } from "../../src/roles/storage/role.ts";
import { NEVER } from "../triggers.ts";

const rng = seededRng(1);
const [fsid, otherFsid, monitorKey] = [generateUuid(rng), generateUuid(rng), generateCephKey(rng)];
const node = { name: "n-a", address: "10.86.0.1" };
const SPEC = {
  version: 1,
  fsid,
  revision: 5,
  node,
  monitors: [node],
  clientKey: generateCephKey(rng),
  monitorKey,
};
const MOUNTED = { fsid, mount: { state: "Mounted" }, home: { state: "Shared" } };

describe("the storage role", () => {
  let root: string;
  let now: number;
  let objects: Map<string, object>;
  let role: StorageRole;

  beforeEach(async () => {
    root = await mkdtemp(join(tmpdir(), "storage-role-"));
    now = 0;
    objects = new Map();
    const client = { replace: (_: unknown, secret: Secret) => objects.set(secret.metadata.name, secret) };
    const context = {
      self: () => Promise.resolve(node),
      watch: (_: unknown, name: string) => ({
        changed: NEVER,
        get value() {
          return objects.get(name);
        },
      }),
      useClient: (action: (client: unknown) => unknown) => action(client),
      clock: { now: () => now, wallTime: () => 1_000_000 + now },
      logger: silentLogger,
      timeouts: Timeouts.DEFAULT,
    };
    role = new StorageRole(context as unknown as RoleContext, new StorageFiles(root));
  });

  afterEach(() => rm(root, { recursive: true }));

  async function reconcile(): Promise<void> {
    for (const loop of role.loops()) await loop.round(new AbortController().signal);
  }

  async function put(path: string, content: string | object): Promise<void> {
    await mkdir(dirname(join(root, path)), { recursive: true });
    await writeFile(join(root, path), typeof content === "string" ? content : JSON.stringify(content));
    await utimes(join(root, path), 0, 1000 + now / 1000);
  }

  function offer(spec: object): Promise<void> {
    objects.set("storage-node-n-a", {
      metadata: { name: "storage-node-n-a" },
      data: storageSecretData(spec),
    });
    return reconcile();
  }

  async function recovery() {
    objects.set("storage-recovery-n-a", { metadata: { name: "storage-recovery-n-a" } });
    await reconcile();
    return readStorageSecret(objects.get("storage-recovery-n-a"), StorageRecovery);
  }

  const stored = async (path = STORAGE_DESIRED_PATH) =>
    JSON.parse(await readFile(join(root, path), "utf8")) as unknown;

  it("stores the desired state for root only, and keeps it when the objects are gone", async () => {
    objects.set("storage-directories", { data: { "directories.json": '{"version":1}' } });
    await offer(SPEC);
    objects.clear();
    await reconcile();
    expect([await stored(), await stored(DIRECTORIES_FILE)]).to.deep.equal([SPEC, { version: 1 }]);
    expect((await stat(join(root, STORAGE_DESIRED_PATH))).mode & 0o777).to.equal(0o600);
  });

  it("keeps its copy instead of an older or an invalid one", async () => {
    await offer(SPEC);
    await offer({ ...SPEC, revision: 4 });
    const error = await offer({ ...SPEC, version: 2 }).catch(String);
    expect(error).to.include("keeping the local copy").and.not.include(monitorKey);
    expect(await stored()).to.deep.equal(SPEC);
  });

  it("does not join the creation of a new file system while it has data, and archives its keys for another one", async () => {
    await put(STORAGE_REPORT_PATH, MOUNTED);
    await offer(SPEC);
    await offer({ ...SPEC, fsid: otherFsid, founder: "n-a" });
    expect(await stored()).to.deep.equal(SPEC);
    await offer({ ...SPEC, fsid: otherFsid });
    expect(await stored()).to.include({ fsid: otherFsid });
    expect(await recovery()).to.deep.equal({ fsid, monitorKey, desired: SPEC });
  });

  it("returns the monitors' key alone if that is all it has, and nothing without it", async () => {
    await put(STORAGE_REPORT_PATH, MOUNTED);
    expect(await recovery()).to.equal(undefined);
    await put(STORAGE_MONITOR_KEY_PATH, `${monitorKey}\n`);
    expect(await recovery()).to.deep.equal({ fsid, monitorKey });
  });

  it("reports no status before storage-agent's first report, but knows that /home is missing", async () => {
    await put(SHARED_HOME_FILE, "");
    await reconcile();
    expect([role.status(), role.conditions()?.[0]?.reason]).to.deep.equal([undefined, "MountFailed"]);
    now += 61_000;
    await reconcile();
    expect(role.status()?.storage?.stale).to.equal(true);
  });

  it("marks a stale report, and omits its cluster-wide fields", async () => {
    const report = { ...MOUNTED, directories: { observedAt: "2026-01-01T00:00:00Z", hasUserFiles: false } };
    await put(STORAGE_REPORT_PATH, report);
    await offer(SPEC);
    expect(role.status()?.storage).to.deep.equal({ ...report, desired: { fsid, revision: 5 } });
    now += 61_000;
    await reconcile();
    expect(role.status()?.storage).to.include({ stale: true, fsid }).and.not.have.property("directories");
    expect(role.conditions()?.[0]?.status).to.equal("Unknown");
    await put(STORAGE_REPORT_PATH, report);
    await reconcile();
    expect(role.conditions()?.[0]?.status).to.equal("True");
  });

  it("schedules a pass for the moment at which the report becomes stale", async () => {
    await put(STORAGE_REPORT_PATH, MOUNTED);
    await reconcile();
    now += 45_000;
    const loop = role.loops().find(({ name }) => name === "storage-report");
    now += (await loop?.round(new AbortController().signal)) ?? 0;
    expect([now, role.status()?.storage?.stale]).to.deep.equal([60_001, undefined]);
    await reconcile();
    expect(role.status()?.storage?.stale).to.equal(true);
  });

  it("has no condition while storage is disabled", async () => {
    await offer({ ...SPEC, disabled: true });
    expect(role.conditions()).to.deep.equal([]);
  });
});
