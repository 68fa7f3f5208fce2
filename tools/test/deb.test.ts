import { spawnSync } from "node:child_process";
import { execFileSync } from "node:child_process";
import { hash } from "node:crypto";
import { chmod, mkdir, mkdtemp, readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, matchesGlob } from "node:path";
import { expect } from "chai";
import { defaultMinor, parse, REPOSITORY } from "../deb/args.ts";
import { deliver, fill, pack } from "../deb/dpkg.ts";
import { cachedBuild, keyOf, keyOfFiles } from "../deb/cache.ts";
import { ALL_PACKAGES, PACKAGE_NAMES } from "../deb/packages.ts";
import { ownerOf, programsCalled, unitsOf } from "../deb/units.ts";

describe("deb: arguments", () => {
  it("builds both packages into dist by default", () => {
    expect(parse([])).to.deep.equal({
      out: join(REPOSITORY, "dist"),
      apps: join(REPOSITORY, "apps"),
      kubernetes: undefined,
      packages: PACKAGE_NAMES,
    });
  });

  it("builds one package elsewhere", () => {
    expect(parse(["--out", "/tmp/x", "cluster-os"])).to.deep.include({
      out: "/tmp/x",
      packages: ["cluster-os"],
    });
  });

  it("takes the default's Kubernetes minor version for the default", () => {
    expect(defaultMinor()).to.match(/^v1\.\d+$/);
    expect(parse([`--kubernetes=${defaultMinor()}`])).to.deep.equal(parse([]));
    expect(parse(["--kubernetes=v1.35"]).kubernetes).to.equal("v1.35");
  });

  it("builds cluster-os-image only on request", () => {
    expect(parse([]).packages).not.to.include("cluster-os-image");
    expect(parse(["cluster-os-image"]).packages).to.deep.equal(["cluster-os-image"]);
  });

  for (const argv of [["nonsense"], ["--nonsense"], ["--out"]]) {
    it(`rejects ${argv.join(" ")}`, () => expect(() => parse(argv)).to.throw(TypeError));
  }
});

describe("deb: packaging scripts", () => {
  it("have their placeholders filled in, and a missing value is an error", () => {
    expect(fill("Version: @VERSION@ @VERSION@", { VERSION: "1" })).to.equal("Version: 1 1");
    expect(() => fill("for unit in @UNITS@", {})).to.throw("@UNITS@, which has no value");
  });

  // Another package may be unpacked while the users that its files name do not exist yet.
  it("apply only their own package's tmpfiles.d", async () => {
    for (const name of ALL_PACKAGES) {
      const script = await readFile(join(REPOSITORY, "infra/deb", name, "postinst"), "utf8");
      for (const [, pattern = ""] of script.matchAll(/systemd-tmpfiles --create \S*?([^\s/]+\.conf)/g))
        expect(ALL_PACKAGES.filter((one) => matchesGlob(`${one}.conf`, pattern))).to.deep.equal([name]);
    }
  });

  it("leave an address with an at sign alone", () => {
    expect(fill("Maintainer: A <a@example.org>", {})).to.equal("Maintainer: A <a@example.org>");
  });
});

describe("deb: conffiles", () => {
  let directory: string;
  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "deb-test-"));
  });
  afterEach(() => rm(directory, { recursive: true }));

  it("are all files below /etc, and no others", async () => {
    const root = join(directory, "root");
    for (const path of ["etc/ssh/sshd_config.d", "etc/empty", "usr/lib/etc"])
      await mkdir(join(root, path), { recursive: true });
    for (const path of ["etc/ssh/sshd_config.d/60-a.conf", "etc/b", "usr/lib/etc/c"])
      await writeFile(join(root, path), "");
    const name = "cluster-os-slurm";
    const file = join(directory, "package.deb");
    await pack({ name, version: "1", kubernetes: undefined, units: await unitsOf(name), root, file });
    expect(execFileSync("dpkg-deb", ["--info", file, "conffiles"], { encoding: "utf8" })).to.equal(
      "/etc/b\n/etc/ssh/sshd_config.d/60-a.conf\n",
    );
  });

  // That release has no conffiles. If its file differs from the new one, even in a comment, dpkg stops and asks which to keep.
  it("include the only file that 2597a4c has in /etc, unchanged", async () => {
    const content = await readFile(join(REPOSITORY, "infra/deb/cluster-os-slurm/sshd.conf"));
    expect(hash("sha256", content)).to.equal(
      "09fd4ae84a8994c151dfc1efd064ad7bc6ca9f02064f027d18a8ddfe8d80184b",
    );
  });
});

