import { linkChangedWhere } from "@cluster-os/host";
import type { Trigger } from "@cluster-os/reconcile";

/** The host's end of a pod's or container's veth pair. */
const POD_INTERFACE = /\bveth[0-9a-f]{7,8}\b/;
/** An IPv6 address or route. Router advertisements can renew them every few seconds. */
const IPV6 = /\binet6\b|\bpref (low|medium|high)\b/;

/** Fires when one of the host's own interfaces, addresses or routes changes. Pods that start or stop do not count. */
export const networkChanged: Trigger = linkChangedWhere((line) => !POD_INTERFACE.test(line));

/** Like {@link networkChanged}, but ignores IPv6 addresses and routes. */
export const ipv4Changed: Trigger = linkChangedWhere((line) => !POD_INTERFACE.test(line) && !IPV6.test(line));

/** Fires `ms` after an event of `source`, once for all events in that time. */
export function delayed(source: Trigger, ms: number): Trigger {
  return (fire) => {
    let timer: NodeJS.Timeout | undefined;
    const subscription = source(() => {
      timer ??= setTimeout(() => {
        timer = undefined;
        fire();
      }, ms);
    });
    return {
      [Symbol.dispose]: () => {
        subscription[Symbol.dispose]();
        clearTimeout(timer);
      },
    };
  };
}

/** Calls `record` at each event of `source`, before the subscriber. For a loop that needs to know what changed. */
export function recording(source: Trigger, record: () => void): Trigger {
  return (fire) =>
    source(() => {
      record();
      fire();
    });
}
