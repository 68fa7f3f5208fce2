import { z } from "zod";

/** Has an AddedDisk as `<uuid>.json` for each added disk, below the state directory. */
export const ADDED_DISKS_DIRECTORY = "disks";

/** In the directory of a Ceph cluster: storage-agent erases that cluster's data once the node uses another one. */
export const STORAGE_DISCARD_MARKER = "discard";

/** A disk that `cluster-os storage add-disk` has given to storage-agent. */
export const AddedDisk = z.object({
  uuid: z.string().describe("UUID of the disk's OSD."),
  name: z.string().describe("Model, size and serial number of the disk."),
  bytes: z.int().min(0).describe("Size of the disk."),
  remove: z.literal(true).optional(),
});
export type AddedDisk = z.infer<typeof AddedDisk>;

export const AddedDiskStatus = AddedDisk.omit({ remove: true }).extend({
  id: z.int().min(0).optional().describe("Number of the OSD in Ceph."),
  state: z.string().describe("New, Starting, Up, Down, Missing, Failed, Removing or Stopped."),
});
export type AddedDiskStatus = z.infer<typeof AddedDiskStatus>;

export const DiskProblem = z.object({
  disk: z.string().describe("Device, model, size and serial number of the disk."),
  reason: z.string().describe("Slow: its requests take too long. Flapping: its OSD keeps restarting."),
});
export type DiskProblem = z.infer<typeof DiskProblem>;

export function describeDiskProblem({ disk, reason }: DiskProblem, node: string): string {
  const problem = reason === "Slow" ? "is slow" : "keeps stopping";
  return `the disk ${disk} of ${node} ${problem}, which stalls shared storage`;
}
