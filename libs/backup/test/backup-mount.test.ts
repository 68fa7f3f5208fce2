import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { explainRestic } from "../src/errors.ts";

const PROGRAM = join(import.meta.dirname, "../../../infra/systemd/libexec/storage-private-mount");
/** A bind mount stands in for each Ceph client. */
const FILES = {
  "node.env": "FSID=f\nMONITOR_ID=n\n",
  "ceph.conf": "mon_host = [v2:127.0.0.1:3300],[v2:127.0.0.2:3300]\n",
  "mount-shared.json": "first",
  mount: `#!/bin/sh
    [ "$2" = ceph ] || exec /bin/mount "$@"
    echo "$*" >log; /bin/mount --bind files "$4"`,
  "ceph-fuse": `#!/bin/sh
    mkdir new; /bin/mount -t tmpfs tmpfs new; cp -a files/. new; /bin/mount --bind new private
    while mountpoint -q private; do sleep 0.05; done
    echo "closed$PASSWORD" >log`,
};

describe("a backup's private mount", function () {
  this.timeout(120_000);
  let cwd: string;
  before(function () {
    if (process.getuid?.() !== 0) this.skip();
  });
  beforeEach(async () => {
    cwd = await mkdtemp(join(tmpdir(), "backup-mount-"));
    for (const [name, text] of Object.entries(FILES)) await writeFile(join(cwd, name), text, { mode: 0o755 });
    const script = "mkdir -p target files/.snap/s; cd files/.snap/s; echo thesis >file; ln -s file link";
    await execa("sh", ["-ec", script], { cwd });
  });
  afterEach(() => rm(cwd, { recursive: true }));

  const log = (): Promise<string> => readFile(join(cwd, "log"), "utf8");
  const run = (client: string, script: string) =>
    execa(
      "unshare",
      [
        "--mount",
        "--net",
        PROGRAM,
        `--state=${cwd}`,
        `--run=${cwd}`,
        client,
        ".snap/s",
        `${cwd}/target`,
        "sh",
        "-c",
        script,
      ],
      { cwd, reject: false, env: { PATH: `${cwd}:/usr/bin`, PASSWORD: "secret" } },
    );

  it("is read-only, follows no link, and does not share the kernel's client", async () => {
    const result = await run("kernel", "cd target; echo x >file; cat file link; readlink link; exit 3");
    expect(result, result.stderr).to.include({ exitCode: 3, stdout: "thesis\nfile" });
    expect(await log()).to.match(/node.n@f.home=\/ .*=127.0.0.1:3300\/127.0.0.2:3300,.*,ro,noshare,/);
  });

  it("passes on an interruption, and lets ceph-fuse close its session", async () => {
    const script = "trap 'echo $PASSWORD; exit' INT; kill -INT $PPID; while sleep 0.05; do :; done";
    expect((await run("fuse", script)).stdout).to.equal("secret");
    expect(await log()).to.equal("closed\n");
  });

  it("runs nothing if the mount fails, and does not blame the target", async () => {
    await writeFile(join(cwd, "ceph-fuse"), "#!/bin/sh\necho Connection timed out");
    const { exitCode, stdout, stderr } = await run("fuse", "echo ran");
    expect(stdout).to.equal("");
    expect(stderr).to.include("timed out");
    expect(explainRestic(exitCode, stderr).reason).to.equal("Failed");
  });

  it("ends when the node's own mount is replaced", async () => {
    const { stderr } = await run("fuse", "echo second >mount-shared.json; exec sleep 100");
    expect(stderr).to.include("lost its connection");
  });
});
