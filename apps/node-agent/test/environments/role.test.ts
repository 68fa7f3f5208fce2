import { existsSync } from "node:fs";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  ENVIRONMENTS_DESIRED_KEY,
  ENVIRONMENTS_DESIRED_PATH,
  ENVIRONMENTS_REPORT_PATH,
  type EnvironmentsDesired,
} from "@cluster-os/api";
import { BUILD_REPORT_PATH, WAKE_PATH } from "@cluster-os/environments/node";
import { expect } from "chai";
import { EnvironmentFiles } from "../../src/roles/environments/files.ts";
import { EnvironmentsRole } from "../../src/roles/environments/role.ts";
import type { Watched } from "../../src/roles/role.ts";
import { NEVER } from "../triggers.ts";

const CURRENT = "a".repeat(16);
const OLD = "b".repeat(16);
const BUILD = {
  id: "c".repeat(16),
  name: "science",
  node: "n-a",
  lockKey: OLD,
  settings: { version: 1 },
} as const;
const DESIRED: EnvironmentsDesired = {
  version: 1,
  environments: [{ name: "science", default: CURRENT, versions: [CURRENT, OLD], kernel: true }],
  images: [CURRENT, OLD].map((id) => ({ id, digest: `sha256:${id.repeat(4)}`, sizeBytes: 1 })),
  builds: [BUILD],
  remove: [],
};

describe("the environments role", () => {
  let root: string;
  let source: { hasSynced: boolean; isDenied: boolean; value: unknown; changed: typeof NEVER };
  let role: EnvironmentsRole;

  beforeEach(async () => {
    root = await mkdtemp(join(tmpdir(), "environments-role-"));
    source = { hasSynced: true, isDenied: false, value: undefined, changed: NEVER };
    role = new EnvironmentsRole(
      { watch: () => source as Watched<never>, self: async () => ({ name: "n-a" }) },
      new EnvironmentFiles(root),
    );
  });
  afterEach(() => rm(root, { recursive: true }));

  const write = (path: string, value: object) => writeFile(join(root, path), JSON.stringify(value));

  /** Runs each loop once, and returns the errors. */
  async function reconcile(desired?: object, key: string = ENVIRONMENTS_DESIRED_KEY): Promise<string> {
    source.value = desired && { data: { [key]: JSON.stringify(desired) } };
    const errors: unknown[] = [];
    for (const loop of role.loops())
      await loop.round(new AbortController().signal).catch((error) => errors.push(error));
    return errors.join();
  }

  it("is ready without environments, once the API has responded", async () => {
    source.hasSynced = false;
    await reconcile();
    expect(role.isReadyForJobs()).to.equal(false);
    source.isDenied = true;
    await reconcile();
    expect(role.isReadyForJobs()).to.equal(true);
    expect(role.status()).to.deep.equal({ environments: { images: [] } });
  });

  for (const [current, old, condition, isReady] of [
    ["Failed", "Mounted", "False", false],
    ["Mounted", "Fetching", "True", false],
    ["Mounted", "Failed", "True", true],
  ] as const) {
    it(`${isReady ? "starts" : "blocks"} slurmd if the default is ${current} and an old version ${old}`, async () => {
      await reconcile(DESIRED);
      expect(role.isReadyForJobs()).to.equal(false);
      await write(ENVIRONMENTS_REPORT_PATH, {
        images: [
          { id: CURRENT, state: current },
          { id: OLD, state: old },
        ],
      });
      await reconcile(DESIRED);
      expect([role.conditions()?.[0]?.status, role.isReadyForJobs()]).to.deep.equal([condition, isReady]);
    });
  }

  it("starts slurmd once an environment that cannot be mounted is being deleted", async () => {
    await reconcile(DESIRED);
    await write(ENVIRONMENTS_REPORT_PATH, { images: [CURRENT, OLD].map((id) => ({ id, state: "Failed" })) });
    await reconcile({
      ...DESIRED,
      environments: DESIRED.environments.map((one) => ({ ...one, deleting: true })),
    });
    expect([role.conditions()?.[0]?.status, role.isReadyForJobs()]).to.deep.equal(["True", true]);
  });

  it("keeps its copy when the ConfigMap is missing or from a newer version", async () => {
    await reconcile(DESIRED);
    await reconcile();
    expect(await reconcile({ version: 2 })).to.contain("keeping the local copy");
    expect(await readFile(join(root, ENVIRONMENTS_DESIRED_PATH), "utf8")).to.contain(CURRENT);
  });

  it("on ARM64, ignores the images of amd64 and copies its own", async () => {
    const { arch } = process;
    Object.defineProperty(process, "arch", { value: "arm64" });
    try {
      expect(await reconcile(DESIRED)).to.equal("");
      expect([existsSync(join(root, ENVIRONMENTS_DESIRED_PATH)), role.isReadyForJobs()]).to.deep.equal([
        false,
        true,
      ]);
      await reconcile(DESIRED, "arm64.desired.json");
      expect(await readFile(join(root, ENVIRONMENTS_DESIRED_PATH), "utf8")).to.contain(CURRENT);
    } finally {
      Object.defineProperty(process, "arch", { value: arch });
    }
  });

  it("wakes the agent once for each change, even if the disk cannot be written", async () => {
    await write("var", {});
    expect(await reconcile(DESIRED)).to.contain("ENOTDIR");
    await rm(join(root, WAKE_PATH));
    await reconcile(DESIRED);
    expect(existsSync(join(root, WAKE_PATH))).to.equal(false);
  });

  it("reports a build only while it is assigned to this node", async () => {
    await reconcile(DESIRED);
    await write(BUILD_REPORT_PATH, { id: BUILD.id, state: "Running" });
    await reconcile(DESIRED);
    expect(role.status()?.environments?.build?.state).to.equal("Running");
    await reconcile({ ...DESIRED, builds: [{ ...BUILD, node: "n-b" }] });
    expect(role.status()?.environments?.build).to.equal(undefined);
  });
});