describe("deb: removal", () => {
  let directory: string;
  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "deb-test-"));
  });
  afterEach(() => rm(directory, { recursive: true }));

  it("stops no template unit", async () => {
    const [name, root] = ["cluster-os-slurm", join(directory, "root")] as const;
    const file = join(directory, "package.deb");
    await pack({ name, version: "1", kubernetes: undefined, units: await unitsOf(name), root, file });
    const prerm = await readFile(join(root, "DEBIAN/prerm"), "utf8");
    expect(prerm).to.include("cluster-os-completions.socket").and.not.include("@.service");
  });

  for (const name of ["cluster-os", "cluster-os-environments"])
    for (const isMounted of [false, true])
      it(`purges the state of ${name}${isMounted ? " from a mount point" : ""}`, async () => {
        const postrm = await readFile(join(REPOSITORY, "infra/deb", name, "postrm"), "utf8");
        const confined = fill(postrm, { UNITS: "" }).replaceAll(
          /(?<=[ =])\/(etc|var|run)\//g,
          `${directory}/$1/`,
        );
        await writeFile(join(directory, "postrm"), confined);
        const state = `var/lib/${name}`;
        const script = `mkdir -p ${state}; ${isMounted ? `mount -t tmpfs tmpfs ${state};` : ""}
          mkdir ${state}/.keys; touch ${state}/.keys/one; sh postrm purge; find var/lib -mindepth 1`;
        const left = execFileSync("unshare", ["--mount", "sh", "-ec", script], {
          cwd: directory,
          encoding: "utf8",
        });
        expect(left).to.equal(isMounted ? `${state}\n` : "");
      });
});

describe("deb: units", () => {
  const cases = [
    {
      name: "the Node.js binary and the script that it runs",
      unit: "[Service]\nExecStart=/usr/lib/cluster-os/bin/node /usr/lib/cluster-os/bootstrap.js --flag\n",
      expected: ["/usr/lib/cluster-os/bin/node", "/usr/lib/cluster-os/bootstrap.js"],
    },
    {
      name: "programs with prefixes, once each",
      unit: "ExecStartPre=-/usr/lib/cluster-os/libexec/a x\nExecStop=/usr/lib/cluster-os/libexec/a y\n",
      expected: ["/usr/lib/cluster-os/libexec/a"],
    },
    {
      name: "no directories in arguments, and no paths on other lines",
      unit: "# /usr/lib/cluster-os/bin/x\nExecStart=/usr/bin/y /usr/lib/cluster-os/images\nDescription=/usr/lib/cluster-os/bin/z\n",
      expected: [],
    },
  ];
  for (const { name, unit, expected } of cases) {
    it(`a unit calls ${name}`, () => expect(programsCalled(unit)).to.deep.equal(expected));
  }

  it("every unit of infra/systemd is in exactly one package", async () => {
    const allUnits = await Promise.all(ALL_PACKAGES.map(unitsOf));
    const packed = allUnits.flatMap((units) => units.entries).sort();
    const present = (await readdir(join(REPOSITORY, "infra/systemd"), { recursive: true }))
      .filter((name) => name.includes(".") && !name.endsWith(".d") && !name.startsWith("libexec/"))
      .sort();
    expect(packed).to.deep.equal(present.filter((name) => !name.endsWith(".md")));
    expect(new Set(packed).size).to.equal(packed.length);
  });

  for (const [path, owner] of Object.entries({
    "cluster-os-node-agent.service": "cluster-os",
    "cluster-os-node-agent.service.d/cluster-os-slurm.conf": "cluster-os-slurm",
    "cluster-os-node-agent.service.d/cluster-os-storage.conf": "cluster-os-storage",
    "slurmd.service.d/cluster-os.conf": "cluster-os-slurm",
    "getty@tty1.service.d/cluster-os.conf": "cluster-os-image",
    "cluster-os-ceph-osd.service": "cluster-os-storage",
    "cluster-os-environment-builder.service": "cluster-os-environments",
    "libexec/k3s-stop-pods": "cluster-os-k3s",
  })) {
    it(`${path} belongs to ${owner}`, () => expect(ownerOf(path)).to.equal(owner));
  }

  it("an upgrade restarts only units of its own package", async () => {
    for (const { entries, restarted } of await Promise.all(ALL_PACKAGES.map(unitsOf)))
      expect(entries).to.include.members([...restarted]);
  });

  const settingOf = async (unit: string, name: string, fallback: number): Promise<number> => {
    const text = await readFile(join(REPOSITORY, `infra/systemd/${unit}.service`), "utf8");
    return Number(new RegExp(`^${name}=(.+)$`, "m").exec(text)?.[1] ?? fallback);
  };

  it("the daemons that slurmctld depends on have a lower nice value than slurmctld", async () => {
    const controller = await settingOf("cluster-os-slurmctld", "Nice", 0);
    for (const unit of ["cluster-os-node-agent", "cluster-os-wireguard"])
      expect(await settingOf(unit, "Nice", 0), unit).to.be.below(controller);
  });

  for (const name of ["CPUWeight", "IOWeight"]) {
    it(`${name} puts heartbeats before storage, storage before SLURM, and monitoring last`, async () => {
      const ranks = [
        [
          "cluster-os-node-agent",
          "cluster-os-wireguard",
          "cluster-os-balancer",
          "cluster-os-bootstrap",
          "kubelet",
        ],
        ["cluster-os-ceph-mon", "cluster-os-ceph-osd", "cluster-os-ceph-mds"],
        ["cluster-os-slurmctld", "cluster-os-environment-builder"],
        ["cluster-os-prometheus", "cluster-os-node-exporter"],
      ];
      let limit = Infinity;
      for (const units of ranks) {
        const weights = await Promise.all(units.map((unit) => settingOf(unit, name, 100)));
        expect(Math.max(...weights), units.join()).to.be.below(limit);
        limit = Math.min(...weights);
      }
    });
  }

  for (const [packageName, names] of [
    ["cluster-os-kubernetes", ["kubelet.service"]],
    ["cluster-os-k3s", ["k3s.service", "k3s-agent.service"]],
  ] as const) {
    it(`${names.join(" and ")}: started by bootstrap, never at boot`, async () => {
      const { entries, enabled } = await unitsOf(packageName);
      expect(entries).to.include.members([...names]);
      expect(enabled).not.to.include.members([...names]);
    });
  }
});

