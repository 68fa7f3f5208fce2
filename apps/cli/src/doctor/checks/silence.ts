import { finding, type Finding } from "../catalogue.ts";
import type { InterfaceFacts, MachineFacts } from "../facts.ts";

/**
 * Announcements go out and no machine is heard: the likeliest cause that the facts show, and beside it one that they only allow. `on`
 * are the interfaces on which this machine looks for others, in words.
 */
export function whyNobodyIsHeard(facts: MachineFacts, on: string): readonly Finding[] {
  const isolation = clientIsolation(facts);
  const cause = wrongInterface(facts) ?? (isolation?.severity === "error" ? isolation : undefined);
  if (cause) return [cause];
  return [nobodyHeard(facts, on), ...(isolation ? [isolation] : [])];
}

function nobodyHeard({ status }: MachineFacts, on: string): Finding {
  const sent = status?.discovery.beaconsSent ?? 0;
  return finding("nobody-heard", `${sent} beacons were sent on ${on}, and no other node was discovered`);
}

/** No machine answers where this one looks, and it has another interface, which has lost its link or was never switched on. */
function wrongInterface(facts: MachineFacts): Finding | undefined {
  const { interfaces = [], neighbours = [], status } = facts;
  const used = status?.discovery.interfaces ?? [];
  const hosts = neighbours.filter(({ answers, isRouter }) => answers && !isRouter);
  if (hosts.some((host) => used.includes(host.interface))) return undefined;
  const dead = interfaces.find((one) => !isLive(one));
  const live = interfaces.filter(isLive);
  if (!dead || live.length === 0) return undefined;
  return finding(
    "wrong-interface",
    `no node was discovered on ${words(live.map(({ name }) => name))}, and ${dead.name} is ${dead.isUp ? "without a link" : "switched off"}`,
    { severity: "warning" },
  );
}

/**
 * A router answers and no other machine does: an access point, or a switch's port, that lets its clients reach only the router. On a
 * cable, a network of one machine looks the same, unless another one was there before.
 */
function clientIsolation({ interfaces = [], neighbours = [], status }: MachineFacts): Finding | undefined {
  const used = status?.discovery.interfaces ?? [];
  for (const { name, isWireless } of interfaces.filter((one) => isLive(one) && used.includes(one.name))) {
    const there = neighbours.filter((one) => one.interface === name);
    const router = there.find(({ isRouter, answers }) => isRouter && answers);
    const hosts = there.filter(({ isRouter }) => !isRouter);
    if (!router || hosts.some(({ answers }) => answers)) continue;
    const [link, isCertain] = [
      isWireless ? "the access point" : "the switch",
      isWireless || hosts.length > 0,
    ];
    const asked =
      hosts.length === 0 ? "no other host does" : `not ${hosts.map(({ address }) => address).join(", ")}`;
    const answer = `on ${name} the router ${router.address} answers, and ${asked}`;
    return isCertain
      ? finding("client-isolation", `${answer}: ${link} isolates its clients`)
      : finding("client-isolation", `${answer}: the other nodes are off, or ${link} isolates its clients`, {
          severity: "warning",
        });
  }
  return undefined;
}

function isLive({ isUp, hasCarrier, addresses }: InterfaceFacts): boolean {
  return isUp && hasCarrier && addresses.length > 0;
}

function words(names: readonly string[]): string {
  return names.length === 0 ? "any interface" : names.join(", ");
}
