import type { Counts } from "./counts.ts";

interface AllowedSkip {
  /** Matches the test's full title. */
  readonly title: RegExp;
  readonly reason: string;
  /** Limits the entry to these stages. */
  readonly stages?: RegExp;
}

/** The only tests that may be skipped in CI. Keep this list short. */
const ALLOWED_SKIPS: readonly AllowedSkip[] = [
  {
    title: /^the real k3s binary /,
    reason: "k3s is not in a package registry; set K3S_BINARY to run this test",
  },
  {
    title: /^Packer itself /,
    reason: "Debian 13 has no Packer; `make install-prereqs` installs it on Debian 12",
  },
  {
    title: /this host's kernel has no WireGuard$/,
    reason: "the vm stage tests kernel WireGuard in an emulated machine",
  },
  {
    title:
      / as a Kubernetes cluster | when one reboots (becomes Ready|runs its system pods) again$| when the last one is powered on /,
    stages: /^(vm|scenarios:vm.*)$/,
    reason: "the VM scenario has a short and a full variant, and each skips the other's tests",
  },
];

/** Why this test may be skipped, or undefined if it may not. */
export function reasonForSkip(stage: string, test: string): string | undefined {
  return ALLOWED_SKIPS.find(({ title, stages }) => title.test(test) && (stages?.test(stage) ?? true))?.reason;
}

/** Turns every skip that is not on the allow-list into a failure. */
export function failUnexpectedSkips(stage: string, counts: Counts): Counts {
  const unexpected = counts.skips.filter((test) => reasonForSkip(stage, test) === undefined);
  return {
    passed: counts.passed,
    failed: counts.failed + unexpected.length,
    skips: counts.skips.filter((test) => !unexpected.includes(test)),
    failures: [
      ...counts.failures,
      ...unexpected.map((test) => `${test}: skipped, but not on the allow-list in tools/run-tests/skips.ts`),
    ],
  };
}
