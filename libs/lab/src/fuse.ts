/**
 * The FUSE connections of the ceph-fuse mounts that are in one of the mount `tables` but not in the host's. The tables have the
 * format of /proc/PID/mountinfo. A connection's number is the minor device number of its mount.
 */
export function machineConnections(tables: readonly string[], hostTable: string): readonly string[] {
  const ofHost = connectionsIn(hostTable);
  return [...new Set(tables.flatMap(connectionsIn))].filter((connection) => !ofHost.includes(connection));
}

function connectionsIn(table: string): string[] {
  return [...table.matchAll(/^\d+ \d+ 0:(\d+) .* - fuse\.ceph-fuse /gm)].map(([, minor = ""]) => minor);
}
