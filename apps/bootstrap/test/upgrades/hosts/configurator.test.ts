import { lstat, readlink } from "node:fs/promises";
import { join } from "node:path";
import type { HostEntry, ProxySettings } from "@cluster-os/api";
import { Timeouts } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import { expect } from "chai";
import { HostConfigurator } from "../../../src/upgrades/hosts/configurator.ts";
import { digestOf } from "../../../src/upgrades/hosts/protocol.ts";
import { releaseInstaller } from "../../../src/upgrades/release/dpkg-installer.ts";
import { startMirror } from "../release/mirror.ts";
import { findTree, scratchSystem, type TestPackage } from "../release/scratch-system.ts";

/** The scratch system has no init, so these two run a unit's command directly. */
const INIT = {
  "usr/bin/systemctl": `#!/bin/sh
[ "$1" != start ] || flock /run/unit sh /var/lib/cluster-os/upgrade-attempt-1/upgrade-node supervise >/dev/null 2>&1 &
`,
  "usr/bin/systemd-run": `#!/bin/sh
while [ "\${1#--}" != "$1" ]; do
  case $1 in *=truncate:*) exec >"\${1#*truncate:}" 2>&1 ;; esac
  shift
done
exec "$@"
`,
};

const deb = (name: string, fields = "", files = {}, version = "1"): TestPackage => ({
  name,
  version,
  fields,
  files,
});

