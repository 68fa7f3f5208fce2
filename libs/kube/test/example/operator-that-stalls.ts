import { once } from "node:events";
import { LeaderElector, Manager } from "@cluster-os/kube";
import { runOperator } from "@cluster-os/kube/operator";
import { Controller } from "@cluster-os/reconcile/drivers";

const times = { leaseMs: 6000, renewDeadlineMs: 2400, retryMs: 100 };
let terms = 0;

/** An operator that misses its renewal deadline in each term. From the second term on, its reconcile ignores the abort. */
await runOperator({
  name: "stalling",
  ...(process.env["SURVIVES"] !== undefined && { survivesLostLease: true }),
  create: (context) => {
    const { clock, rng, logger } = context;
    const term = (terms += 1);
    const controller = new Controller({
      clock,
      rng,
      logger,
      name: "stall",
      reconcile: async (_, signal) => {
        console.log(`term ${term}`);
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, times.renewDeadlineMs);
        await (term === 1 ? once(signal, "abort") : new Promise(() => {}));
      },
    });
    controller.enqueue("key");
    const elector = new LeaderElector({ ...context, namespace: "n", name: "l", times });
    return new Manager({ logger, elector })
      .addController(controller)
      .addCleanup(async () => console.log("cleanup"));
  },
});
