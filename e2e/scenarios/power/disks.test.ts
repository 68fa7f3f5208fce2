/** A slow disk is named, and a nearly full one does not slow writes down. */
import { findCondition } from "@cluster-os/api";
import type { LabNode } from "@cluster-os/lab-cluster";
import { expect } from "chai";
import { MINUTE_MS, scenario, SLOW_NODES, tearDownLab } from "../../support/scenario.ts";
import { readStatus } from "../../support/status.ts";
import { queryCeph, storageStatus } from "../../support/storage.ts";
import { StorageCluster } from "../storage/cluster.ts";

const cluster = scenario(
  { nodes: 3, features: "storage", capabilities: ["own-kernel"], minutes: 25, diskGib: 20, ...SLOW_NODES },
  StorageCluster,
);

const DIRECTORY = "/shared/disks-test";
const IMAGE = "/var/tmp/delayed.img";
const MAPPED = "/dev/mapper/delayed";
const WRITERS = "disks-test-writers.service";
/** Far below the 30 s after which Ceph reports an operation. */
const DELAY_MS = 700;

const loopOf = (file: string): string => `$(losetup --noheadings --output NAME --associated ${file})`;
const table = (delayMs: number): string => `"0 ${3 * 2 ** 21} delay ${loopOf(IMAGE)} 0 ${delayMs}"`;

async function shell({ machine }: LabNode, script: string): Promise<string> {
  return (await machine.run(["sh", "-ec", script])).trim();
}

/** add-disk takes only whole disks, so a loop device covers the mapping. The offset hides its label from the devices below. */
function attachDisk(node: LabNode): Promise<string> {
  return shell(
    node,
    `truncate --size 3G ${IMAGE}; losetup --find ${IMAGE}; dmsetup create delayed --table ${table(0)}; dmsetup mknodes
     device=$(losetup --find --show --direct-io=on --offset 1M ${MAPPED}); chgrp disk $device; chmod 660 $device; echo $device`,
  );
}

function setDelay(node: LabNode, delayMs: number): Promise<string> {
  return shell(node, `dmsetup reload delayed --table ${table(delayMs)}; dmsetup resume delayed`);
}

/** What `status` and the metric of the alert StorageDiskUnhealthy say about disks. */
async function namedDisks({ machine }: LabNode): Promise<{ status: string[]; metric: string[] }> {
  const selection = ["--namespace=cluster-os", "--selector=app.kubernetes.io/name=workspace-operator"];
  const pods = await cluster.kubectl(
    "get",
    "pods",
    ...selection,
    "--output=jsonpath={.items[*].metadata.name}",
  );
  const lines: string[] = [];
  for (const pod of pods.trim().split(" ")) {
    const path = `/api/v1/namespaces/cluster-os/pods/${pod}:8080/proxy/metrics`;
    lines.push(...(await cluster.kubectl("get", "--raw", path)).split("\n"));
  }
  const { problems = [] } = await readStatus(machine);
  return {
    status: problems.filter(({ kind }) => kind === "storage-disk").map(({ message }) => message),
    metric: lines.filter((line) => line.startsWith("cluster_os_storage_disk_problem{")),
  };
}

async function isNearFull(): Promise<boolean> {
  return findCondition((await storageStatus()).conditions, "NearFull")?.status === "True";
}

interface OsdDump {
  readonly full_ratio: number;
  readonly pools: readonly { readonly flags_names: string }[];
}

async function highestLoad(): Promise<number> {
  const { nodes } = await queryCeph<{ nodes: { utilization: number }[] }>(cluster.nodes, "osd", "df");
  return Math.max(...nodes.map(({ utilization }) => utilization / 100));
}

describe("storage disks", function () {
  this.timeout(20 * MINUTE_MS);
  before(async () => {
    await cluster.boot();
    await cluster.becomeHealthy();
  });
  beforeEach(() => shell(cluster.first, `mkdir -p ${DIRECTORY}`));
  afterEach(async () => {
    await shell(cluster.first, `rm -rf ${DIRECTORY}`);
    await cluster.eventually(
      "free space",
      async () => expect(await isNearFull()).to.equal(false),
      4 * MINUTE_MS,
    );
    await cluster.becomeHealthy();
  });
  after(tearDownLab);

  it("a delayed one is named with its node, and no longer once it is fast again", async () => {
    const [server, , victim] = cluster.three();
    const device = await attachDisk(victim);
    try {
      await victim.machine.run(["cluster-os", "storage", "add-disk", device, "--yes"]);
      // New files reach every placement group in turn.
      const write = `dd if=/dev/zero of=$(mktemp -p ${DIRECTORY}) bs=4k count=1 conv=fsync status=none`;
      await server.machine.run(["tee", `/run/${WRITERS}.sh`], {
        stdin: Buffer.from(`for _ in 1 2; do while sleep 0.2; do ${write}; done & done; wait\n`),
      });
      await server.machine.run(["systemd-run", "--collect", `--unit=${WRITERS}`, "sh", `/run/${WRITERS}.sh`]);
      await setDelay(victim, DELAY_MS);
      const isNamed = async (): Promise<void> => {
        const { status, metric } = await namedDisks(server);
        expect(status, "status").to.have.length(1);
        expect(status[0]).to.include(`${device} (`).and.include(`of ${victim.name} is slow`);
        expect(metric, "the metric").to.have.length(1);
        expect(metric[0]).to.include(`node="${victim.name}",disk="${device} (`);
      };
      await cluster.eventually("only the delayed disk is named", isNamed, 5 * MINUTE_MS);
      await setDelay(victim, 0);
      const isClear = async (): Promise<unknown> =>
        expect(await namedDisks(server)).to.deep.equal({ status: [], metric: [] });
      await cluster.eventually("no disk is named", isClear, 4 * MINUTE_MS);
    } finally {
      await server.machine.exec(["systemctl", "stop", WRITERS]);
      await setDelay(victim, 0);
      const remove = async (): Promise<void> => {
        const { stderr, exitCode } = await victim.machine.exec([
          "cluster-os",
          "storage",
          "remove-disk",
          device,
        ]);
        if (exitCode !== 0) expect(stderr).to.include("it is not an added disk");
      };
      await cluster.eventually("the disk is released", remove, 6 * MINUTE_MS);
      await shell(
        victim,
        `losetup --detach ${device}; dmsetup remove --retry delayed; losetup --detach ${loopOf(IMAGE)}; rm ${IMAGE}`,
      );
    }
  });

  it("at NearFull, no pool has the flag for which the kernel stops buffering writes", async () => {
    const { full_ratio } = await queryCeph<OsdDump>(cluster.nodes, "osd", "dump");
    const fill = `dd if=/dev/zero of=$(mktemp -p ${DIRECTORY}) bs=1M conv=fsync status=none`;
    // Two points past the warning. Ceph's figures lag, so the steps shrink.
    for (let load = await highestLoad(); load < full_ratio - 0.08; load = await highestLoad())
      await shell(cluster.first, `${fill} count=${load < full_ratio - 0.2 ? 192 : 32}`);
    await cluster.eventually("NearFull", async () => expect(await isNearFull()).to.equal(true));
    const { pools } = await queryCeph<OsdDump>(cluster.nodes, "osd", "dump");
    expect(pools).to.have.length(2);
    for (const { flags_names } of pools) expect(flags_names).not.to.include("nearfull");
  });
});
