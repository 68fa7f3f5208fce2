import { join } from "node:path";

export interface LabOptions {
  /** Several labs run side by side under different names. Default "lab". */
  readonly name?: string;
  /** Where labs store their records and their machines' disks. Default /var/lib/cluster-os-lab. */
  readonly stateFolder?: string;
}

export function labDirectory({ name, stateFolder }: LabOptions & { readonly name: string }): string {
  return join(stateFolder ?? "/var/lib/cluster-os-lab", name);
}
