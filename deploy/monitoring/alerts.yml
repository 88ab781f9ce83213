# Prometheus alerting rules. Scrape every broker and controller of a cluster under one job. docs/monitoring.md describes how to respond.
groups:
  - name: barnabas
    rules:
      - alert: KafkaQuorumLost
        expr: sum by (job) (kafka_controller_kafkacontroller_activecontrollercount) == 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "There is no active controller, so failed leaders are not replaced" }
      # Service discovery drops the target of a deleted pod, and a voter with a new disk is only an observer. KafkaNodeDown detects neither.
      - alert: KafkaQuorumDegraded
        expr: max by (job) (kafka_server_raftmetrics_number_of_voters) - count by (job) (kafka_server_raftmetrics_current_state{current_state=~"leader|follower"}) > 0
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "{{ $value }} voters are missing from the controller quorum" }
      - alert: KafkaNodeWithoutQuorumContact
        expr: barnabas_quorum_contact_age_seconds > 30 or barnabas_quorum_contact_age_seconds < 0
        for: 2m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} cannot reach the active controller" }
      # increase() misses an election that ran before a node's first scrape, as it does after an outage of the whole cluster.
      - alert: KafkaUncleanLeaderElection
        expr: sum by (job) (increase(kafka_controller_controllerstats_uncleanleaderelections_total[15m]) > 0 or (kafka_controller_controllerstats_uncleanleaderelections_total and time() - process_start_time_seconds < 900)) > 0
        labels: { severity: critical }
        annotations: { summary: "An unclean leader election may have lost records; the controller's log names the partitions" }
      - alert: KafkaLeaderImbalance
        expr: max by (job) (kafka_controller_kafkacontroller_preferredreplicaimbalancecount) > 0
        for: 15m
        labels: { severity: warning }
        annotations: { summary: "{{ $value }} partitions are not led by their preferred replica" }
      - alert: KafkaPartitionsWithoutLeader
        expr: max by (job) (kafka_controller_kafkacontroller_offlinepartitionscount) > 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "{{ $value }} partitions have no leader" }
      - alert: KafkaBelowMinInsyncReplicas
        expr: sum by (job) (kafka_server_replicamanager_underminisrpartitioncount) > 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "{{ $value }} partitions are below min.insync.replicas and reject acks=all writes" }
      - alert: KafkaPartitionsLackReplicas
        expr: sum by (job) (kafka_server_replicamanager_underreplicatedpartitions) > 0
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "{{ $value }} partitions are under-replicated" }
      - alert: KafkaLogDirectoryFull
        expr: kafka_log_logmanager_logdirectoryfull > 0
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.instance }} has a full log directory" }
      - alert: KafkaLogDirectoryFailed
        expr: kafka_log_logmanager_offlinelogdirectorycount > 0
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.instance }} has an offline log directory" }
      - alert: KafkaNodeDown
        expr: up{job="kafka"} == 0 or kafka_server_kafkaserver_brokerstate < 3
        for: 2m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} is unreachable, still starting or fenced" }
      - alert: KafkaNotScraped
        expr: absent(up{job="kafka"})
        for: 5m
        labels: { severity: critical }
        annotations: { summary: "Prometheus has no targets in the job {{ $labels.job }}, so no other alert can fire" }
      - alert: KafkaReplicationFailed
        expr: kafka_server_replicafetchermanager_failedpartitionscount > 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} fails to replicate {{ $value }} partitions; its log names them" }
      - alert: KafkaReplicaMoveFailed
        expr: kafka_server_replicaalterlogdirsmanager_failedpartitionscount > 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} failed to move {{ $value }} replicas between log directories" }
      - alert: KafkaReplicasOffline
        expr: kafka_server_replicamanager_offlinereplicacount > 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} has {{ $value }} offline replicas" }
      - alert: KafkaCoordinatorPartitionsFailed
        expr: sum without (state) ({__name__=~".+_coordinator_metrics_num_partitions",state="failed"}) > 0
        for: 5m
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.instance }} failed to load {{ $value }} coordinator partitions" }
      - alert: KafkaMemoryLimitReached
        expr: sum without (error) (increase(kafka_network_requestmetrics_errors_total{error="POLICY_VIOLATION"}[15m]) > 0 or (kafka_network_requestmetrics_errors_total{error="POLICY_VIOLATION"} > 0 unless kafka_network_requestmetrics_errors_total{error="POLICY_VIOLATION"} offset 15m))
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} rejects {{ $labels.request }} requests that add groups, producers or metadata" }
      - alert: KafkaPartitionsUncleanable
        expr: kafka_log_logcleanermanager_uncleanable_partitions_count > 0
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} cannot compact {{ $value }} partitions, which keep growing" }
      - alert: KafkaLogCleanerStalled
        expr: kafka_log_logcleanermanager_time_since_last_run_ms > 3600 * 1000 or kafka_log_logcleaner_deadthreadcount > 0
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "The log cleaner of {{ $labels.instance }} has stalled" }
      - alert: KafkaLogMaintenanceFailing
        expr: increase(kafka_log_logmanager_backgroundfailures_total[30m]) > 0
        labels: { severity: warning }
        annotations: { summary: "Retention, a flush, a checkpoint or compaction failed on {{ $labels.instance }}" }
      - alert: KafkaLogCorruption
        expr: barnabas_log_corruptions_total > 0
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.instance }} has found corrupt records since it started; its log names the partitions" }
      - alert: KafkaSegmentsDamaged
        expr: barnabas_log_damaged_segments > 0
        for: 5m
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.instance }} cannot repair {{ $value }} damaged segments; its log names the files and the reason" }
      - alert: KafkaScrubOverdue
        expr: barnabas_log_scrub_overdue_seconds > 0
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} has not verified all segments in {{ $labels.logDirectory }} within the scrub interval" }
      # The tiered storage metrics exist only on brokers that have remote storage.
      - alert: KafkaRemoteUploadsStalled
        expr: barnabas_tiered_storage_upload_stall_seconds{topic!=""} > 900
        labels: { severity: warning }
        annotations: { summary: "The uploads of {{ $labels.topic }} on {{ $labels.instance }} make no progress, so its segments stay on the local disks" }
      - alert: KafkaRemoteReadsFailing
        expr: increase(kafka_server_brokertopicmetrics_remotefetcherrors_total{topic!=""}[5m]) > 0 or increase(kafka_server_brokertopicmetrics_buildremotelogauxstateerrors_total{topic!=""}[5m]) > 0
        for: 5m
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.instance }} fails to read {{ $labels.topic }} from remote storage; its log names the objects" }
      - alert: KafkaRemoteRecordsLost
        expr: barnabas_tiered_storage_last_lost_offset >= 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.topic }}-{{ $labels.partition }} has lost remote records up to offset {{ $value | printf \"%.0f\" }}; barnabas cluster health lists the ranges and the remedy" }
      # The broker's total includes the segments of deleted topics. A deletion that hangs causes no error.
      - alert: KafkaRemoteDeletesFailing
        expr: increase(kafka_server_brokertopicmetrics_remotedeleteerrors_total{topic=""}[5m]) > 0 or (kafka_server_brokertopicmetrics_remotedeletelagsegments{topic=""} > 0 and increase(kafka_server_brokertopicmetrics_remotedeleterequests_total{topic=""}[5m]) == 0)
        for: 15m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} fails to delete expired segments from remote storage" }
      - alert: KafkaRemoteStorageConflict
        expr: barnabas_tiered_storage_ownership_conflict > 0
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.instance }} shares its tiered storage location with a copy of itself; barnabas cluster health has the remedy" }
      - alert: KafkaRemoteMetadataNotLoaded
        expr: barnabas_tiered_storage_unloaded_metadata_partitions > 0
        for: 10m
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.instance }} has not loaded {{ $value }} partitions of __remote_log_metadata, which blocks remote reads and uploads" }
