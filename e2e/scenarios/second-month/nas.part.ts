import { readFile } from "node:fs/promises";
import { MOUNTS_DIRECTORY } from "@cluster-os/api";
import { LAN } from "@cluster-os/lab";
import type { LabNode } from "@cluster-os/lab-cluster";
import { expect } from "chai";
import { patch } from "../../support/cluster-os.ts";
import { lanAddressOf, newPassword } from "../../support/jupyter.ts";
import { PROBE_IMAGE } from "../../support/network/probe.ts";
import { MINUTE_MS } from "../../support/scenario.ts";
import { ssh } from "../../support/users.ts";
import type { SecondMonth } from "./cluster.ts";

/** Both run inside the first node. The first serves NFSv4 and SMB, and the second only NFSv3. */
const NAS = { name: "nas4", address: LAN.router.replace(/1$/, "64"), version: "4" };
const OLD_NAS = { name: "nas3", address: LAN.router.replace(/1$/, "63"), version: "3" };
const SHARES = ["data", "old-data", "scans"];
const GROUP = { name: "imaging", gid: 2345 };
const SCRIPT = "/var/tmp/nas.sh";
/** The comma and the space test the quoting. */
const PASSWORD = `${newPassword()}, x`;

const READ_ALL = `cat ${SHARES.map((name) => `/nas/${name}/hello`).join(" ")}`;
const ALL = SHARES.join("\n");

const second = ({ nodes }: SecondMonth): LabNode => nodes[1] ?? expect.fail("there is no second node");

/** A cell that prints a shell script's output. */
const shell = (script: string): string =>
  `import subprocess; print(subprocess.getoutput(${JSON.stringify(`bash -c '${script}'`)}))`;

const openPorts = (...ports: readonly number[]): string =>
  `for port in ${ports.join(" ")}; do (: </dev/tcp/${NAS.address}/$port) 2>/dev/null && echo $port; done; true`;

