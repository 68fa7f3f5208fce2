# For `promtool test rules`. A single node is healthy for 20 minutes. Then it is one of three, and everything fails.
rule_files: [alerts.yaml]
tests:
  - interval: 1m
    input_series:
      - { series: 'up{job="node",instance="dead"}', values: _x21 0x20 }
      - { series: 'up{job="bootstrap",instance="dead"}', values: _x21 0x20 }
      - { series: 'up{job="node",instance="a"}', values: 1x20 0x20 }
      - { series: 'up{job="bootstrap",instance="a"}', values: 1x20 1x20 }
      - { series: 'up{job="slurm-operator"}', values: 1x20 1x20 }
      - { series: 'up{job="jupyterhub-operator"}', values: 1x20 1x20 }
      - { series: "cluster_os_problems", values: 0x20 1x20 }
      - { series: "node_filesystem_avail_bytes", values: 50x20 5x20 }
      - { series: "node_filesystem_size_bytes", values: 100x20 100x20 }
      - { series: "node_memory_MemAvailable_bytes", values: 50x20 1x20 }
      - { series: "node_memory_MemTotal_bytes", values: 100x20 100x20 }
      - { series: 'cluster_os_mesh_peers_connected{job="mesh"}', values: 0x20 1x20 }
      - { series: 'cluster_os_members{status="alive"}', values: 1x20 3x20 }
      - { series: "etcd_server_has_leader", values: 1x20 0x20 }
      - { series: "etcd_mvcc_db_total_size_in_use_in_bytes", values: 10x20 90x20 }
      - { series: "etcd_server_quota_backend_bytes", values: 100x20 100x20 }
      - { series: "cluster_os_kubernetes_ready", values: 1x20 0x20 }
      - { series: 'leader_election_master_status{job="slurm-operator"}', values: 1x20 0x20 }
      - { series: 'leader_election_master_status{job="jupyterhub-operator"}', values: 1x20 0x20 }
      - { series: 'cluster_os_slurm_condition{condition="Ready"}', values: 1x20 0x20 }
      - { series: 'cluster_os_slurm_condition{condition="FailoverReady"}', values: 0x20 0x20 }
      - { series: "cluster_os_slurm_nodes_known", values: 1x20 3x20 }
      - { series: 'cluster_os_slurm_nodes{state="down"}', values: 0x20 1x20 }
      - { series: "cluster_os_storage_capacity_bytes", values: 100x20 100x20 }
      - { series: 'cluster_os_storage_condition{condition="Ready"}', values: 1x20 0x20 }
      - { series: 'cluster_os_storage_condition{condition="Redundant"}', values: 0x20 0x20 }
      - { series: 'cluster_os_storage_condition{condition="NearFull"}', values: 0x20 1x20 }
      - { series: 'cluster_os_storage_osd_up{node="a"}', values: 1x20 1x20 }
      - { series: "cluster_os_hub_ready", values: 1x20 0x20 }
      - { series: 'cluster_os_mount_available{name="data"}', values: 1x20 0x20 }
      - { series: 'cluster_os_storage_osd_up{node="dead"}', values: _x21 0x20 }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 19m, exp_samples: [] }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - { labels: '{alertname="NodeDown"}', value: 1 }
          - { labels: '{alertname="ExporterDown"}', value: 1 }
          - { labels: '{alertname="NodeProblem"}', value: 1 }
          - { labels: '{alertname="DiskAlmostFull"}', value: 1 }
          - { labels: '{alertname="MemoryAlmostFull"}', value: 1 }
          - { labels: '{alertname="MeshPeersUnreachable"}', value: 1 }
          - { labels: '{alertname="EtcdNoLeader"}', value: 1 }
          - { labels: '{alertname="EtcdAlmostFull"}', value: 1 }
          - { labels: '{alertname="KubernetesNotReady"}', value: 1 }
          - { labels: '{alertname="OperatorDown"}', value: 2 }
          - { labels: '{alertname="SlurmNotReady"}', value: 1 }
          - { labels: '{alertname="SlurmNoFailover"}', value: 1 }
          - { labels: '{alertname="SlurmNodesDown"}', value: 1 }
          - { labels: '{alertname="StorageUnavailable"}', value: 1 }
          - { labels: '{alertname="StorageDegraded"}', value: 1 }
          - { labels: '{alertname="MountUnavailable"}', value: 1 }
          - { labels: '{alertname="StorageAlmostFull"}', value: 1 }
          - { labels: '{alertname="HubNotReady"}', value: 1 }
  - name: the hub's certificate is about to expire after 20 minutes, and has expired after 40
    interval: 1m
    input_series:
      - { series: 'cluster_os_hub_certificate_problem{reason="ExpiresSoon"}', values: _x20 1x19 stale }
      - { series: 'cluster_os_hub_certificate_problem{reason="Expired"}', values: _x40 1x20 }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 19m, exp_samples: [] }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples: [{ labels: '{alertname="HubCertificateExpiring"}', value: 1 }]
      - expr: count by (alertname, reason) (ALERTS{alertstate="firing"})
        eval_time: 55m
        exp_samples: [{ labels: '{alertname="HubCertificateUnusable",reason="Expired"}', value: 1 }]
  - name: data is at risk after 20 minutes, although all nodes respond
    interval: 1m
    input_series:
      - { series: 'up{job="bootstrap",instance="a"}', values: 1x91 }
      - { series: 'up{job="bootstrap",instance="b"}', values: _x21 1x70 }
      - { series: "cluster_os_storage_replicas", values: 1x91 }
      - { series: 'cluster_os_storage_osd_up{node="a"}', values: 1x20 0x70 }
      - { series: "cluster_os_storage_capacity_bytes", values: 1000x91 }
      - { series: "cluster_os_storage_used_bytes", values: 700x20 700+1x70 }
      - { series: "cluster_os_storage_damaged", values: 0x20 1x70 }
      - { series: "cluster_os_disk_failing", values: 0x20 1x70 }
      - { series: 'cluster_os_disk_errors{device="sda"}', values: 8x20 9x70 }
      - { series: 'cluster_os_disk_errors{device="sdb"}', values: 8x91 }
      - { series: "cluster_os_disks_unchecked", values: 0x20 1x70 }
      - { series: "cluster_os_backup_overdue", values: 0x20 1x70 }
      - { series: 'cluster_os_backup_problem{reason="TargetMissing"}', values: 0x20 1x70 }
      - { series: 'cluster_os_backup_problem{reason="TargetFull"}', values: 0x20 1x70 }
      - { series: 'cluster_os_backup_problem{reason="WrongPassword"}', values: 0x20 1x70 }
      - { series: 'cluster_os_backup_problem{reason="Damaged"}', values: 0x20 1x70 }
      - { series: 'cluster_os_backup_problem{reason="Locked"}', values: 0x20 1x70 }
      - { series: 'cluster_os_alerting_problem{problem="why"}', values: _x21 1x70 }
      - { series: 'alertmanager_notifications_failed_total{receiver_name="email"}', values: 0x20 0+1x70 }
      - { series: 'alertmanager_notifications_failed_total{receiver_name="test-email"}', values: 0+1x91 }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 19m, exp_samples: [] }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 90m
        exp_samples:
          - { labels: '{alertname="StorageSingleCopy"}', value: 1 }
          - { labels: '{alertname="StorageDiskDown"}', value: 1 }
          - { labels: '{alertname="StorageFilling"}', value: 1 }
          - { labels: '{alertname="StorageDamaged"}', value: 1 }
          - { labels: '{alertname="DiskFailing"}', value: 1 }
          - { labels: '{alertname="DiskErrorsGrowing"}', value: 1 }
          - { labels: '{alertname="DisksUnchecked"}', value: 1 }
          - { labels: '{alertname="AlertingProblem"}', value: 1 }
          - { labels: '{alertname="AlertsNotDelivered"}', value: 1 }
          - { labels: '{alertname="BackupOverdue"}', value: 1 }
          - { labels: '{alertname="BackupTargetMissing"}', value: 1 }
          - { labels: '{alertname="BackupTargetFull"}', value: 1 }
          - { labels: '{alertname="BackupAccessDenied"}', value: 1 }
          - { labels: '{alertname="BackupDamaged"}', value: 1 }
          - { labels: '{alertname="BackupFailed"}', value: 1 }
  - name: a node misses Debian's updates while an update waits
    interval: 1m
    input_series:
      - { series: 'cluster_os_debian_updated_timestamp_seconds{instance="old"}', values: -2980800x1500 }
      - { series: 'cluster_os_debian_updated_timestamp_seconds{instance="new"}', values: 0x1500 }
      - { series: "cluster_os_debian_update_unfinished", values: 1x1500 }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 12h, exp_samples: [] }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25h
        exp_samples:
          - { labels: '{alertname="DebianUpdatesOverdue"}', value: 1 }
          - { labels: '{alertname="DebianUpdateUnfinished"}', value: 1 }
  - name: an administrator disables storage
    interval: 1m
    input_series:
      - { series: "cluster_os_storage_capacity_bytes", values: 100 stale }
      - { series: 'cluster_os_storage_condition{condition="Ready"}', values: 1 0x10 }
      - { series: "cluster_os_storage_disabled", values: 0 1x10 }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 10m, exp_samples: [] }
  - name: only a controller that keeps failing without a success is reported
    interval: 1m
    input_series:
      - series: 'controller_runtime_reconcile_total{controller="stuck",result="success"}'
        values: 5x60
      - series: 'controller_runtime_reconcile_total{controller="stuck",result="error"}'
        values: 1+1x4 6x16 7x16 8x16 9x4
      - series: 'controller_runtime_reconcile_total{controller="busy",result="requeue_after"}'
        values: 1+1x60
      - series: 'controller_runtime_reconcile_total{controller="busy",result="error"}'
        values: 1+1x60
      - series: 'controller_runtime_reconcile_total{controller="recovered",result="error"}'
        values: 1+1x10 11x49
      - series: 'controller_runtime_reconcile_total{controller="recovered",result="success"}'
        values: 1x10 2x49
    promql_expr_test:
      - expr: count by (alertname, controller) (max_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 60m
        exp_samples:
          - { labels: '{alertname="OperatorFailing",controller="stuck"}', value: 1 }
  - name: a cluster starts without one node for 30 minutes, and another node fails meanwhile
    interval: 1m
    input_series:
      - { series: "cluster_os_starting", values: 1x29 0x30 }
      - { series: 'cluster_os_node_awaited{instance="late"}', values: 1x29 stale }
      - { series: 'cluster_os_node_info{instance="late",pc="room {{ 2 }}"}', values: 1x60 }
      - { series: 'up{job="bootstrap",instance="late"}', values: 0x60 }
      - { series: 'up{job="bootstrap",instance="fails"}', values: 1x20 0x4 1x35 }
      - { series: 'up{job="etcd",instance="a"}', values: 0x29 1x30 }
      - { series: "etcd_server_has_leader", values: 0x60 }
      - { series: "cluster_os_kubernetes_ready", values: 0x29 1x30 }
      - { series: "cluster_os_hub_ready", values: 0x29 1x30 }
      - { series: 'cluster_os_slurm_condition{condition="Ready"}', values: 1x60 }
      - { series: 'cluster_os_service_unresponsive{service="slurm"}', values: 1x60 }
      - { series: 'cluster_os_storage_condition{condition="Ready"}', values: 0x29 1x30 }
      - { series: "cluster_os_storage_capacity_bytes", values: 100x60 }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 19m, exp_samples: [] }
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 24m
        exp_samples:
          - { labels: '{alertname="NodeDown",instance="fails"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - { labels: '{alertname="NodeDown"}', value: 1 }
          - { labels: '{alertname="EtcdNoLeader"}', value: 1 }
          - { labels: '{alertname="SlurmNotReady"}', value: 1 }
    alert_rule_test:
      - alertname: NodeDown
        eval_time: 32m
        exp_alerts:
          - exp_labels: { instance: late, severity: critical }
            exp_annotations: { summary: "late does not respond; check its power and network [room {{ 2 }}]" }
  - name: a node that cannot join raises one alert, with its last error
    interval: 1m
    input_series:
      - { series: 'cluster_os_node_join_error{instance="b",error="first"}', values: 1x13 stale }
      - { series: 'cluster_os_node_join_error{instance="b",error="last"}', values: _x14 1x10 }
      - { series: 'cluster_os_problems{instance="b"}', values: 1x20 }
      - { series: 'cluster_os_kubernetes_ready{instance="b"}', values: 0x20 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS)
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="NodeCannotJoin"}', value: 1 }
    alert_rule_test:
      - alertname: NodeCannotJoin
        eval_time: 15m
        exp_alerts:
          - exp_labels: { instance: b, severity: warning }
            exp_annotations: { summary: "b: last" }
  - name: a disk that stays slow is named, and the alert ends after it
    interval: 1m
    input_series:
      - series: 'cluster_os_storage_disk_problem{node="b",disk="/dev/sdb (WD20, serial X1)",reason="Slow"}'
        values: 1x10 stale
      - series: 'cluster_os_storage_disk_problem{node="c",disk="/dev/sda",reason="Slow"}'
        values: 1x2 stale
    promql_expr_test:
      - expr: count by (alertname) (ALERTS)
        eval_time: 8m
        exp_samples:
          - { labels: '{alertname="StorageDiskUnhealthy"}', value: 1 }
    alert_rule_test:
      - alertname: StorageDiskUnhealthy
        eval_time: 8m
        exp_alerts:
          - exp_labels: { node: b, disk: "/dev/sdb (WD20, serial X1)", reason: Slow, severity: warning }
            exp_annotations:
              summary: "disk /dev/sdb (WD20, serial X1) of b is slow, which stalls shared storage; check its cables, or replace it"
      - { alertname: StorageDiskUnhealthy, eval_time: 30m, exp_alerts: [] }
