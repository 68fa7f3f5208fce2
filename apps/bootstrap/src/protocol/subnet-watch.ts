import { isDeepStrictEqual } from "node:util";
import { RESYNC_MS } from "@cluster-os/reconcile/drivers";
import type { Subnets } from "../host/inventory.ts";

/** Before the cluster forms, a new DHCP lease must be seen quickly. A member's networks only go into its beacons. */
const UNSETTLED_MS = 250;

export interface SubnetWatchOptions {
  readonly read: () => Subnets;
  readonly isMember: () => boolean;
  readonly onChange: (subnets: Subnets) => Promise<void>;
}

/** Reports changes of this host's networks, routes and name servers, so that a new address plan can avoid them. */
export class SubnetWatch {
  readonly #options: SubnetWatchOptions;
  #previous: Subnets | undefined;
  #reported: Subnets | undefined;

  constructor(options: SubnetWatchOptions) {
    this.#options = options;
  }

  /** Returns the milliseconds until the next check. */
  async round(): Promise<number> {
    const { read, isMember, onChange } = this.#options;
    const subnets = read();
    // A DHCP client sets the address first, which ends the wait for a lease. Its routes and name servers follow.
    const isSettled = isDeepStrictEqual(subnets, this.#previous);
    this.#previous = subnets;
    if (isSettled && !isDeepStrictEqual(subnets, this.#reported)) {
      await onChange(subnets);
      this.#reported = subnets;
    }
    return isMember() && isSettled ? RESYNC_MS : UNSETTLED_MS;
  }
}
