import type { StorageCaches } from "@cluster-os/api";
import { Timeouts } from "@cluster-os/std";
import { SMALLEST_CACHES } from "./caches.ts";
import { daemonName, MONITOR_PORT } from "./entities.ts";
import type { CephLayout } from "./layout.ts";

export interface CephConfInput {
  readonly fsid: string;
  readonly node: { readonly name: string; readonly address: string };
  readonly monitorAddresses: readonly string[];
  readonly layout: CephLayout;
  /** The timeout scale. It multiplies the times after which an unresponsive daemon counts as dead. */
  readonly patience: number;
  readonly caches?: StorageCaches | undefined;
}

/** By default, these subsystems keep a debug entry in memory for every heartbeat, and each entry wakes the log thread. */
const PERIODIC_LOGGERS = ["asok", "auth", "client", "mds", "mgr", "mgrc", "mon", "monc", "osd", "paxos"];

/** The value of `mon_host`. */
export function monitorHosts(addresses: readonly string[]): string {
  return [...new Set(addresses)].map((address) => `[v2:${address}:${MONITOR_PORT}]`).join(",");
}

/** ceph.conf for a small node that also runs jobs. Every daemon listens on the mesh address only. */
export function renderCephConf(input: CephConfInput): string {
  const { fsid, node, monitorAddresses, layout, patience, caches = SMALLEST_CACHES } = input;
  const timeouts = new Timeouts(patience);
  /** A period that is shortened for quick failover. It grows with the scale, up to Ceph's default. */
  const period = (seconds: number, cephDefault: number): number =>
    Math.min(timeouts.seconds(seconds), cephDefault);
  const sections: Record<string, Record<string, string | number | boolean>> = {
    global: {
      fsid,
      mon_host: monitorHosts(monitorAddresses),
      run_dir: layout.sockets,
      crash_dir: '""',
      log_file: '""',
      log_to_file: false,
      log_to_stderr: false,
      err_to_stderr: true,
      mon_cluster_log_to_file: false,
      ...Object.fromEntries(PERIODIC_LOGGERS.map((name) => [`debug_${name}`, "1/1"])),
      ms_bind_msgr1: false,
      ms_async_op_threads: 1,
      auth_allow_insecure_global_id_reclaim: false,
      osd_pool_default_size: 3,
      // Changing a pool's size resets min_size to this. The leader raises it once the second replica exists.
      osd_pool_default_min_size: 1,
      osd_pool_default_pg_autoscale_mode: "off",
      mon_allow_pool_size_one: true,
      mon_warn_on_pool_no_redundancy: false,
      mon_warn_on_too_few_osds: false,
      // Each command that changes a map waits this long for others. The default is a second.
      paxos_propose_interval: 0.25,
      mon_clock_drift_allowed: 0.5,
      mon_data_avail_warn: 10,
      // The monitor must start with 0% available, because that figure leaves out the blocks that are reserved for it.
      mon_data_avail_crit: -1,
      // With Ceph's default timeouts, the loss of one node stalls the file system for two minutes.
      mon_lease: timeouts.seconds(3),
      mon_election_timeout: timeouts.seconds(3),
      mon_tick_interval: period(2, 5),
      mon_client_ping_interval: period(2, 10),
      mon_client_ping_timeout: timeouts.seconds(6),
      mon_client_hunt_interval: timeouts.seconds(1),
      // A client that backs off for longer than mds_reconnect_timeout misses a failover, and is evicted.
      mon_client_hunt_interval_max_multiple: 3,
      mon_mgr_beacon_grace: timeouts.seconds(15),
      mgr_stats_period: period(2, 5),
      osd_heartbeat_interval: period(2, 6),
      osd_heartbeat_grace: timeouts.seconds(10),
      osd_mon_report_interval: period(2, 5),
      mon_osd_adjust_heartbeat_grace: false,
      // With fewer than three OSDs there are too few peers to report a dead one, so only its missing beacon shows the failure.
      osd_beacon_report_interval: 10,
      mon_osd_report_timeout: timeouts.seconds(40),
      mds_beacon_interval: period(2, 4),
      mds_beacon_grace: timeouts.seconds(10),
      mds_beacon_mon_down_grace: timeouts.seconds(5),
      // The kernel's client ignores the settings above, and takes up to 40 s to replace a dead monitor.
      mds_reconnect_timeout: Math.max(45, timeouts.seconds(10)),
      // When clients contend for a directory, each change can wait for the journal flush of the next tick.
      mds_tick_interval: timeouts.scale < 5 ? 0.1 : 5,
      // Ceph's defaults, scaled. A daemon with a thread that overruns its limit stops its heartbeats, or aborts.
      ...(timeouts.scale > 1 && {
        osd_op_thread_timeout: timeouts.seconds(15),
        osd_op_thread_suicide_timeout: timeouts.seconds(150),
        mds_heartbeat_grace: timeouts.seconds(15),
        ms_connection_ready_timeout: timeouts.seconds(10),
      }),
    },
    mon: {
      public_addr: node.address,
      mon_data: layout.data("mon"),
      admin_socket: layout.socket("mon"),
      mgr_initial_modules: '""',
      mon_memory_autotune: false,
      rocksdb_cache_size: "32M",
      mon_osd_cache_size: 50,
      // After an outage, TCP's backoff revives each connection at another time, and the monitors hold elections until the last is
      // back. New connections return together. The kernel's client pings every 10 s.
      ms_connection_idle_timeout: Math.max(30, timeouts.seconds(10)),
      ms_max_backoff: 3,
    },
    mgr: {
      public_addr: node.address,
      mgr_data: layout.data("mgr"),
      keyring: `${layout.data("mgr")}/keyring`,
      admin_socket: layout.socket("mgr"),
      // No Python module loads in Debian 13, and trying costs 190 MiB. This directory has none.
      mgr_module_path: layout.data("mgr"),
    },
    mds: {
      public_addr: node.address,
      mds_data: layout.data("mds"),
      keyring: `${layout.data("mds")}/keyring`,
      admin_socket: layout.socket("mds"),
      mds_cache_memory_limit: `${caches.mdsMib}M`,
    },
    osd: {
      public_addr: node.address,
      cluster_addr: node.address,
      osd_data: layout.data("osd"),
      keyring: `${layout.data("osd")}/keyring`,
      admin_socket: layout.socket("osd"),
      crush_location: `root=default host=${daemonName(node.name)}`,
      osd_scrub_auto_repair: true,
      osd_op_queue: "wpq",
      // storage-agent raises it while clients wait.
      osd_recovery_sleep_hdd: 0,
      osd_delete_sleep_hdd: 0.1,
      // With the default, 5 s after every two objects, removing a snapshot frees space far more slowly than writers use it.
      osd_snap_trim_sleep_hdd: 0.02,
      // The default, 500 MiB of queued writes, is more than a small node has to spare.
      osd_client_message_size_cap: "64M",
      bluestore_cache_autotune: false,
      bluestore_cache_size: `${caches.osdMib}M`,
      // RocksDB's write buffers are not part of that cache. They grow with its log, by default to 1 GiB.
      bluestore_rocksdb_options_annex: `"max_total_wal_size=${64 * 2 ** 20}"`,
      // The default wakes a thread 20 times a second. The caches have a fixed size, and are trimmed on every insertion anyway.
      bluestore_cache_trim_interval: 1,
      osd_min_pg_log_entries: 100,
      osd_max_pg_log_entries: caches.logEntries,
      osd_pg_log_dups_tracked: 500,
    },
    client: {
      keyring: layout.keyring("$name"),
      admin_socket: '""',
      client_oc_size: "64M",
      client_oc_max_dirty: "32M",
      // The kernel checks permissions, because ceph-fuse's own checks are incomplete.
      fuse_default_permissions: true,
      client_reconnect_stale: true,
    },
  };
  const blocks = Object.entries(sections).map(([section, settings]) =>
    [`[${section}]`, ...Object.entries(settings).map(([name, value]) => `${name} = ${value}`), ""].join("\n"),
  );
  return ["# Written by cluster-os-storage. Changes are overwritten.", ...blocks].join("\n");
}
