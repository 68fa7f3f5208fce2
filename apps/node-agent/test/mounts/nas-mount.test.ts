import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";

const PROGRAM = join(import.meta.dirname, "../../../../infra/systemd/libexec/nas-mount");
const ISOLATED = ["--mount", "--net", "--pid", "--kill-child", "--mount-proc"];
const metric = (value: number): string => `cluster_os_mount_available{name="data"} ${value}`;

describe("nas-mount", function () {
  this.timeout(120_000);
  let root: string;

  before(async function () {
    const { failed } = await execa("unshare", [...ISOLATED, "nft", "list", "ruleset"], { reject: false });
    if (failed) this.skip();
  });
  beforeEach(async () => (root = await mkdtemp(join(tmpdir(), "nas-mount-"))));
  afterEach(() => rm(root, { recursive: true }));

  async function run(name: string): Promise<string[]> {
    const script = ["bash", join(import.meta.dirname, "nas-mount.sh"), PROGRAM, root, name];
    const options = { timeout: 100_000, killSignal: "SIGKILL", env: { LC_ALL: "C" } } as const;
    const { stdout, stderr } = await execa("unshare", [...ISOLATED, ...script], options);
    expect(stderr).to.equal("");
    return stdout.split("\n");
  }

  it("mounts a share for running pods too, hides it from the kubelet, and leaves nothing after its removal", async () => {
    expect(await run("life")).to.deep.equal([
      ...["Mounted", metric(1), "rw,nosuid,nodev,relatime", "first mount: ramfs", "seen in the pod"],
      ...["status 10", "left: 0 mounts, files: ", "end"],
    ]);
  });

  it("reports why a mount fails, and follows a change", async () => {
    const [cause, ...rest] = await run("change");
    expect(cause).to.match(/^mount: /);
    expect(rest).to.deep.equal([metric(0), "touch: cannot touch 'nas/data/file': Read-only file system"]);
  });

  it("leaves an administrator's own mount alone", async () => {
    expect(await run("occupied")).to.deep.equal([
      ...["/nas/data is already in use on this node; move it away", metric(0)],
      "left: 1 mounts, files: nas/data nas/data/own",
    ]);
  });

  it("reports a share that hangs, and its return", async () => {
    expect(await run("hang")).to.deep.equal([
      ...["the NAS did not respond within 20 seconds", metric(0)],
      ...["Mounted", metric(1)],
    ]);
  });

  it("keeps probing during a shutdown, and gives up a share that hangs while systemd is silent", async () => {
    expect(await run("shutdown")).to.deep.equal(["waits for the users", "0"]);
    expect((await run("dead_at_shutdown")).join()).to.match(/^waits for the users,giving up \/nas\/data/);
  });

  it("lets only root reach the NFS port, and only while an NFS share is declared", async () => {
    expect(await run("filter")).to.deep.equal([
      ...["declared: root connects", "declared: a user is refused", "declared: a pod is refused"],
      ...["removed: root connects", "removed: a user connects", "removed: a pod connects"],
    ]);
  });

  it("tries a share without a trace", async () => {
    const [works, cause, ...rest] = await run("try");
    expect(works).to.equal("works");
    expect(cause).to.match(/^mount: /);
    expect(rest).to.deep.equal([
      ...["status 1", "the Secret mounts has no valid password for it", "status 1", "left: ."],
    ]);
  });
});