describe("spec.hosts on a node, with real apt and dpkg and a signed mirror", function () {
  this.timeout(300_000);
  let tree = "";
  let mirror: Awaited<ReturnType<typeof startMirror>>;
  let system: Awaited<ReturnType<typeof scratchSystem>>;
  let node: HostConfigurator;
  let proxy: ProxySettings | undefined;
  let [skippedMs, isUpgrading] = [0, false];

  const restart = (): void => {
    const clock = { now: () => performance.now() + skippedMs, wallTime: Date.now };
    const [timeouts, { root }] = [Timeouts.DEFAULT, system];
    const installer = releaseInstaller(timeouts, root);
    node = new HostConfigurator({ installer, isUpgrading: () => isUpgrading, timeouts, clock, root });
  };
  const order = (entries: Omit<HostEntry, "name">[], id = "1") =>
    node.order({ id }, async () => ({
      digest: digestOf(entries),
      entries: entries.map((entry, index) => ({ name: `e${index}`, ...entry })),
      apt: { mirror: mirror.url, ...(proxy && { proxy }) },
    }));
  /** Returns "current", or why it failed. */
  const apply = async (...args: Parameters<typeof order>): Promise<string> => {
    for (; ; await delay(50)) {
      const progress = await order(...args);
      if (progress.state !== "working") return progress.state === "current" ? "current" : progress.what;
    }
  };
  const offer = async (...packages: TestPackage[]) => mirror.offer(await system.buildAll(packages));
  const installed = async () =>
    (
      await system.run("dpkg-query", "--show", "--showformat=${db:Status-Status} ${Package}=${Version}\n")
    ).stdout
      .split("\n")
      .flatMap((line) => /^installed (?!cluster-os)(.*)/.exec(line)?.[1] ?? []);

  before(async function () {
    tree = (await findTree()) ?? this.skip();
    mirror = await startMirror();
  });
  after(() => (tree ? mirror.stop() : undefined));
  beforeEach(async () => {
    system = await scratchSystem(tree, [deb("cluster-os", "", { "etc/own.conf": "own" }), deb("base")]);
    await system.run("sh", "-c", "rm /etc/apt/sources.list.d/*");
    await system.write({ ...INIT, "etc/apt/trusted.gpg.d/mirror.asc": mirror.key });
    [isUpgrading, proxy] = [false, undefined];
    restart();
  });
  afterEach(async () => {
    await system.run("flock", "/run/unit", "true");
    await system.remove();
  });

  it("writes files, then installs only the packages, then runs the script, and undoes what it added", async () => {
    await system.run("rm", "/etc/apt/trusted.gpg.d/mirror.asc");
    await offer(
      deb("g++", "Depends: libone, libtwo\nRecommends: extra\n"),
      deb("libone"),
      deb("libtwo"),
      deb("extra"),
      deb("base", "", {}, "2"),
    );
    const files = [{ path: "/etc/apt/trusted.gpg.d/site.asc", content: mirror.key }];
    const script = "cat '/usr/share/g++/a file' >>/ran";
    expect(await apply([{ files, packages: ["g++", "base"], script }])).to.equal("current");
    expect([await installed(), await system.read("ran")]).to.deep.equal([
      ["base=1", "g++=1", "libone=1", "libtwo=1"],
      "1",
    ]);
    expect(await system.read("var/lib/cluster-os/debian-updated")).to.equal(undefined);

    mirror.files.clear();
    restart();
    expect(await apply([{ packages: ["libtwo"], script }])).to.equal("current");
    expect([await installed(), await system.read("ran")]).to.deep.equal([["base=1", "libtwo=1"], "1"]);
    await system.install([deb("later", "Depends: libtwo\n")]);
    expect(await apply([])).to.equal("current");
    expect(await installed()).to.deep.equal(["base=1", "later=1", "libtwo=1"]);
  });

  it("rejects a package that is misspelled, removes another, restarts a service or is not supported", async () => {
    await system.install([deb("daemon", "", { "usr/lib/systemd/system/daemon.service": "" })]);
    await offer(
      deb("rival", "Conflicts: base\n"),
      deb("plugin", "Depends: daemon (>= 2)\n"),
      deb("daemon", "", {}, "2"),
      deb("real", "Provides: virtual\n"),
      deb("linux-image-9"),
      deb("sview", "Source: slurm-wlm\n", {}, "25.05"),
    );
    const check = (name: string) => node.packages.check([name], { mirror: mirror.url }).then(String, String);
    expect(await check("rael")).to.contain("the apt sources have no package rael; check its spelling");
    expect(await check("rival")).to.contain("that would remove base;");
    expect(await check("plugin")).to.contain("would update daemon and restart its services");
    for (const name of ["virtual", "rea."])
      expect(await check(name)).to.contain(`no package has the name ${name}`);
    expect(await check("linux-image-9")).to.contain("would add a kernel");
    expect(await check("sview")).to.contain("has no installation candidate");
    expect(await check("real")).to.equal("real");
    expect(await apply([{ packages: ["real", "rival"] }])).to.contain("that would remove base;");
    expect(await installed()).to.deep.equal(["base=1", "daemon=1"]);
  });

  it("reports an unreachable mirror, and tries again later", async () => {
    const entries = [{ packages: ["tool"] }];
    mirror.files.clear();
    expect(await apply(entries)).to.contain("cannot read the package lists");
    expect((await node.problems()).map(({ kind }) => kind)).to.deep.equal(["hosts-failed"]);
    await offer(deb("tool"));
    expect(await apply(entries)).to.contain("cannot read the package lists");
    skippedMs += 300_000;
    expect([await apply(entries), await node.problems()]).to.deep.equal(["current", []]);
  });

  it("rolls a failed installation back, and does not repeat it", async () => {
    await offer(
      deb("broken", "Depends: base (>= 2)\n", { "DEBIAN/postinst": "#!/bin/sh\nexit 1\n" }),
      deb("base", "", {}, "2"),
    );
    expect(await apply([{ packages: ["broken"] }])).to.contain("the node has its previous packages again");
    expect(await installed()).to.deep.equal(["base=1"]);
    skippedMs += 300_000;
    expect((await order([{ packages: ["broken"] }])).state).to.equal("failed");
  });

  it("restores each original with its mode, and deletes a file that had none", async () => {
    await system.run("sh", "-ec", "echo old >/etc/a; chmod 640 /etc/a; chown 5:6 /etc/a; ln -s a /etc/link");
    await offer(deb("tool", "", { "etc/tool.conf": "shipped", "DEBIAN/conffiles": "/etc/tool.conf\n" }));
    const paths = ["/etc/a", "/etc/link", "/opt/site/new", "/etc/tool.conf"];
    const contents = () => Promise.all(paths.map(system.read));
    for (const content of ["first", "second"]) {
      const files = paths.map((path) => ({ path, content, mode: "0600" }));
      expect(await apply([{ files, packages: ["tool"] }])).to.equal("current");
      expect(await contents()).to.deep.equal(paths.map(() => content));
    }
    expect((await lstat(join(system.root, "opt/site/new"))).mode).to.equal(0o100600);
    expect(await apply([{ packages: ["tool"] }])).to.equal("current");
    expect(await contents()).to.deep.equal(["old\n", "old\n", undefined, "shipped"]);
    expect(await lstat(join(system.root, "etc/a"))).to.include({ mode: 0o100640, uid: 5, gid: 6 });
    expect(await readlink(join(system.root, "etc/link"))).to.equal("a");
  });

  it("keeps the owner that a script gave a file, and the content that a package replaced", async () => {
    await offer(deb("tool", "", { "opt/tool/licence": "sample" }));
    const files = ["/etc/key", "/opt/tool/licence"].map((path) => ({ path, content: "own", mode: "640" }));
    const site = { files, script: "chown 5:6 /etc/key" };
    expect(await apply([site])).to.equal("current");
    expect(await apply([site, { packages: ["tool"] }])).to.equal("current");
    expect(await lstat(join(system.root, "etc/key"))).to.include({ mode: 0o100640, uid: 5, gid: 6 });
    expect(await system.read("opt/tool/licence")).to.equal("own");
  });

  it("restores an original whose directory has been deleted", async () => {
    await system.write({ "etc/tool/conf": "old" });
    await apply([{ files: [{ path: "/etc/tool/conf", content: "new" }], script: "rm -r /etc/tool" }]);
    expect([await apply([]), await system.read("etc/tool/conf")]).to.deep.equal(["current", "old"]);
  });

  it("gives scripts the cluster's proxy", async () => {
    proxy = { url: "http://proxy.example.org:3128", noProxy: ["*.example.org"] };
    await apply([{ script: 'echo "$http_proxy $https_proxy $no_proxy" >/ran' }]);
    const direct = "localhost,127.0.0.1,::1,*.example.org";
    expect(await system.read("ran")).to.equal(`${proxy.url} ${proxy.url} ${direct}\n`);
  });

  it("writes no file if one is a directory, or is managed behind a link or by a package", async () => {
    await system.run("ln", "-s", "/etc/slurm", "/etc/alias");
    const reasons = {
      "/etc/apt": "is a directory",
      "/etc/alias/x": "leads to /etc/slurm/x",
      "/etc/own.conf": "belongs to a package",
    };
    for (const [path, reason] of Object.entries(reasons)) {
      const files = ["/etc/fine", path].map((one) => ({ path: one, content: "new" }));
      expect(await apply([{ files }])).to.contain(reason);
    }
    expect([await system.read("etc/fine"), await system.read("etc/own.conf")]).to.deep.equal([
      undefined,
      "own",
    ]);
  });

  it("keeps a failed script's output out of its report, and repeats the script only on request", async () => {
    const entries = [{ script: "echo run >>/ran; echo hunter2; test -e /ready; true" }];
    expect(await apply(entries))
      .to.contain("e0 exited with code 1")
      .and.not.contain("hunter2");
    expect(await system.read("var/lib/cluster-os/hosts/script-e0.log")).to.equal("hunter2\n");
    await system.write({ ready: "" });
    restart();
    expect(await apply(entries)).to.contain("exited with code 1");
    expect([await apply(entries, "2"), await system.read("ran")]).to.deep.equal(["current", "run\nrun\n"]);
  });

  it("ends a script at its timeout, and does not repeat one that was interrupted", async () => {
    const entries = [{ script: "touch /started; sleep 60", scriptTimeout: "2s" }];
    await order(entries);
    while ((await system.read("started")) === undefined) await delay(20);
    const before = node;
    restart();
    expect(await apply(entries)).to.contain("was interrupted");
    node = before;
    expect(await apply(entries)).to.contain("did not finish within 2s");
  });

  it("waits for an upgrade of the node", async () => {
    isUpgrading = true;
    expect(await order([{ script: "true" }])).to.deep.equal({
      state: "working",
      what: "waiting for the upgrade of this node",
    });
    expect(node.isWorking).to.equal(false);
  });
});
