import { spawnSync } from "node:child_process";
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { KEY, LIBEXEC, NodeTree } from "./node-tree.ts";

const HASH = "$y$j9T$salt$hash";

function addUser(tree: NodeTree, hash: string, shell = "/bin/bash"): void {
  tree.append("etc/passwd", `user:x:1000:1000::/home/user:${shell}\n`);
  tree.append("etc/shadow", `user:${hash}:1::::::\n`);
}

function addSudo(tree: NodeTree, members: string): void {
  tree.write("usr/bin/sudo", "", 0o755);
  tree.write("etc/sudoers", "# user ALL=(ALL) ALL\nroot ALL=(ALL) ALL\n%sudo\tALL=(ALL) ALL\n");
  tree.write("etc/group", `root:x:0:\nsudo:x:27:${members}\n`);
}

describe("has-login", () => {
  const cases: Record<string, readonly [number, ...((tree: NodeTree) => void)[]]> = {
    "a fresh node": [3],
    "a root password": [0, (tree) => tree.write("etc/shadow", `root:${HASH}:1::::::\n`)],
    "a locked root password": [3, (tree) => tree.write("etc/shadow", `root:!${HASH}:1::::::\n`)],
    "a key of root": [0, (tree) => tree.write("root/.ssh/authorized_keys", KEY)],
    "a key with options": [0, (tree) => tree.write("root/.ssh/authorized_keys", `no-pty ${KEY}\n`)],
    "a key in a comment": [3, (tree) => tree.write("root/.ssh/authorized_keys", `\n # ${KEY}\n`)],
    "a key of a user who may use sudo": [
      0,
      (tree) => addUser(tree, "!"),
      (tree) => addSudo(tree, "user"),
      (tree) => tree.write("home/user/.ssh/authorized_keys", KEY),
    ],
    "a key of a SLURM user, who cannot become root": [
      3,
      (tree) => addUser(tree, "!"),
      (tree) => tree.write("etc/ssh/authorized_keys.d/user", KEY),
    ],
    "a key of an account without a shell": [
      3,
      (tree) => addUser(tree, "!", "/usr/sbin/nologin"),
      (tree) => addSudo(tree, "user"),
      (tree) => tree.write("home/user/.ssh/authorized_keys", KEY),
    ],
    "a password without sudo": [3, (tree) => addUser(tree, HASH), (tree) => addSudo(tree, "user2")],
    "a password and the sudo group": [
      0,
      (tree) => addUser(tree, HASH),
      (tree) => addSudo(tree, "other,user"),
    ],
    "a password and a sudo rule": [
      0,
      (tree) => addUser(tree, HASH),
      (tree) => addSudo(tree, ""),
      (tree) => tree.write("etc/sudoers.d/user", "user ALL=(ALL) ALL"),
    ],
    "the sudo group without a password": [3, (tree) => addUser(tree, "!"), (tree) => addSudo(tree, "user")],
    "no shadow file": [1, (tree) => rmSync(join(tree.root, "etc/shadow"))],
  };
  for (const [name, [status, ...steps]] of Object.entries(cases)) {
    it(`exits with ${status} for ${name}`, () => {
      using tree = new NodeTree();
      for (const step of steps) step(tree);
      expect(spawnSync(join(LIBEXEC, "has-login"), [tree.root]).status).to.equal(status);
    });
  }
});

describe("rescue-getty", () => {
  /** Runs a copy of the script with stand-ins for has-login, agetty and login, which print their arguments. */
  function run(hasLoginStatus: number, ...args: readonly string[]): string {
    using tree = new NodeTree();
    tree.write("bin/rescue-getty", readFileSync(join(LIBEXEC, "rescue-getty")), 0o755);
    tree.write("bin/has-login", `#!/bin/sh\nexit ${hasLoginStatus}\n`, 0o755);
    for (const name of ["agetty", "login"])
      tree.write(`bin/${name}`, `#!/bin/sh\necho ${name} "$@"\n`, 0o755);
    const env = { PATH: `${tree.root}/bin:/usr/bin:/bin` };
    return spawnSync(join(tree.root, "bin/rescue-getty"), args, { env, input: "\n", encoding: "utf8" })
      .stdout;
  }

  it("offers a root shell while no administrator can log in", () => {
    expect(run(3)).to.match(/Press Enter for a root shell.\nagetty --skip-login/);
    expect(run(3, "login")).to.equal("login -f root\n");
  });

  for (const status of [0, 1, 124]) {
    it(`asks for a password if has-login exits with ${status}, also after the shell was offered`, () => {
      expect(run(status)).to.match(/^agetty --noclear/);
      expect(run(status, "login")).to.equal("login\n");
      expect(run(status, "login", "--", "root")).to.equal("login -- root\n");
    });
  }
});
