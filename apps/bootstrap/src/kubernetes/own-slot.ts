import type { NodeId } from "@cluster-os/identity";
import type { JoinSlot } from "./join-slot.ts";
import type { RenewalSlot } from "./renewal.ts";

/** Wraps the etcd change lock for a server that acquires it for itself. `slot` returns undefined while its API is unreachable. */
export function ownSlot(slot: () => JoinSlot | undefined, self: NodeId): RenewalSlot {
  return {
    take: async () => {
      const lock = slot();
      if (!lock) return "unreachable";
      return (await lock.tryTake(self)) ? "taken" : "another node is changing the control plane";
    },
    release: async () => {
      const lock = slot();
      if (!lock) throw new Error("this node's API server is not responding");
      await lock.release(self);
    },
  };
}
