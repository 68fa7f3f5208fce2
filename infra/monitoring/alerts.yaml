# Alert rules for the targets that the cluster lists. `cluster-os status` and the messages show the summary,
# which states what is wrong and, after a semicolon, what to do. It ends with the PC in brackets, if that is known.
# `cluster_os_starting` and `cluster_os_node_awaited` hold alerts back while the PCs return from a shutdown.
groups:
  - name: nodes
    rules:
      - alert: NodeDown
        expr: max by (instance) (up{job=~"node|bootstrap"}) == 0 unless on (instance) cluster_os_node_awaited
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} does not respond; check its power and network{{ with printf `cluster_os_node_info{instance=%q}` $labels.instance | query }} [{{ (first .).Labels.pc }}]{{ end }}"
      # The error is not a label of the alert, because its text may change with each attempt.
      - alert: NodeCannotJoin
        expr: max by (instance) (cluster_os_node_join_error)
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}{{ with printf `cluster_os_node_info{instance=%q}` $labels.instance | query }} [{{ (first .).Labels.pc }}]{{ end }}: {{ with printf `cluster_os_node_join_error{instance=%q}` $labels.instance | query }}{{ (first .).Labels.error }}{{ end }}"
      - alert: ExporterDown
        expr: up == 0 unless on (instance) max by (instance) (up{job=~"node|bootstrap"}) == 0 unless on () cluster_os_starting == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "cannot scrape {{ $labels.job }} on {{ $labels.instance }}; check that it is installed and running{{ with printf `cluster_os_node_info{instance=%q}` $labels.instance | query }} [{{ (first .).Labels.pc }}]{{ end }}"
      - alert: NodeProblem
        expr: cluster_os_problems > 0 unless on (instance) cluster_os_node_join_error unless on () cluster_os_starting == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} reports a problem; run cluster-os doctor there{{ with printf `cluster_os_node_info{instance=%q}` $labels.instance | query }} [{{ (first .).Labels.pc }}]{{ end }}"
      - alert: DiskAlmostFull
        expr: min by (instance, device) (node_filesystem_avail_bytes / node_filesystem_size_bytes) < 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.device }} on {{ $labels.instance }} is over 90% full; free some space{{ with printf `cluster_os_node_info{instance=%q}` $labels.instance | query }} [{{ (first .).Labels.pc }}]{{ end }}"
      - alert: MemoryAlmostFull
        expr: node_memory_MemAvailable_bytes / node_memory_MemTotal_bytes < 0.05
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has under 5% of its memory left; stop or move workloads{{ with printf `cluster_os_node_info{instance=%q}` $labels.instance | query }} [{{ (first .).Labels.pc }}]{{ end }}"
      - alert: MeshPeersUnreachable
        expr: cluster_os_mesh_peers_connected + 1 < on (instance) cluster_os_members{status="alive"}
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has no tunnel to some live nodes; run cluster-os doctor there{{ with printf `cluster_os_node_info{instance=%q}` $labels.instance | query }} [{{ (first .).Labels.pc }}]{{ end }}"
  - name: control-plane
    rules:
      - alert: EtcdNoLeader
        expr: max(etcd_server_has_leader) == 0 unless on () cluster_os_starting == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "etcd has no leader; bring back a majority of the servers, or run cluster-os recover if they are gone"
      - alert: EtcdAlmostFull
        expr: etcd_mvcc_db_total_size_in_use_in_bytes / etcd_server_quota_backend_bytes > 0.8
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "etcd on {{ $labels.instance }} is over 80% full; delete unused objects"
      - alert: KubernetesNotReady
        expr: cluster_os_kubernetes_ready == 0 unless on (instance) cluster_os_node_join_error unless on () cluster_os_starting == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Kubernetes is not ready on {{ $labels.instance }}; run cluster-os doctor there{{ with printf `cluster_os_node_info{instance=%q}` $labels.instance | query }} [{{ (first .).Labels.pc }}]{{ end }}"
      - alert: OperatorDown
        expr: count by (job) (last_over_time(up{job=~"(clusternode|jupyterhub|slurm|workspace)-operator"}[1d])) unless on (job) leader_election_master_status == 1 unless on () cluster_os_starting == 1
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.job }} has no leader; see kubectl get pods --namespace=cluster-os"
      # Retries are up to 17 minutes apart. `for` is longer than the errors' window, so one short outage cannot fire it.
      - alert: OperatorFailing
        expr: sum by (job, controller) (increase(controller_runtime_reconcile_total{result="error"}[20m])) > 0 unless sum by (job, controller) (increase(controller_runtime_reconcile_total{result!="error"}[5m])) > 0 unless on () cluster_os_starting == 1
        for: 25m
        labels: { severity: critical }
        annotations:
          summary: "the {{ $labels.controller }} controller of {{ $labels.job }} fails in every pass, so its resources may show an old status; see kubectl logs --namespace=cluster-os --all-pods service/{{ $labels.job }}"
  - name: services
    rules:
      - alert: SlurmNotReady
        expr: (max(cluster_os_slurm_condition{condition="Ready"}) == 0 or max(cluster_os_service_unresponsive{service="slurm"}) == 1) unless on () cluster_os_starting == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "SLURM is not ready; see kubectl describe slurmcluster"
      - alert: SlurmNoFailover
        expr: max(cluster_os_slurm_condition{condition="FailoverReady"}) == 0 and max(cluster_os_slurm_nodes_known) >= 3 unless on () cluster_os_starting == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "the SLURM controller cannot fail over; see kubectl describe slurmcluster"
      - alert: SlurmNodesDown
        expr: max(cluster_os_slurm_nodes{state="down"}) > 0 unless on () cluster_os_starting == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "SLURM nodes are down; see sinfo -R"
      - alert: HubNotReady
        expr: max(cluster_os_hub_ready) == 0 unless on () cluster_os_starting == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "JupyterHub is not ready; see kubectl describe jupyterhub"
      - alert: HubCertificateExpiring
        expr: max(cluster_os_hub_certificate_problem{reason="ExpiresSoon"})
        for: 10m
        keep_firing_for: 5m
        labels: { severity: warning }
        annotations:
          summary: "JupyterHub's certificate expires within 14 days; renew it, and update the Secret that cluster-os status names"
      - alert: HubCertificateUnusable
        expr: max by (reason) (cluster_os_hub_certificate_problem{reason!="ExpiresSoon"})
        for: 10m
        keep_firing_for: 5m
        labels: { severity: warning }
        annotations:
          summary: "JupyterHub cannot use its certificate ({{ $labels.reason }}); see cluster-os status"
  # These metrics pause while workspace-operator fails over, which must not end an alert.
  - name: storage
    rules:
      - alert: StorageUnavailable
        expr: max(cluster_os_storage_condition{condition="Ready"}) == 0 and max(max_over_time(cluster_os_storage_capacity_bytes[15d])) > 0 unless max(cluster_os_storage_disabled) == 1 unless on () cluster_os_starting == 1
        for: 5m
        keep_firing_for: 2m
        labels: { severity: critical }
        annotations:
          summary: "the shared file system is not available; turn on any node that is off, and run cluster-os doctor"
      - alert: MountUnavailable
        expr: count by (name) (cluster_os_mount_available == 0) unless on () cluster_os_starting == 1
        for: 2m
        keep_firing_for: 2m
        labels: { severity: warning }
        annotations:
          summary: "/nas/{{ $labels.name }} does not work on some or all nodes; check the NAS, and run cluster-os mount list"
      - alert: StorageDegraded
        expr: max(cluster_os_storage_condition{condition="Redundant"}) == 0 and count(max by (node) (cluster_os_storage_osd_up)) > 1 unless on () cluster_os_starting == 1
        for: 15m
        keep_firing_for: 2m
        labels: { severity: warning }
        annotations:
          summary: "shared files lack copies; run cluster-os status, and bring back or replace the missing node, or add space"
      - alert: StorageSingleCopy
        expr: max(cluster_os_storage_replicas) == 1 and count(up{job="bootstrap"}) > 1
        for: 15m
        keep_firing_for: 2m
        labels: { severity: critical }
        annotations:
          summary: "shared files exist on only one node; run cluster-os storage add-disk on another node, or free space there"
      - alert: StorageDiskDown
        expr: min by (node) (cluster_os_storage_osd_up) == 0 and on (node) label_replace(up{job="bootstrap"} == 1, "node", "$1", "instance", "(.+)") unless on () cluster_os_starting == 1
        for: 5m
        keep_firing_for: 2m
        labels: { severity: warning }
        annotations:
          summary: "a storage disk of {{ $labels.node }} is down; check its cables, and run cluster-os doctor there{{ with printf `cluster_os_node_info{instance=%q}` $labels.node | query }} [{{ (first .).Labels.pc }}]{{ end }}"
      - alert: StorageDiskUnhealthy
        expr: max by (node, disk, reason) (cluster_os_storage_disk_problem) == 1 unless on () cluster_os_starting == 1
        for: 5m
        keep_firing_for: 15m
        labels: { severity: warning }
        annotations:
          summary: "disk {{ $labels.disk }} of {{ $labels.node }} is {{ $labels.reason | toLower }}, which stalls shared storage; check its cables, or replace it{{ with printf `cluster_os_node_info{instance=%q}` $labels.node | query }} [{{ (first .).Labels.pc }}]{{ end }}"
      - alert: StorageAlmostFull
        expr: max(cluster_os_storage_condition{condition="NearFull"}) == 1
        for: 5m
        keep_firing_for: 2m
        labels: { severity: warning }
        annotations:
          summary: "the shared file system is nearly full; delete files, or run cluster-os storage add-disk on the node that cluster-os status names"
      - alert: StorageFilling
        expr: max(predict_linear(cluster_os_storage_used_bytes[6h], 86400) > cluster_os_storage_capacity_bytes and cluster_os_storage_used_bytes / cluster_os_storage_capacity_bytes > 0.6)
        for: 30m
        keep_firing_for: 1h
        labels: { severity: warning }
        annotations:
          summary: "at this rate, the shared file system is full within a day; stop what fills it, or run cluster-os storage add-disk"
      - alert: StorageDamaged
        expr: max(cluster_os_storage_damaged) == 1
        for: 30m
        keep_firing_for: 2m
        labels: { severity: critical }
        annotations:
          summary: "a scrub found damaged data that is not repaired yet; run cluster-os doctor, and replace the failing disk"
  - name: disks
    rules:
      - alert: DiskFailing
        expr: cluster_os_disk_failing == 1
        keep_firing_for: 15m
        labels: { severity: critical }
        annotations:
          summary: "disk {{ $labels.device }} ({{ $labels.disk }}) of {{ $labels.instance }} fails its SMART check; replace it now{{ with printf `cluster_os_node_info{instance=%q}` $labels.instance | query }} [{{ (first .).Labels.pc }}]{{ end }}"
      - alert: DiskErrorsGrowing
        expr: cluster_os_disk_errors > min_over_time(cluster_os_disk_errors[1d])
        keep_firing_for: 15m
        labels: { severity: warning }
        annotations:
          summary: "disk {{ $labels.device }} ({{ $labels.disk }}) of {{ $labels.instance }} has new bad sectors; check your backups, and replace it soon{{ with printf `cluster_os_node_info{instance=%q}` $labels.instance | query }} [{{ (first .).Labels.pc }}]{{ end }}"
      - alert: DisksUnchecked
        expr: cluster_os_disks_unchecked == 1
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot check its disks; run apt-get install smartmontools there{{ with printf `cluster_os_node_info{instance=%q}` $labels.instance | query }} [{{ (first .).Labels.pc }}]{{ end }}"
  - name: backups
    rules:
      - alert: BackupOverdue
        expr: max(cluster_os_backup_overdue) == 1 unless on () cluster_os_starting == 1
        for: 1h
        labels: { severity: critical }
        annotations:
          summary: "there has been no complete backup for two days; run cluster-os backup status, then cluster-os backup now"
      - alert: BackupTargetMissing
        expr: max(cluster_os_backup_problem{reason="TargetMissing"}) == 1 unless on () cluster_os_starting == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "the backup target is not reachable; connect the disk or turn its server on, and run cluster-os backup now"
      - alert: BackupTargetFull
        expr: max(cluster_os_backup_problem{reason="TargetFull"}) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "the backup target is full; free space on it, or run cluster-os backup setup with a larger one"
      - alert: BackupAccessDenied
        expr: max(cluster_os_backup_problem{reason=~"AccessDenied|WrongPassword"}) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "the backup target rejects the login or the recovery password; run cluster-os backup setup again"
      - alert: BackupDamaged
        expr: max(cluster_os_backup_problem{reason="Damaged"}) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "the backup repository is damaged, so some files cannot be restored; run cluster-os backup repair on a server"
      - alert: BackupFailed
        expr: max(cluster_os_backup_problem{reason!~"TargetMissing|TargetFull|AccessDenied|WrongPassword|Damaged"}) == 1 unless on () cluster_os_starting == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "the last backup did not complete; run cluster-os backup status for the cause"
  - name: updates
    rules:
      - alert: DebianUpdatesOverdue
        expr: time() - min(cluster_os_debian_updated_timestamp_seconds) > 35 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "a node has had no security updates for 35 days; run cluster-os upgrade --debian on a server"
      - alert: DebianUpdateUnfinished
        expr: max(max_over_time(cluster_os_debian_update_unfinished[10m])) == 1
        for: 24h
        labels: { severity: warning }
        annotations:
          summary: "a Debian update has stopped, or has waited for a day; run cluster-os upgrade status on a server"
  - name: alerting
    rules:
      - alert: AlertingProblem
        expr: max by (problem) (cluster_os_alerting_problem)
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.problem }}"
      - alert: AlertsNotDelivered
        expr: sum by (instance, receiver_name) (increase(alertmanager_notifications_failed_total{receiver_name!~"test-.*"}[10m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot send to the receiver {{ $labels.receiver_name }}; run cluster-os alerts test there"
