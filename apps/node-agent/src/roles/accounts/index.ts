import {
  SLURM_CLUSTER_NAME,
  SlurmCluster,
  slurmConfigName,
  USER_ACCOUNTS_SECRET,
  type SlurmClusterObject,
} from "@cluster-os/api";
import { resourceOfDefinition, RESOURCES } from "@cluster-os/kube";
import type { OpenRole } from "../role.ts";
import { systemHost } from "./drivers/host.ts";
import { AccountsRole } from "./role.ts";
import { SlurmMembership } from "./slurm-membership.ts";

/** Accounts belong to the base package, so every node has this role. */
export const openAccountsRole: OpenRole = (context) =>
  Promise.resolve(
    new AccountsRole({
      secret: context.watch(RESOURCES.secret, USER_ACCOUNTS_SECRET),
      slurmCluster: context.watch(resourceOfDefinition<SlurmClusterObject>(SlurmCluster), SLURM_CLUSTER_NAME),
      membership: new SlurmMembership({
        watchConfig: () => context.watch(RESOURCES.configMap, slurmConfigName(SLURM_CLUSTER_NAME)),
        nodeName: async (signal) => (await context.self(signal)).name,
      }),
      host: systemHost(context.timeouts),
      clock: context.clock,
      logger: context.logger,
    }),
  );
