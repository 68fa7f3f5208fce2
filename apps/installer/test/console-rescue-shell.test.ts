import { expect } from "chai";
import { RescueShell } from "../src/console/rescue-shell.ts";
import { KEY, NodeTree } from "./node-tree.ts";

function setUp(tree: NodeTree) {
  const state = { now: 0, status: 3, runs: 0 };
  const run = async () => {
    state.runs += 1;
    return { status: state.status };
  };
  return { state, shell: new RescueShell(tree.root, run, { now: () => state.now }) };
}

describe("console: the state of the rescue shell", () => {
  it("is checked every two minutes while nothing changes", async () => {
    using tree = new NodeTree();
    const { state, shell } = setUp(tree);
    for (; state.now < 240_000; state.now += 10_000) expect(await shell.isOpen()).to.equal(true);
    expect(state.runs).to.equal(2);
  });

  for (const path of [
    "etc/shadow",
    "etc/sudoers.d/ann",
    "etc/ssh/cluster-os-admin-keys",
    "root/.ssh/authorized_keys",
  ])
    it(`is checked at once when ${path} changes`, async () => {
      using tree = new NodeTree();
      const { state, shell } = setUp(tree);
      await shell.isOpen();
      tree.write(path, KEY);
      state.status = 0;
      expect(await shell.isOpen()).to.equal(false);
    });

  it("is checked again after has-login has failed", async () => {
    using tree = new NodeTree();
    const { state, shell } = setUp(tree);
    state.status = 1;
    expect(await shell.isOpen()).to.equal(false);
    state.status = 3;
    expect(await shell.isOpen()).to.equal(true);
  });
});
