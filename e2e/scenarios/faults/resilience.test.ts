import type { Machine } from "@cluster-os/lab";
import { MINUTE_MS, scenario, tearDownLab } from "../../support/scenario.ts";
import { waitUntilHealthy, rolesOf } from "../../support/health.ts";
import { describeCertificates } from "./certificates.part.ts";
import { describeClock } from "./clock.part.ts";
import { describeDisk } from "./disk.part.ts";
import { describePower } from "./power.part.ts";
import { describeSplits } from "./splits.part.ts";
import { describeStream } from "./stream.part.ts";

/** Five machines become three servers and two workers. With three, all are servers. */
const MACHINES = Number(process.env["CLUSTER_OS_NODES"] ?? 5);
/** Long enough for a server that boots later than the others, short enough to wait for. */
const GRACE = "30s";

const cluster = scenario({
  nodes: MACHINES,
  up: ["--failed-server-grace", GRACE],
  minutes: 25,
  diskGib: 5,
  group: "resilience",
});

describe(`a cluster of ${MACHINES} nodes loses no acknowledged write`, function () {
  this.timeout(6 * MINUTE_MS);

  const { lab } = cluster;

  before(`${MACHINES} machines boot`, async function () {
    this.timeout(15 * MINUTE_MS);
    await cluster.boot();
    await waitUntilHealthy(lab);
  });

  after(tearDownLab);

  afterEach("remove the faults of a failed test", async function () {
    if (this.currentTest?.state !== "failed") return;
    await lab.heal();
    for (const machine of await lab.machines()) await machine.start();
  });

  // Each part leaves the cluster healthy, but possibly with other servers.
  describeStream(lab);
  describeSplits(lab, MACHINES);
  describeClock(lab);
  describeDisk(lab);
  describePower(lab);

  describe("certificate renewal", () => {
    let servers: readonly Machine[] = [];
    before("find the servers", async () => {
      ({ servers } = await rolesOf(lab));
    });
    describeCertificates(() => servers, MACHINES);
  });
});