describe("deb: the content-addressed cache", () => {
  let directory: string;
  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "deb-test-"));
  });
  afterEach(() => rm(directory, { recursive: true }));

  it("builds once per key", async () => {
    let builds = 0;
    const build = async (draft: string): Promise<void> => {
      builds += 1;
      await writeFile(join(draft, "result"), String(builds));
    };
    for (const key of [keyOf("a"), keyOf("a"), keyOf("b")]) await cachedBuild(directory, key, build);
    expect(await readFile(join(directory, keyOf("a"), "result"), "utf8")).to.equal("1");
    expect(builds).to.equal(2);
  });

  it("leaves nothing after a failed build", async () => {
    const attempt = cachedBuild(directory, keyOf("a"), () => Promise.reject(new Error("no space")));
    expect(String(await attempt.catch((error: unknown) => error))).to.include("no space");
    expect(await readdir(directory)).to.deep.equal([]);
  });

  it("removes the draft of a killed build, but not that of a running one", async () => {
    const { pid } = spawnSync("true");
    const running = `draft.${process.ppid}.a`;
    for (const name of [`draft.${pid}.a`, running]) await mkdir(join(directory, name));
    await cachedBuild(directory, keyOf("a"), () => Promise.resolve());
    expect(await readdir(directory)).to.have.members([keyOf("a"), running]);
  });

  it("derives keys from content, name and permissions, with unambiguous word boundaries", async () => {
    expect(keyOf("ab", "c")).not.to.equal(keyOf("a", "bc"));
    const file = join(directory, "x/file");
    await mkdir(join(directory, "x"));
    await writeFile(file, "content");
    const before = await keyOfFiles(join(directory, "x"));
    await chmod(file, 0o755);
    const executable = await keyOfFiles(join(directory, "x"));
    await writeFile(file, "other");
    expect(new Set([before, executable, await keyOfFiles(join(directory, "x"))]).size).to.equal(3);
  });

  it("delivers a package once, and replaces only other versions of the same package", async () => {
    const out = join(directory, "out");
    await mkdir(out);
    for (const name of ["p_1_amd64.deb", "p-extra_1_amd64.deb"]) await writeFile(join(out, name), "old");
    const file = join(out, "p_2_amd64.deb");
    expect(await deliver(Buffer.from("new"), file)).to.equal(file);
    const { ino } = await stat(file);
    await deliver(Buffer.from("new"), file);
    expect((await stat(file)).ino).to.equal(ino);
    await deliver(Buffer.from("NEW"), file);
    expect(await readFile(file, "utf8")).to.equal("NEW");
    expect((await readdir(out)).sort()).to.deep.equal(["p-extra_1_amd64.deb", "p_2_amd64.deb"]);
  });
});
