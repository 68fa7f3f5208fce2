import { writeFileSync } from "node:fs";
import { mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger } from "@cluster-os/std";
import { expect } from "chai";
import { HostNames } from "../../src/host/host-name.ts";
import { withNodeNames } from "../../src/host/hosts-file.ts";
import { editSharedFile } from "../../src/host/shared-file.ts";

const OWN = "127.0.1.1 n-a # cluster-os: this machine";
const A = "10.86.0.1 n-a # cluster-os: this machine";
const B = "10.86.0.2 n-b # cluster-os: node";
const NODES = [
  { nodeName: "n-a", address: "10.86.0.1" },
  { nodeName: "n-b", address: "10.86.0.2" },
];

describe("this node's own name in /etc/hosts", () => {
  const cases: readonly (readonly [string, string, string])[] = [
    ["is added at the end", "127.0.0.1 localhost\n\n", `127.0.0.1 localhost\n${OWN}\n`],
    [
      "stays where it is, whatever others add",
      `${OWN}\n10.86.0.1 slurmctl\n`,
      `${OWN}\n10.86.0.1 slurmctl\n`,
    ],
    ["replaces a previous name", `${OWN.replace("n-a", "n-b")}\n::1 localhost\n`, `${OWN}\n::1 localhost\n`],
    ["appears only once", `${OWN}\n${OWN}\n::1 localhost\n`, `${OWN}\n::1 localhost\n`],
    ["returns to loopback without a cluster", `${A}\n${B}\n`, `${OWN}\n`],
  ];
  for (const [name, before, after] of cases)
    it(name, () => expect(withNodeNames(before, "n-a", [])).to.equal(after));
});

describe("the nodes' names in /etc/hosts", () => {
  const cases: readonly (readonly [string, string, string])[] = [
    ["replace the loopback entry", `${OWN}\n10.86.0.1 slurmctl\n`, `${A}\n${B}\n10.86.0.1 slurmctl\n`],
    ["lose a revoked node", `${A}\n${B}\n10.86.0.3 n-c # cluster-os: node\n`, `${A}\n${B}\n`],
    ["remove Debian's loopback line", "127.0.1.1\tn-a\n", `${A}\n${B}\n`],
    [
      "leave the other names of a loopback line",
      "127.0.1.1 n-a.lan n-a # cloud-init\n::1 localhost n-a\n",
      `127.0.1.1 n-a.lan # cloud-init\n::1 localhost\n${A}\n${B}\n`,
    ],
    [
      "come before a user's line for a node, which stays",
      `# 127.0.1.1 n-a\n192.168.1.7\tn-b\n${A}\n`,
      `# 127.0.1.1 n-a\n${A}\n${B}\n192.168.1.7\tn-b\n`,
    ],
  ];
  for (const [name, before, after] of cases) {
    it(name, () => {
      expect(withNodeNames(before, "n-a", NODES)).to.equal(after);
      expect(withNodeNames(after, "n-a", NODES)).to.equal(after);
    });
  }
});

describe("a host's names", () => {
  let directory: string;
  let hostsPath: string;
  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "names-"));
    hostsPath = join(directory, "hosts");
  });
  afterEach(() => rm(directory, { recursive: true }));

  it("are repaired after another process changed them, and each repair is logged once", async () => {
    const hostnamePath = join(directory, "hostname");
    let kernel = "other";
    const logged: string[] = [];
    const store = {
      hostsPath,
      hostnamePath,
      kernelName: () => Promise.resolve(kernel),
      setKernelName: (name: string) => Promise.resolve((kernel = name)),
    };
    await writeFile(hostnamePath, "other\n");
    await writeFile(hostsPath, "10.0.0.9 nas # B\xfcro\n", "latin1");
    const names = new HostNames(store, "n-a", { ...silentLogger, info: (text) => void logged.push(text) });
    await names.reconcile(NODES);
    await names.reconcile(NODES);
    expect(kernel).to.equal("n-a");
    expect(await readFile(hostnamePath, "utf8")).to.equal("n-a\n");
    expect(await readFile(hostsPath, "latin1")).to.equal(
      `10.0.0.9 nas # B\xfcro\n${A}\n${B}\n127.0.0.1 kubernetes.cluster-os.internal\n`,
    );
    expect(logged).to.have.length(3);
  });

  it("keep a line that another process writes during the edit", async () => {
    let isFirst = true;
    await editSharedFile(hostsPath, (text) => {
      if (isFirst) writeFileSync(hostsPath, "theirs\n");
      isFirst = false;
      return `${text}ours\n`;
    });
    expect(await readFile(hostsPath, "utf8")).to.equal("theirs\nours\n");
    expect(await readdir(directory)).to.deep.equal(["hosts"]);
  });
});