/** Declares three shares and uses them. They stay for {@link expectShares} and {@link deadNas}. */
export function nas(cluster: SecondMonth): void {
  const add = (name: string, source: string, ...flags: readonly string[]) =>
    cluster.must(["mount", "add", name, source, ...flags], { input: `${PASSWORD}\n` });

  before("the NAS runs", async () => {
    const { machine } = cluster.first;
    await machine.run(["tee", SCRIPT], { stdin: await readFile(new URL("nas.sh", import.meta.url)) });
    for (const { name, address, version } of [NAS, OLD_NAS]) {
      if ((await machine.exec(["systemctl", "is-active", name])).exitCode === 0) continue;
      const start = ["bash", SCRIPT, "start", name, address, await lanAddressOf(machine), version];
      const { exitCode, stderr } = await machine.exec(start, { stdin: Buffer.from(`${PASSWORD}\n`) });
      expect(exitCode, stderr + (await machine.run(["journalctl", `--unit=${name}`, "-n30"]))).to.equal(0);
    }
  });

  it("refuses a wrong path and a wrong password, and changes nothing", async () => {
    for (const args of [[`${NAS.address}:/missing`], [`//${NAS.address}/scans`, "--username=backup"]]) {
      const { exitCode, stderr } = await cluster.clusterOs(["mount", "add", "x", ...args], {
        input: "wrong\n",
      });
      expect(exitCode, stderr).to.equal(1);
      expect(stderr).to.match(/nothing was changed: .*(No such file|denied)/);
    }
    expect(await cluster.must(["mount", "list"])).to.include("There are no shares");
  });

  it("puts NFSv4, NFSv3 and SMB shares into shells, jobs, and a notebook that already runs", async () => {
    const notebook = await cluster.notebook("pod");
    await cluster.must(["group", "add", GROUP.name, cluster.user, `--gid=${GROUP.gid}`]);
    await add("data", `${NAS.address}:/`);
    await add("old-data", `${OLD_NAS.address}:/mnt/nfs`);
    await add("scans", `//${NAS.address}/scans`, "--username=backup");
    const write = `umask 022; for name in ${SHARES.join(" ")}; do echo $name >/nas/$name/hello; done`;
    await ssh(cluster.lab, cluster.user, cluster.first.machine, write);
    await expectShares(cluster, second(cluster));
    expect((await notebook.runCell(shell(READ_ALL))).trim()).to.equal(ALL);
    const mounts = await second(cluster).machine.run(["cat", "/proc/mounts"]);
    expect(mounts).to.match(/ \/nas\/data nfs4 rw,nosuid,nodev,.*hard,.*local_lock=none/);
    expect(mounts).to.match(/ \/nas\/old-data nfs rw,nosuid,nodev,.*vers=3/);
  });

  it("keeps a user's IDs on NFS, and lets neither users nor pods connect to it", async () => {
    const script = `chgrp ${GROUP.name} /nas/data/hello && stat --format='%U %g' /nas/data/hello`;
    expect(await cluster.inJob(second(cluster), script)).to.equal(`${cluster.user} ${GROUP.gid}`);
    expect(await cluster.asUser(second(cluster), "bash", "-c", openPorts(445, 2049))).to.equal("445");
    const inPod = await (await cluster.notebook("pod")).runCell(shell(openPorts(445, 2049)));
    expect(inPod.trim()).to.equal("445");
  });

  it("limits an SMB share to a group, and keeps its password from users and logs", async () => {
    await add(
      "private",
      `//${NAS.address}/scans`,
      "--username=backup",
      `--group=${GROUP.name}`,
      "--read-only",
    );
    const node = second(cluster);
    const script = `cat /nas/private/hello; touch /nas/private/new; ls ${MOUNTS_DIRECTORY}; true`;
    expect(await cluster.asUser(node, "bash", "-c", `(${script}) 2>&1`)).to.match(
      /^scans\n.*Read-only file system\n.*Permission denied$/,
    );
    const notebook = await cluster.notebook("pod");
    expect(await notebook.runCell(shell("cat /nas/private/hello"))).to.include("Permission denied");
    const visible = await node.machine.run(["sh", "-c", "journalctl --since=-10min; cat /proc/mounts"]);
    const spec = await cluster.kubectl("get", "clusterconfiguration,clusternodes", "--output=yaml");
    expect((visible + spec).includes(PASSWORD.slice(0, -3)), "the password is visible").to.equal(false);

    await cluster.must(["mount", "remove", "private"]);
    await cluster.eventually("the share has left the notebook", async () =>
      expect((await notebook.runCell(shell("ls /nas"))).trim()).to.equal(ALL),
    );
  });

  it("mounts an administrator's `nfs` volume", async () => {
    const { name, machine } = second(cluster);
    const volumeMounts = [{ name: "nas", mountPath: "/data" }];
    await cluster.create({
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name: "nfs-volume", namespace: "default" },
      spec: {
        nodeSelector: { "kubernetes.io/hostname": name },
        terminationGracePeriodSeconds: 1,
        containers: [{ name: "probe", image: PROBE_IMAGE, args: ["serve"], volumeMounts }],
        volumes: [{ name: "nas", nfs: { server: NAS.address, path: "/" } }],
      },
    });
    try {
      await cluster.kubectl("wait", "pod/nfs-volume", "--for=condition=Ready", "--timeout=240s");
      const read = "cat /var/lib/kubelet/pods/*/volumes/kubernetes.io~nfs/nas/hello";
      expect(await machine.run(["sh", "-c", read])).to.equal("data\n");
    } finally {
      await cluster.kubectl("delete", "pod/nfs-volume");
    }
  });
}

/** Checks that a job on a node other than the first reads every share of {@link nas}, and that NFS needs no daemon. */
export async function expectShares(cluster: SecondMonth, node: LabNode): Promise<void> {
  const check = async (): Promise<unknown> => expect(await cluster.inJob(node, READ_ALL)).to.equal(ALL);
  await cluster.eventually(`the shares on ${node.name}`, check, 2 * MINUTE_MS);
  expect((await node.machine.exec(["pgrep", "--list-name", "^rpc(bind|\\.)"])).stdout).to.equal("");
}

/** Returns the journal of the shutdown, which no share may have held up. */
async function powerOffAndOn(cluster: SecondMonth, { name, machine }: LabNode): Promise<string> {
  await machine.exec(["systemctl", "poweroff", "--no-block"]);
  const isOff = async (): Promise<boolean> =>
    !(await cluster.running()).some(({ number }) => number === machine.number);
  await cluster.timed(`the poweroff of ${name}`, isOff, 3 * MINUTE_MS);
  await cluster.recover();
  const log = await machine.run(["journalctl", "--boot=-1", "--since=-30min", "--output=cat"]);
  expect(log).not.to.match(/(run-|nas-|cluster-os-mount).*(timed out|still around)/);
  return log;
}

