import { resolve } from "node:path";
import type { ReleaseReport, UpgradeReport } from "@cluster-os/api";
import { expect } from "chai";
import { describeAge } from "../src/commands/upgrade-release.ts";
import { FakeLab, FakeMachine, NAMES, nodeStatus, type } from "./support.ts";

function report(change: Partial<UpgradeReport>, ...versions: readonly string[]): UpgradeReport {
  const nodes = versions.map((version, at) => ({
    name: NAMES[at] ?? "",
    role: at === 0 ? ("server" as const) : ("worker" as const),
    version,
    isReady: true,
    isAway: at === 2,
  }));
  return { wanted: "v1.35.4", state: "upgrading", what: "", nodes, ...change };
}

function serverWith(...reports: readonly UpgradeReport[]): FakeMachine {
  const status = nodeStatus(1, { role: "server" });
  const machine = new FakeMachine(1, { ...status, kubernetes: { ...status.kubernetes, state: "ready" } });
  machine.upgrades = [...reports];
  return machine;
}

describe("cluster-os upgrade", () => {
  const none = new FakeLab();

  it("shows the plan and changes nothing without --yes", async () => {
    const localHost = serverWith(report({ state: "planned" }, "v1.34.4", "v1.34.4"));
    const { exitCode, stdout } = await type("upgrade kubernetes new.deb", { lab: none, localHost });
    expect(exitCode).to.equal(0);
    expect(localHost.ran).to.deep.equal([
      `upgrade ${JSON.stringify({ package: resolve("new.deb"), confirmed: false })}`,
    ]);
    expect(stdout).to.equal(
      [
        "Kubernetes v1.35.4: planned, not started",
        "NODE           ROLE     KUBERNETES   STATE",
        `${NAMES[0]}   server   v1.34.4      ready`,
        `${NAMES[1]}   worker   v1.34.4      ready`,
        "To start the upgrade, add --yes and run it on the server that has new.deb",
        "",
      ].join("\n"),
    );
  });

  it("names the current step and those that follow", async () => {
    const plan = report({ state: "planned", wanted: "v1.37.3", via: ["v1.35.12", "v1.36.8"] }, "v1.34.4");
    const { stdout } = await type("upgrade kubernetes new.deb", { lab: none, localHost: serverWith(plan) });
    expect(stdout).to.include("Kubernetes v1.35.12 (then v1.36.8, v1.37.3): planned, not started\n");
  });

  it("prints only the final result as JSON", async () => {
    const localHost = serverWith(
      report({ what: "asked" }, "v1.34.4"),
      report({ what: "all machines run it", state: "done" }, "v1.35.4"),
    );
    const { stdout } = await type("upgrade kubernetes new.deb --yes -o json", { lab: none, localHost });
    expect(JSON.parse(stdout)).to.include({ state: "done" });
  });

  it("follows the upgrade to its end, and prints each change", async () => {
    const localHost = serverWith(
      report({ what: "asked" }, "v1.34.4"),
      report({ what: "n-b is upgraded" }, "v1.34.4"),
      report({ what: "n-b is upgraded" }, "v1.34.4"),
      report({ what: "all machines run it", state: "done" }, "v1.35.4", "v1.35.4", "v1.34.4"),
    );
    const { exitCode, stdout } = await type("upgrade kubernetes new.deb --yes", { lab: none, localHost });
    expect(exitCode).to.equal(0);
    expect(stdout).to.equal(
      [
        "Kubernetes v1.35.4: n-b is upgraded",
        "Kubernetes v1.35.4: all machines run it",
        "Kubernetes v1.35.4: all machines run it",
        "NODE           ROLE     KUBERNETES   STATE",
        `${NAMES[0]}   server   v1.35.4      ready`,
        `${NAMES[1]}   worker   v1.35.4      ready`,
        `${NAMES[2]}   worker   v1.34.4      offline`,
        "",
      ].join("\n"),
    );
  });

  it("exits with 1 if a node failed", async () => {
    const stopped = report({ state: "stopped", what: "n-b: no space left" }, "v1.34.4");
    const { exitCode, stdout } = await type("upgrade kubernetes new.deb --yes", {
      lab: none,
      localHost: serverWith(stopped),
    });
    expect(exitCode).to.equal(1);
    expect(stdout).to.include("n-b: no space left");
  });

  it("prints its status, also as JSON", async () => {
    const now = report({ what: "n-b is upgraded" }, "v1.34.4");
    const localHost = serverWith(now);
    expect((await type("upgrade status", { lab: none, localHost })).stdout).to.include(
      "n-b is upgraded\nNODE",
    );
    const { stdout } = await type("upgrade status -o json", { lab: none, localHost });
    expect(JSON.parse(stdout)).to.deep.equal(now);
  });

  it("queries a server of the lab", async () => {
    const worker = new FakeMachine(2, nodeStatus(2, { role: "worker" }));
    const lab = new FakeLab(worker, serverWith(report({ what: "all machines run it", state: "done" })));
    expect((await type("upgrade status", { lab })).stdout).to.include("all machines run it");
  });

  it("rejects invalid arguments", async () => {
    for (const words of ["upgrade", "upgrade everything", "upgrade kubernetes", "upgrade status now"])
      expect((await type(words, { lab: none })).exitCode, words).to.equal(2);
  });
});

