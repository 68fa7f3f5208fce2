import { z } from "zod";

const Daemon = z.object({
  type: z.enum(["mon", "mgr", "osd", "mds"]).describe("Kind of the daemon."),
  unit: z.string().describe("Its systemd unit."),
});

export const OutdatedDaemon = Daemon.extend({
  active: z.boolean().optional().describe("True for the metadata server that is not a standby."),
});
export type OutdatedDaemon = z.infer<typeof OutdatedDaemon>;

/** Ceph's binaries on one node. */
export const CephBinariesStatus = z.object({
  installed: z
    .string()
    .optional()
    .describe("Versions of Ceph's Debian packages. Absent while their installation is incomplete."),
  outdated: z.array(OutdatedDaemon).describe("Daemons that run a program that has been replaced."),
  restarted: Daemon.extend({
    overdue: z.boolean().describe("Whether it should be back by now."),
  })
    .optional()
    .describe("The daemon that was restarted last, until it is back and Ceph is healthy."),
  waitingFor: z.string().optional().describe("What Ceph lacks for the restarts to continue."),
});
export type CephBinariesStatus = z.infer<typeof CephBinariesStatus>;

/** Permission to restart an outdated daemon. It holds only while these versions are installed. */
export const DaemonRestart = z.object({ unit: z.string(), installed: z.string() });
export type DaemonRestart = z.infer<typeof DaemonRestart>;
