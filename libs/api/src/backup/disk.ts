import { z } from "zod";

export const BACKUP_DISK_LABEL = "cos-backup";
/** On the mesh address of the node that has the disk. */
export const BACKUP_DISK_PORT = 295;

export const BackupDiskRequest = z.object({
  node: z.string().optional().describe("The node that has the disk. If absent, all nodes are queried."),
});
export type BackupDiskRequest = z.infer<typeof BackupDiskRequest>;

export const BackupDiskAccess = z.object({
  node: z.string().describe("The node that has the disk."),
  url: z.string().describe("The repository on that node's REST server."),
  password: z.string().describe("The password of the REST server's user `backup`."),
  usedPercent: z.number().optional().describe("How full the disk was when it was mounted."),
});
export type BackupDiskAccess = z.infer<typeof BackupDiskAccess>;