describe("cluster-os upgrade BUNDLE", () => {
  const release = (state: ReleaseReport["state"], what: string): ReleaseReport => ({
    version: "0.3.0",
    state,
    what,
    nodes: [{ name: "n-a", role: "server", version: "0.2.0", state: "pending" }],
  });
  const run = async (words: string, ...releases: (ReleaseReport | undefined)[]) => {
    const localHost = Object.assign(serverWith(report({ state: "none" })), { releases });
    return { ...(await type(`upgrade ${words}`, { lab: new FakeLab(), localHost })), ran: localHost.ran };
  };

  it("only shows the plan with --dry-run, even with --yes", async () => {
    const { stdout, ran } = await run("/new.tar --dry-run --debian --yes", release("planned", "no reboot"));
    expect(JSON.parse(ran.join())).to.deep.equal({
      bundle: "/new.tar",
      confirmed: false,
      debian: true,
      acceptStall: true,
    });
    expect(stdout).to.include("Upgrade to 0.3.0 (planned, 0 of 1 nodes): no reboot\nNODE");
  });

  for (const [state, exitCode] of [
    ["done", 0],
    ["stopped", 1],
    ["none", 1],
  ] as const) {
    it(`waits through a restart of its server, and exits with ${exitCode} in the state ${state}`, async () => {
      const result = await run(
        "/new.tar",
        release("upgrading", "installing"),
        undefined,
        release(state, "end"),
      );
      expect(result.stdout).to.match(/installing\n.*end\n/);
      expect(result.exitCode).to.equal(exitCode);
    });
  }

  it("shows why it stopped, and can be cancelled", async () => {
    expect((await run("status", release("stopped", "rolled back"))).stdout).to.include("rolled back");
    expect((await run("cancel", release("none", "cancelled"))).ran).to.deep.equal(["cancel"]);
  });

  it("lists what --debian would change without a bundle, once for equal nodes", async () => {
    const node = { role: "worker", version: "0.3.0", state: "pending", needsReboot: false } as const;
    const changes = [{ name: "curl", from: "1", to: "2" }];
    const nodes = [
      { ...node, name: "n-a", changes },
      { ...node, name: "n-b", changes },
      { ...node, name: "n-c", changes: [] },
    ];
    const plan: ReleaseReport = {
      kind: "debian",
      state: "planned",
      what: "ok",
      heldBack: ["slurmd 25"],
      nodes,
    };
    const { stdout, ran } = await run("--debian --dry-run --mirror http://m/debian", plan);
    expect(JSON.parse(ran.join())).to.deep.equal({
      confirmed: false,
      acceptStall: false,
      mirror: "http://m/debian",
    });
    expect(stdout)
      .to.include("Debian update (planned, 0 of 3 nodes): ok\n")
      .and.include("n-a, n-b: 1 package, no reboot\n  curl 1 -> 2\nn-c: up to date\nHeld back: slurmd 25\n");
  });

  it("rejects a bad mirror, a mirror with a bundle, and nothing to install", async () => {
    for (const words of [
      "--debian --mirror http://me:pw@m/debian",
      "--debian --mirror http://m",
      "/new.tar --mirror http://m/debian",
      "--yes",
    ])
      expect(await run(words)).to.deep.include({ exitCode: 2, ran: [] });
  });

  it("describes the oldest update for status, and counts the nodes that did not report one", () => {
    const nodes = [
      { name: "n-a", updatedAt: "2026-02-01T00:00:00Z" },
      { name: "n-b", updatedAt: "2026-01-01T00:00:00Z" },
      { name: "n-c" },
    ];
    expect(describeAge({ nodes }, Date.parse("2026-02-06T00:00:00Z"))).to.equal(
      "Debian updates: last 36 days ago on the oldest node (n-b); overdue, run `cluster-os upgrade --debian`; unknown on 1 node\n",
    );
  });

  it("rejects a bad timeout before it contacts the server", async () => {
    for (const timeout of ["5", "10m", "1e3", "999999"])
      expect(await run(`/new.tar --timeout ${timeout}`)).to.deep.include({ exitCode: 2, ran: [] });
  });
});
