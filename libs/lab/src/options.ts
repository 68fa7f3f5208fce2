export interface LabOptions {
  /** Several labs run side by side under different names. Default "lab". */
  readonly name?: string;
  /** Where labs store their records and their machines' disks. Default /var/lib/cluster-os-lab. */
  readonly stateFolder?: string;
}
