import { expect } from "chai";
import type { DaemonArguments } from "../../src/host.ts";
import { LockRecovery } from "../../src/mount/lost-locks.ts";
import { failureOf, TestNode } from "./node.ts";

/** A ceph-fuse with one file of interest. While its cache is limited, time drops the inodes that are not open. */
class FuseNode extends TestNode {
  address = 1;
  unusedInodes = 10;
  marked: "open" | "closed" | undefined;
  isLimited = false;
  ignores: string | undefined;
  readonly queried: string[] = [];

  startAgent(): LockRecovery {
    const queryDaemon = async (
      socket: string,
      prefix: string,
      _timeoutMs: number,
      args?: DaemonArguments,
    ) => {
      expect(socket).to.equal(`${this.roots.run}/fuse-shared.asok`);
      this.queried.push(prefix);
      return prefix === this.ignores ? undefined : this.#respond(prefix, args);
    };
    return new LockRecovery({ ...this.node, host: { ...this.node.host, queryDaemon } }, async () => {
      if (!this.isLimited) return;
      this.unusedInodes = 0;
      if (this.marked === "closed") this.marked = undefined;
    });
  }

  evict(holder: "open" | "closed"): void {
    this.address += 1;
    this.marked = holder;
  }

  times(prefix: string): number {
    return this.queried.filter((queried) => queried === prefix).length;
  }

  #respond(prefix: string, args: DaemonArguments | undefined): unknown {
    if (prefix === "mds_sessions") return { inst_str: `client ${this.address}`, sessions: [] };
    if (prefix === "status") return { inode_count: this.unusedInodes + 1 };
    if (prefix === "dump_cache") {
      const refs = this.marked === "open" ? 1 : 0;
      return { cache: [{ flags: this.marked === undefined ? 16 : 48, open_by_mode: [{ refs }] }] };
    }
    this.isLimited = prefix === "config set";
    expect(args).to.deep.equal({ var: "client_cache_size", ...(this.isLimited && { val: ["0"] }) });
    return this.isLimited ? { success: "" } : {};
  }
}

describe("the recovery of lost locks", () => {
  it("checks once and leaves the cache alone if no file is marked", async () => {
    using test = new FuseNode();
    await test.runPasses(test.startAgent(), 5);
    expect([test.times("dump_cache"), test.times("config set")]).to.deep.equal([1, 0]);
  });

  it("waits for the holder to close the file, empties the cache once, and then stops checking", async () => {
    using test = new FuseNode();
    const recovery = test.startAgent();
    await test.runPasses(recovery, 1);
    test.evict("open");
    await test.runPasses(recovery, 5);
    expect(test.times("config set")).to.equal(0);
    test.marked = "closed";
    await test.runPasses(recovery, 1);
    expect(test).to.include({ marked: undefined, isLimited: false });
    test.queried.length = 0;
    await test.runPasses(recovery, 5);
    expect(new Set(test.queried)).to.deep.equal(new Set(["mds_sessions"]));
  });

  it("empties a large cache without dumping it, and less often while a holder stays", async () => {
    using test = new FuseNode();
    const recovery = test.startAgent();
    test.evict("open");
    const busyHour = async (): Promise<void> => {
      test.queried.length = 0;
      for (let pass = 0; pass < 180; pass++) {
        test.unusedInodes = 100_000;
        await test.runPasses(recovery, 1);
      }
    };
    await busyHour();
    await busyHour();
    expect([test.times("config set"), test.times("dump_cache")]).to.deep.equal([12, 12]);
  });

  it("restores the cache and finishes the work of an agent that was killed", async () => {
    using test = new FuseNode();
    test.isLimited = true;
    await test.runPasses(test.startAgent(), 1);
    expect(test.isLimited).to.equal(false);
    test.evict("closed");
    await test.runPasses(test.startAgent(), 1);
    expect(test.marked).to.equal(undefined);
  });

  it("restores the cache in a later pass if ceph-fuse does not respond", async () => {
    using test = new FuseNode();
    const recovery = test.startAgent();
    await test.runPasses(recovery, 1);
    test.evict("closed");
    test.ignores = "config unset";
    expect(await failureOf(recovery.reconcile())).to.include('no valid response to "config unset"');
    expect(test.isLimited).to.equal(true);
    test.ignores = undefined;
    await test.runPasses(recovery, 1);
    expect(test.isLimited).to.equal(false);
  });
});
