import { LocalApiClient } from "@cluster-os/api/drivers";
import type { Lab, Machine } from "@cluster-os/lab";

/** Problems of a node that is no longer a member, although it still reports its last role. */
const NON_MEMBER_PROBLEMS = ["revoked", "identity-yielded"];

/** The first machine that runs a ready API server, which is the one `cluster-os kubectl` chooses. */
export async function findReadyServer(lab: Lab): Promise<Machine | undefined> {
  for (const machine of await lab.machines())
    if (await isReadyServer(machine).catch(() => false)) return machine;
  return undefined;
}

async function isReadyServer(machine: Machine): Promise<boolean> {
  const api = new LocalApiClient({ socketPath: await machine.localApi(), patience: machine.slowness });
  const { role, kubernetes, problems } = await api.status();
  return (
    role === "server" &&
    kubernetes.state === "ready" &&
    !problems.some(({ kind }) => NON_MEMBER_PROBLEMS.includes(kind))
  );
}
