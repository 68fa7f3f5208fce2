/** Where an offer is made, and for how long. */
import type { NetworkInterfaceInfo } from "node:os";
import { isDeepStrictEqual } from "node:util";
import type { NetbootPc } from "@cluster-os/api";
import { UsageError } from "@cluster-os/std";
import { FINISH_SECONDS, type Lan, type Offer } from "./offer.ts";

/** RuntimeMaxSec of the unit must exceed it. */
const MAX_SECONDS = 24 * 3600;
const UNIT_SECONDS: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3600 };

type Content = Omit<Offer, "startedAt" | "endsAt" | "untilMs">;

export function parseDuration(text: string): number {
  const [, number = "0", unit = ""] = /^(\d{1,9})([smh])$/.exec(text) ?? [];
  const seconds = Number(number) * (UNIT_SECONDS[unit] ?? 0);
  if (seconds === 0)
    throw new UsageError(
      `--for must be a positive whole number with s, m or h, such as 90m, not ${JSON.stringify(text)}`,
    );
  if (seconds > MAX_SECONDS)
    throw new UsageError("--for must be at most 24h; start network boot again when you need it");
  return seconds;
}

/** Whether the running server can make the new offer without a restart. */
export function canContinue(running: Offer, content: Content, now: number, seconds: number): boolean {
  const isSame = isDeepStrictEqual(
    running,
    JSON.parse(JSON.stringify({ ...running, packagesDirectory: undefined, ...content })),
  );
  return isSame && running.endsAt - now > 5 && now + seconds - running.startedAt <= MAX_SECONDS;
}

/** Whether a PC may still need the packages of an offer that has ended. */
export function isInstalling({ stage, seenAt }: NetbootPc, nowMs: number): boolean {
  return ["downloading", "installing"].includes(stage) && nowMs - Date.parse(seenAt) < FINISH_SECONDS * 1000;
}

/** The first IPv4 address of each LAN interface, without link-local and floating ones. */
export function lansOf(
  interfaces: NodeJS.Dict<
    readonly Pick<NetworkInterfaceInfo, "family" | "address" | "netmask" | "internal">[]
  >,
  isLan: (name: string) => boolean,
): Lan[] {
  return Object.entries(interfaces).flatMap(([name, addresses = []]) => {
    const found = addresses.find(
      ({ family, address, netmask, internal }) =>
        family === "IPv4" && !internal && !address.startsWith("169.254.") && netmask !== "255.255.255.255",
    );
    // The name is written to dnsmasq's configuration. One with a colon is the label of a further address.
    const isUsable = found && /^[\w.-]+$/.test(name) && isLan(name);
    return isUsable ? [{ interface: name, address: found.address, netmask: found.netmask }] : [];
  });
}
