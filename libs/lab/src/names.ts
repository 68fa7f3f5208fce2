import { createHash } from "node:crypto";
import { LabError } from "./lab-error.ts";

/** The names of a lab's resources on the host. Labs with different names share none of them. */
export interface LabNames {
  /** The network namespace that holds the bridges. */
  readonly fabric: string;
  /** The network namespaces of the LAN's router and of the laptop on it. */
  readonly router: string;
  readonly laptop: string;
  /** A machine's network namespace, cgroup and nspawn name. */
  machine(number: number): string;
  /** Returns the machine number in `name`, or undefined if it does not name a machine of this lab. */
  numberOf(name: string): number | undefined;
}

/** Returns a lab's names. Throws LabError if `lab` could collide with another lab's names or is not a safe file name. */
export function labNames(lab: string): LabNames {
  if (!/^[a-z][a-z0-9]{0,15}$/.test(lab)) {
    throw new LabError(`"${lab}" is not a valid lab name`, {
      hint: "use up to 16 lower-case letters and digits, a letter first",
    });
  }
  const machines = new RegExp(`^cos-${lab}-m([1-9][0-9]*)$`);
  return {
    fabric: `cos-${lab}-fabric`,
    router: `cos-${lab}-router`,
    laptop: `cos-${lab}-laptop`,
    machine: (number) => `cos-${lab}-m${number}`,
    numberOf: (name) => {
      const digits = machines.exec(name)?.[1];
      return digits === undefined ? undefined : Number(digits);
    },
  };
}

/** Whether a network namespace is the fabric of some lab. */
export function isFabric(namespace: string): boolean {
  return /^cos-[a-z][a-z0-9]{0,15}-fabric$/.test(namespace);
}

/**
 * Derives a machine's MAC address from its name, so that it is stable across restarts and unique on this host. The address is
 * locally administered (IEEE 802, bit 1 of the first byte), and implies nothing about the machine's role in a cluster.
 */
export function hardwareAddress(machineName: string): string {
  const digest = createHash("sha256").update(machineName).digest();
  return [0x02, ...digest.subarray(0, 5)].map((byte) => byte.toString(16).padStart(2, "0")).join(":");
}
