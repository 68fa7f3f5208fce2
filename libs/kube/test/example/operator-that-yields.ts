import { LeaderElector, Manager } from "@cluster-os/kube";
import { runOperator } from "@cluster-os/kube/operator";

/** An operator that always requests a successor, as slurm-operator does on the node that runs slurmctld. */
await runOperator({
  name: "yielding",
  create: ({ logger, listen, ...context }) => {
    const times = { leaseMs: 2500, renewDeadlineMs: 2400, retryMs: 100 };
    const elector = new LeaderElector({
      ...context,
      logger,
      namespace: "n",
      name: "l",
      times,
      isMisplaced: () => true,
    });
    return new Manager({ logger, elector, listen });
  },
});
