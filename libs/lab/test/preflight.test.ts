import { expect } from "chai";
import { BYTES_PER_MACHINE, findProblems, type Workload, type HostInfo } from "../src/preflight.ts";
import { DRIVERS } from "../src/table/index.ts";

const GIB = 2 ** 30;

const GOOD: HostInfo = {
  isRoot: true,
  missingPrograms: [],
  missingModules: [],
  canUnshare: true,
  canAddVeth: true,
  canAddBridge: true,
  hasIpv6: true,
  cgroupMode: "v1",
  nullMode: 0o666,
  freeBytes: 3 * BYTES_PER_MACHINE + GIB,
  availableBytes: 6 * 2 ** 30,
};

const WORKLOAD: Workload = { needs: DRIVERS.nspawn.needs, machines: 3 };
const EMULATED: Workload = { needs: DRIVERS.qemu.needs, machines: 3, memoryBytes: 2 * 2 ** 30 };

describe("findProblems", () => {
  const cases: { name: string; host: Partial<HostInfo>; demand?: Workload; expected: string[] }[] = [
    { name: "none on a good host", host: {}, expected: [] },
    {
      name: "only the need for root if not root, because the other probes are meaningless",
      host: { isRoot: false, missingModules: ["tun"] },
      expected: ["needs root"],
    },
    {
      name: "a missing program, with its package",
      host: { missingPrograms: ["systemd-nspawn"] },
      expected: ["systemd-container"],
    },
    {
      name: "a missing program whose package has the same name",
      host: { missingPrograms: ["tar"] },
      expected: ["apt-get install tar"],
    },
    { name: "no overlay", host: { missingModules: ["overlay"] }, expected: ["modprobe overlay"] },
    { name: "no tun", host: { missingModules: ["tun"] }, expected: ["modprobe tun"] },
    {
      name: "no namespaces, without the probes that depend on them",
      host: { canUnshare: false, canAddVeth: false, canAddBridge: false },
      expected: ["not permitted to create namespaces"],
    },
    {
      name: "no veth and no bridge",
      host: { canAddVeth: false, canAddBridge: false },
      expected: ["modprobe veth", "modprobe bridge"],
    },
    { name: "no IPv6", host: { hasIpv6: false }, expected: ["IPv6 is disabled"] },
    { name: "no controllers", host: { cgroupMode: undefined }, expected: ["neither cgroup version"] },
    { name: "a /dev/null with the wrong mode", host: { nullMode: 0o600 }, expected: ["mode 0600"] },
    {
      name: "too little space above the kubelet's eviction threshold",
      host: { freeBytes: 3 * BYTES_PER_MACHINE + GIB - 1 },
      expected: ["3 machines need 3124 MiB (free some space, or put"],
    },
    {
      name: "too little space for OSDs",
      host: { freeBytes: 18 * GIB },
      demand: { ...WORKLOAD, machines: 4, features: ["storage", "jupyter", "environments"] },
      expected: ["4 machines need 19184 MiB (free some space, use --features none,"],
    },
    {
      name: "too little space for each node's own container images",
      host: { freeBytes: 19 * GIB },
      demand: { ...WORKLOAD, machines: 4, features: ["storage", "jupyter"], copiesImages: true },
      expected: ["4 machines need 24984 MiB"],
    },
    {
      name: "just enough space for OSDs",
      host: { freeBytes: 3 * BYTES_PER_MACHINE + 13 * GIB },
      demand: { ...WORKLOAD, features: ["storage"] },
      expected: [],
    },
    {
      name: "emulated machines need no reserve on the host's disk",
      host: { freeBytes: 3 * BYTES_PER_MACHINE },
      demand: EMULATED,
      expected: [],
    },
    {
      name: "several problems at once",
      host: { missingModules: ["tun"], hasIpv6: false },
      expected: ["modprobe tun", "IPv6"],
    },
    {
      name: "emulated machines do not depend on the host's cgroups or /dev/null",
      host: { cgroupMode: undefined, nullMode: 0o600 },
      demand: EMULATED,
      expected: [],
    },
    {
      name: "too little memory for emulated machines",
      host: { availableBytes: 6 * 2 ** 30 - 1 },
      demand: EMULATED,
      expected: ["3 machines need 6144 MiB"],
    },
  ];
  for (const { name, host, demand = WORKLOAD, expected } of cases) {
    it(name, () => {
      const problems = findProblems({ ...GOOD, ...host }, { ...WORKLOAD, ...demand }, "/var/lib/somewhere");
      const texts = problems.map(({ what, hint }) => `${what} (${hint})`);
      expect(texts).to.have.length(expected.length);
      for (const [index, part] of expected.entries()) expect(texts[index]).to.include(part);
    });
  }
});
