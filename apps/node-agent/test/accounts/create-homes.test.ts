import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { SHARED_HOME_FILE } from "@cluster-os/api";
import { expect } from "chai";

const SCRIPT = join(import.meta.dirname, "../../../../infra/systemd/libexec/create-homes");

describe("accounts: the record of local files", () => {
  let root: string;
  const write = (path: string, text = ""): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  };
  const findsFiles = (): boolean => {
    execFileSync(SCRIPT, [root]);
    return existsSync(join(root, "var/lib/cluster-os-accounts/has-local-files"));
  };

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), "homes-"));
    write("etc/passwd", "ada:x:10000:10000::/home/ada:/bin/bash\n");
    write("etc/shadow", "ada:!:1::::::\n");
    write("etc/group", "cluster-os-users:x:990:ada\n");
    for (const path of ["etc/skel/.profile", "home/ada/.profile", "home/unmanaged/notes"]) write(path, "a");
  });
  afterEach(() => rmSync(root, { recursive: true }));

  it("follows new, deleted and changed files in managed homes", () => {
    expect(findsFiles()).to.equal(false);
    write("home/ada/thesis/one.tex");
    expect(findsFiles()).to.equal(true);
    rmSync(join(root, "home/ada/thesis"), { recursive: true });
    expect(findsFiles()).to.equal(false);
    write("home/ada/.profile", "b");
    expect(findsFiles()).to.equal(true);
  });

  it("stays when the node switches to the shared /home", () => {
    write("home/ada/notes");
    findsFiles();
    write(SHARED_HOME_FILE);
    expect(findsFiles()).to.equal(true);
  });
});
