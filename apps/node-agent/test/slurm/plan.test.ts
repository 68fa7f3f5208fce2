import { describeRule } from "@cluster-os/firewall";
import { expect } from "chai";
import { daemonEnvironment, slurmdEnvironment, withSlurmNames } from "../../src/roles/slurm/files.ts";
import {
  loadedMungeKeys,
  generationsOf,
  planKeys,
  switchInMs,
  type KeyFiles,
} from "../../src/roles/slurm/keys.ts";
import { jobLimits } from "../../src/roles/slurm/limits.ts";
import { kubeletReservation } from "../../src/roles/slurm/reservation.ts";
import { describeAction, planSlurm, type SlurmObserved } from "../../src/roles/slurm/plan.ts";
import type { Self } from "../../src/roles/role.ts";
import { NOT_A_MEMBER, desiredSlurm, type DesiredSlurm } from "../../src/roles/slurm/desired.ts";
import type { SlurmObjects } from "../../src/roles/slurm/objects.ts";
import { applyAction, kinds } from "./apply-action.ts";
import { BARE, CONFIG, keys, lease, ME, NEXT_KEY, NOW_MS, OTHER, secret, apiObjects } from "./fixtures.ts";

/** The desired state of a SLURM node. */
function desiredFor(api: SlurmObjects, self: Self = ME): DesiredSlurm {
  const desired = desiredSlurm(api, self);
  if (desired === undefined || desired === NOT_A_MEMBER)
    return expect.fail("the node does not participate in SLURM");
  return desired;
}

const at = (offsetMs: number): string => new Date(NOW_MS + offsetMs).toISOString();

describe("slurm: the desired state of this node", () => {
  it("includes slurmrestd if the rendered configuration accepts tokens", () => {
    const files = { ...CONFIG.files, "slurm.conf": `${CONFIG.files["slurm.conf"]}\nAuthAltTypes=auth/jwt\n` };
    expect(desiredFor(apiObjects({ config: { ...CONFIG, files } })).controller?.restAddress).to.equal(
      ME.address,
    );
    expect(desiredFor(apiObjects()).controller).not.to.have.property("restAddress");
  });

  it("includes the controller on the Lease's holder", () => {
    expect(desiredFor(apiObjects())).to.deep.include({
      settings: CONFIG.nodes[ME.name],
      controllerAddress: ME.address,
    });
    expect(desiredFor(apiObjects()).controller).to.deep.include({ config: CONFIG, lease: lease() });
  });

  it("has no controller if another node holds the Lease", () => {
    const desired = desiredFor(apiObjects({ lease: lease({ holder: OTHER.name }) }));
    expect(desired.controller).to.equal(undefined);
    expect(desired.controllerAddress).to.equal(OTHER.address);
  });

  it("has no address during an election, or while the status and the Lease disagree", () => {
    const { holder: _, ...rest } = lease();
    expect(desiredFor(apiObjects({ lease: rest })).controllerAddress).to.equal(undefined);
    const behind = {
      ...apiObjects({ lease: lease({ holder: OTHER.name }) }),
      lease: apiObjects({ lease: lease({ holder: "n-cccccccccc" }) }).lease,
    };
    expect(desiredFor(behind).controllerAddress).to.equal(undefined);
  });

  for (const [name, without] of [
    [
      "it is not among the nodes",
      { ...apiObjects(), config: apiObjects({ config: { ...CONFIG, nodes: {} } }).config },
    ],
    ["there is no SlurmCluster", { ...apiObjects(), cluster: undefined }],
  ] as const) {
    it(`excludes the node if ${name}`, () => expect(desiredSlurm(without, ME)).to.equal(NOT_A_MEMBER));
  }

  for (const [name, without] of [
    ["there are no keys", { ...apiObjects(), keys: undefined }],
    ["the keys cannot be read", { ...apiObjects(), keys: { metadata: {}, data: {} } }],
    ["there is no configuration", { ...apiObjects(), config: undefined }],
    ["the configuration cannot be read", { ...apiObjects(), config: { metadata: {}, data: {} } }],
    [
      "the configuration is that of a SlurmCluster before this one",
      { ...apiObjects({ auth: "slurm" }), config: apiObjects().config },
    ],
  ] as const) {
    it(`is unknown if ${name}`, () => expect(desiredSlurm(without, ME)).to.equal(undefined));
  }
});