/** Powers a node other than the first off, while programs have a file open on each share and write to it as they stop. */
export async function expectSavedAtPoweroff(cluster: SecondMonth, node: LabNode): Promise<void> {
  const files = SHARES.map((name) => `/nas/${name}/last`);
  for (const file of files) {
    const writer = `trap 'echo saved; exit' TERM; exec >${file}; sleep infinity & wait`;
    await node.machine.run(["systemd-run", "--uid=nobody", "--slice=user.slice", "sh", "-c", writer]);
  }
  await cluster.waitForValue("the writers", () => node.machine.run(["ls", ...files]));
  expect(await powerOffAndOn(cluster, node)).not.to.include("giving up /nas");
  expect(await cluster.first.machine.run(["cat", ...files])).to.equal("saved\n".repeat(files.length));
}

/** Drops all packets to the NAS of {@link nas}, and powers the second node off. Run it last. */
export function deadNas(cluster: SecondMonth): void {
  const filter = async (rules: string): Promise<void> => {
    for (const { name } of [NAS, OLD_NAS])
      await cluster.first.machine.run(["ip", "netns", "exec", name, "nft", `flush ruleset; ${rules}`]);
  };
  const states = async (): Promise<string[]> => {
    const shares = JSON.parse(await cluster.must(["mount", "list", "--output=json"])) as {
      nodes: { state: string }[];
    }[];
    return [...new Set(shares.flatMap(({ nodes }) => nodes.map(({ state }) => state)))].sort();
  };
  const awaitStates = (...expected: readonly string[]): Promise<void> =>
    cluster.eventually(
      `the shares are ${expected.join(" or ")}`,
      async () => expect(await states()).to.deep.equal(expected),
      4 * MINUTE_MS,
    );

  before("the NAS stops while a program has unwritten data", async () => {
    await cluster.stopNotebooks();
    await patch("clusterconfiguration", "cluster", { spec: { monitoring: true } });
    const { machine } = second(cluster);
    const writer = "exec >/nas/data/busy; while echo line; do sleep 1; done";
    await machine.run(["systemd-run", `--uid=${cluster.user}`, "--slice=user.slice", "sh", "-c", writer]);
    await cluster.waitForValue("the writer", () => machine.run(["ls", "/nas/data/busy"]));
    await filter("table inet dead { chain input { type filter hook input priority 0; policy drop; }; }");
  });
  after(async () => {
    await filter("");
    await patch("clusterconfiguration", "cluster", { spec: { monitoring: null } });
  });

  it("blocks no login, job, service start or notebook start", async () => {
    await awaitStates("Unavailable");
    const node = second(cluster);
    await node.machine.run(["systemctl", "restart", "kubelet"]);
    await node.machine.run(["systemctl", "daemon-reload"]);
    await node.machine.run(["systemd-run", "--wait", "-pProtectSystem=strict", "-pPrivateTmp=yes", "true"]);
    expect(await ssh(cluster.lab, cluster.user, node.machine, "echo in")).to.equal("in\n");
    expect(await cluster.inJob(node, "echo ran")).to.equal("ran");
    expect(await (await cluster.notebook("pod")).runCell("print(6 * 7)")).to.include("42");
    await cluster.eventually("no thread of the kubelet waits for the NAS", async () =>
      expect(await node.machine.run(["ps", "-L", "-o", "state=", "-C", "kubelet"])).not.to.include("D"),
    );
  });

  it("raises an alert, and appears in `status` and `doctor`", async () => {
    const output = async (command: string): Promise<string> =>
      (await cluster.first.machine.exec(["cluster-os", command])).stdout;
    await cluster.eventually(
      "the alert",
      async () => expect(await output("status")).to.include("MountUnavailable: /nas/"),
      // Alerts about missing things wait while the cluster is starting.
      12 * MINUTE_MS,
    );
    for (const command of ["status", "doctor"])
      expect(await output(command)).to.include(`${second(cluster).name}: /nas/data does not work`);
  });

  it("does not hold up a poweroff or a boot, and the shares return with the NAS", async () => {
    await cluster.stopNotebooks();
    const node = second(cluster);
    expect(await powerOffAndOn(cluster, node)).to.include("giving up /nas/data");
    await awaitStates("Failed", "Unavailable");
    expect(await cluster.inJob(node, "echo ran")).to.equal("ran");
    await filter("");
    await awaitStates("Mounted");
    await expectShares(cluster, node);
  });
}