describe("slurm: keys", () => {
  const next = { next: NEXT_KEY };
  const cases: readonly {
    name: string;
    files: KeyFiles;
    desiredKeys: ReturnType<typeof keys>;
    expected: readonly string[];
  }[] = [
    {
      name: "installs the current key on a new node",
      files: {},
      desiredKeys: keys(),
      expected: ["use-key 1"],
    },
    {
      name: "does nothing if the key is installed",
      files: { current: secret(1) },
      desiredKeys: keys(),
      expected: [],
    },
    {
      name: "replaces a foreign key",
      files: { current: secret(7) },
      desiredKeys: keys(),
      expected: ["use-key 1"],
    },
    {
      name: "stages the next key",
      files: { current: secret(1) },
      desiredKeys: keys(next),
      expected: ["stage-key 2"],
    },
    {
      name: "changes nothing before the switch time",
      files: { current: secret(1), next: secret(2) },
      desiredKeys: keys({ ...next, switchAt: at(1) }),
      expected: [],
    },
    {
      name: "signs with the next key from the switch time",
      files: { current: secret(1), next: secret(2) },
      desiredKeys: keys({ ...next, switchAt: at(0) }),
      expected: ["use-key 2", "drop-staged-key"],
    },
    {
      name: "gives a returning node the newest key at once",
      files: { current: secret(1) },
      desiredKeys: keys({ ...next, switchAt: at(-60_000) }),
      expected: ["use-key 2"],
    },
    {
      name: "does nothing after the rotation",
      files: { current: secret(2) },
      desiredKeys: keys({ current: NEXT_KEY }),
      expected: [],
    },
  ];
  for (const { name, files, desiredKeys, expected } of cases) {
    it(name, () => {
      const actions = planKeys(files, desiredKeys, NOW_MS);
      expect(
        actions.map((action) => ("key" in action ? `${action.kind} ${action.key.generation}` : action.kind)),
      ).to.deep.equal(expected);
    });
  }

  it("computes the time until the switch", () => {
    expect(switchInMs(keys({ ...next, switchAt: at(700) }), NOW_MS)).to.equal(700);
    expect(switchInMs(keys({ ...next, switchAt: at(-1) }), NOW_MS)).to.equal(undefined);
    expect(switchInMs(keys(next), NOW_MS)).to.equal(undefined);
  });

  it("reports the generations of known keys only", () => {
    const both = loadedMungeKeys({ current: secret(1), next: secret(2) });
    expect(generationsOf(both, keys(next))).to.deep.equal({ current: 1, next: 2 });
    expect(generationsOf(loadedMungeKeys({ current: secret(9) }), keys())).to.deep.equal({});
  });
});

describe("slurm: files", () => {
  it("maps the controller's name to its node only", () => {
    const once = withSlurmNames("127.0.0.1 localhost\n", "10.86.0.1");
    expect(once).to.equal(
      "127.0.0.1 localhost\n10.86.0.1 slurmctl # cluster-os: slurm\n0.0.0.0 anyaddr # cluster-os: slurm\n",
    );
    expect(withSlurmNames(once, "10.86.0.2")).to.equal(once.replace("10.86.0.1", "10.86.0.2"));
    expect(withSlurmNames(once, undefined)).to.equal(once);
  });

  it("leaves /etc/hosts alone when another process has added lines after ours", () => {
    const hosts = `${withSlurmNames("127.0.0.1 localhost\n", "10.86.0.1")}10.86.0.2 n-b\n`;
    expect(withSlurmNames(hosts, "10.86.0.1")).to.equal(hosts);
  });

  it("removes the controller's name from other lines of /etc/hosts", () => {
    const hosts = "10.86.0.9 slurmctl\n10.0.0.1\tnas slurmctl # mine\n# slurmctl\n";
    expect(withSlurmNames(hosts, "10.86.0.1")).to.equal(
      withSlurmNames("10.0.0.1 nas # mine\n# slurmctl\n", "10.86.0.1"),
    );
    expect(withSlurmNames(hosts, "10.86.0.1")).to.match(/^10\.0\.0\.1 nas # mine\n# slurmctl\n10\.86\.0\.1 /);
  });

  it("passes the jobs' resources to slurmd", () => {
    const settings = { cpus: 3, memoryMib: 1024, features: ["a", "b"], gres: "gpu:2" };
    const text = slurmdEnvironment("n-a", settings, "munge");
    expect(text).to.include(
      `SLURMD_OPTIONS="-Z -N n-a --conf-server slurmctl --conf 'CPUs=3 RealMemory=1024 Feature=a,b Gres=gpu:2'"\n`,
    );
  });
});

describe("slurm: the signer in the environment of daemons", () => {
  const settings = { cpus: 1, memoryMib: 1, features: [] };
  const texts = (auth: "munge" | "slurm") => [
    slurmdEnvironment("n-a", settings, auth),
    daemonEnvironment(auth),
  ];

  it("has the keys' path with auth/slurm", () => {
    for (const text of texts("slurm")) expect(text).to.match(/^SLURM_SACK_JWKS=\/etc\/slurm\/slurm\.jwks$/m);
  });

  it("is empty with munge, because SLURM would select auth/slurm", () => {
    for (const text of texts("munge")) expect(text).not.to.include("SACK");
  });
});

describe("slurm: the share of jobs", () => {
  const cases: readonly (readonly [string, number, number, string])[] = [
    ["is the last CPUs of many", 6, 8, "2-7"],
    ["is one of two", 1, 2, "1"],
    ["is the only one there is", 1, 1, "0"],
    ["is all of them", 4, 4, "0-3"],
    ["is limited to the node's CPUs if the API lists more", 8, 4, "0-3"],
  ];
  for (const [name, cpus, cpuCount, expected] of cases)
    it(name, () => {
      const limits = jobLimits({ cpus, memoryMib: 2 }, cpuCount);
      expect(limits).to.deep.equal({ MemoryMax: "2097152", AllowedCPUs: expected });
    });
});

describe("slurm: the kubelet's reservation for jobs", () => {
  const reserved = (cpus: number, cpuCount: number): unknown =>
    (JSON.parse(kubeletReservation({ cpus, memoryMib: 1500 }, cpuCount)) as { systemReserved: unknown })
      .systemReserved;

  it("withholds the jobs' share from pods", () => {
    expect(reserved(3, 4)).to.deep.equal({ cpu: "3", memory: "1500Mi" });
  });

  it("shares a node's only CPU with pods", () => {
    expect(reserved(1, 1)).to.deep.equal({ memory: "1500Mi" });
    // The API lists more CPUs than the node has.
    expect(reserved(8, 4)).to.deep.equal({ memory: "1500Mi" });
  });
});

describe("slurm: the plan for this node", () => {
  const desired = desiredFor(apiObjects());

  it("installs the key, then starts munged, then slurmd on a new node", () => {
    expect(kinds(planSlurm(BARE, desired, NOW_MS).actions)).to.deep.equal([
      "use-key",
      "restart-unit munge.service",
      "write-hosts",
      "write-redirect",
      "write-environment",
      "limit-jobs",
      "start-unit slurmd.service",
      "reserve",
    ]);
  });

  it("does nothing in the desired state", () => {
    const done = settled(BARE);
    expect(planSlurm(done, desired, NOW_MS)).to.deep.equal({ actions: [], problems: [] });
  });

  it("does not restart slurmd after a failover", () => {
    const moved = desiredFor(apiObjects({ lease: lease({ holder: OTHER.name }) }));
    expect(kinds(planSlurm(settled(BARE), moved, NOW_MS).actions)).to.deep.equal([
      "write-hosts",
      "write-redirect",
    ]);
  });

  it("redirects connections to the previous controller", () => {
    const afterFailover = desiredFor(apiObjects({ lease: lease({ holder: OTHER.name }) }));
    const { actions } = planSlurm(settled(BARE), afterFailover, NOW_MS);
    const write = actions.find((action) => action.kind === "write-redirect");
    expect(write?.ruleset.chains.flatMap(({ rules }) => rules.map(describeRule))).to.deep.equal([
      `ip daddr 10.86.0.0/16 ip daddr != ${OTHER.address} tcp dport 6817 dnat to ${OTHER.address}  # to where it is now`,
    ]);
  });

  it("continues without the redirect if nftables fails, and reports that", () => {
    const withoutNft = { ...BARE, redirectProblem: "there is no nft" };
    const { actions, problems } = planSlurm(withoutNft, desired, NOW_MS);
    expect(kinds(actions)).to.include("start-unit slurmd.service").and.not.include("write-redirect");
    expect(problems).to.deep.equal(["there is no nft"]);
  });

  it("changes no redirect during an election, or before the mesh is up", () => {
    const { holder: _, ...none } = lease();
    expect(planSlurm(settled(BARE), desiredFor(apiObjects({ lease: none })), NOW_MS).actions).to.deep.equal(
      [],
    );
    const early = desiredFor(apiObjects(), { name: ME.name, address: ME.address });
    expect(kinds(planSlurm(BARE, early, NOW_MS).actions)).not.to.include("write-redirect");
  });

  it("slurmd waits for the first controller", () => {
    const { holder: _, ...none } = lease();
    const { actions } = planSlurm(BARE, desiredFor(apiObjects({ lease: none })), NOW_MS);
    expect(kinds(actions)).not.to.include("start-unit slurmd.service");
  });

  it("restarts slurmd for another share of the node", () => {
    const config = { ...CONFIG, nodes: { [ME.name]: { cpus: 1, memoryMib: 500, features: [] } } };
    expect(kinds(planSlurm(settled(BARE), desiredFor(apiObjects({ config })), NOW_MS).actions)).to.deep.equal(
      ["write-environment", "limit-jobs", "restart-unit slurmd.service", "reserve"],
    );
  });

  it("restores changed job limits without a restart", () => {
    const loose = { ...settled(BARE), limits: { MemoryMax: "infinity", AllowedCPUs: "2-3" } };
    const { actions } = planSlurm(loose, desired, NOW_MS);
    expect(actions).to.deep.equal([
      { kind: "limit-jobs", limits: { MemoryMax: "1048576000", AllowedCPUs: "2-3" } },
    ]);
  });

  it("repeats the reservation until the kubelet has restarted with it", () => {
    const cutOff = { ...settled(BARE), reservation: "" };
    expect(kinds(planSlurm(cutOff, desired, NOW_MS).actions)).to.deep.equal(["reserve"]);
    const leaving = planSlurm({ ...BARE, reservation: "" }, undefined, NOW_MS);
    expect(kinds(leaving.actions)).to.deep.equal(["release"]);
  });

  it("stops SLURM on a node that does not participate", () => {
    expect(kinds(planSlurm(settled(BARE), undefined, NOW_MS).actions)).to.deep.equal([
      "stop-unit slurmd.service",
      "stop-unit munge.service",
      "remove-redirect",
      "release",
    ]);
    expect(planSlurm(BARE, undefined, NOW_MS).actions).to.deep.equal([]);
  });

  it("logs no key", () => {
    const { actions } = planSlurm(BARE, desiredFor(apiObjects({ keys: keys({ next: NEXT_KEY }) })), NOW_MS);
    const logged = JSON.stringify(actions.map(describeAction));
    expect(logged).to.include('"generation":2').and.not.include("1,1,1");
  });

  /** The node after the plan was applied. */
  function settled(before: SlurmObserved): SlurmObserved {
    const { actions } = planSlurm(before, desired, NOW_MS);
    return actions.reduce(applyAction, before);
  }
});
