# Prometheus alerting rules. docs/monitoring.md has the scrape jobs that they expect, and describes how to respond.
groups:
  - name: barnabas
    rules:
      - alert: KafkaQuorumLost
        expr: sum by (job) (kafka_controller_kafkacontroller_activecontrollercount) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "There is no active controller, so failed leaders are not replaced"
          description: "Start a majority of the controllers. Until then, there is no failover."
      # Service discovery drops the target of a deleted pod, and a voter with a new disk is only an observer. KafkaNodeDown detects neither.
      - alert: KafkaQuorumDegraded
        expr: max by (job) (kafka_server_raftmetrics_number_of_voters) - count by (job) (kafka_server_raftmetrics_current_state{current_state=~"leader|follower"}) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} voters are missing from the controller quorum"
          description: "Start the controller. If it has a new disk, make it a voter again (docs/recovery.md#replacing-a-disk)."
      - alert: KafkaNodeWithoutQuorumContact
        expr: barnabas_quorum_contact_age_seconds > 30 or barnabas_quorum_contact_age_seconds < 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot reach the active controller"
          description: "Check its network and its controller credentials."
      # increase() misses an election that ran before a node's first scrape, as it does after an outage of the whole cluster.
      - alert: KafkaUncleanLeaderElection
        expr: sum by (job) (increase(kafka_controller_controllerstats_uncleanleaderelections_total[15m]) > 0 or (kafka_controller_controllerstats_uncleanleaderelections_total and time() - process_start_time_seconds < 900)) > 0
        labels: { severity: critical }
        annotations:
          summary: "An unclean leader election may have lost records; the controller's log names the partitions"
          description: "Check the partitions in the controller's log for lost records."
      - alert: KafkaLeaderImbalance
        expr: max by (job) (kafka_controller_kafkacontroller_preferredreplicaimbalancecount) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} partitions are not led by their preferred replica"
          description: "Run a preferred election with kafka-leader-election.sh."
      - alert: KafkaPartitionsWithoutLeader
        expr: max by (job) (kafka_controller_kafkacontroller_offlinepartitionscount) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} partitions have no leader"
          description: "Start the brokers that host it."
      - alert: KafkaBelowMinInsyncReplicas
        expr: sum by (job) (kafka_server_replicamanager_underminisrpartitioncount) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} partitions are below min.insync.replicas and reject acks=all writes"
          description: "Restore the missing replicas; acks=all writes fail."
      - alert: KafkaPartitionsLackReplicas
        expr: sum by (job) (kafka_server_replicamanager_underreplicatedpartitions) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} partitions are under-replicated"
          description: "Find the stopped or slow follower."
      - alert: KafkaLogDirectoryFull
        expr: kafka_log_logmanager_logdirectoryfull > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has a full log directory"
          description: "Free space or lower the retention."
      - alert: KafkaLogDirectoryFailed
        expr: kafka_log_logmanager_offlinelogdirectorycount > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has an offline log directory"
          description: "Repair or replace the disk."
      - alert: KafkaNodeDown
        expr: up{job="kafka"} == 0 or kafka_server_kafkaserver_brokerstate < 3
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is unreachable, still starting or fenced"
          description: "Start the node. If it runs, /health/ready gives the reason."
      - alert: KafkaNotScraped
        expr: absent(up{job="kafka"})
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Prometheus has no targets in the job {{ $labels.job }}, so no other alert can fire"
          description: "Check the job name and service discovery."
      - alert: KafkaReplicationFailed
        expr: kafka_server_replicafetchermanager_failedpartitionscount > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} fails to replicate {{ $value }} partitions; its log names them"
          description: "Read the logs of the follower and the leader."
      - alert: KafkaReplicaMoveFailed
        expr: kafka_server_replicaalterlogdirsmanager_failedpartitionscount > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} failed to move {{ $value }} replicas between log directories"
          description: "Check the destination, and repeat the move."
      - alert: KafkaReplicasOffline
        expr: kafka_server_replicamanager_offlinereplicacount > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} offline replicas"
          description: "Fix the cause in the broker's log, and restart the broker."
      - alert: KafkaCoordinatorPartitionsFailed
        expr: sum without (state) ({__name__=~".+_coordinator_metrics_num_partitions",state="failed"}) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} failed to load {{ $value }} coordinator partitions"
          description: "Repair the partition, or elect another replica."
      - alert: KafkaMemoryLimitReached
        expr: sum without (error) (increase(kafka_network_requestmetrics_errors_total{error="POLICY_VIOLATION"}[15m]) > 0 or (kafka_network_requestmetrics_errors_total{error="POLICY_VIOLATION"} > 0 unless kafka_network_requestmetrics_errors_total{error="POLICY_VIOLATION"} offset 15m))
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} rejects {{ $labels.request }} requests that add groups, producers or metadata"
          description: "The log names the limit (docs/operate.md#memory). Delete unused state, or raise the limit."
      - alert: KafkaPartitionsUncleanable
        expr: kafka_log_logcleanermanager_uncleanable_partitions_count > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot compact {{ $value }} partitions, which keep growing"
          description: "Fix the cause in the broker's log. The cleaner retries hourly."
      - alert: KafkaLogCleanerStalled
        expr: kafka_log_logcleanermanager_time_since_last_run_ms > 3600 * 1000 or kafka_log_logcleaner_deadthreadcount > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The log cleaner of {{ $labels.instance }} has stalled"
          description: "Check the disk and the I/O limit."
      - alert: KafkaLogMaintenanceFailing
        expr: increase(kafka_log_logmanager_backgroundfailures_total[30m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "Retention, a flush, a checkpoint or compaction failed on {{ $labels.instance }}"
          description: "Read the broker's log."
      - alert: KafkaLogCorruption
        expr: barnabas_log_corruptions_total > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has found corrupt records since it started; its log names the partitions"
          description: "Check the disk, even if the records were repaired."
      - alert: KafkaSegmentsDamaged
        expr: barnabas_log_damaged_segments > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot repair {{ $value }} damaged segments; its log names the files and the reason"
          description: "Start a replica with an intact copy, or see Corrupt files (docs/reference/recovery.md#corrupt-files)."
      - alert: KafkaScrubOverdue
        expr: barnabas_log_scrub_overdue_seconds > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has not verified all segments in {{ $labels.logDirectory }} within the scrub interval"
          description: "Raise its rate or interval (docs/reference/recovery.md#scrubbing)."
      # The tiered storage metrics exist only on brokers that have remote storage.
      - alert: KafkaRemoteUploadsStalled
        expr: barnabas_tiered_storage_upload_stall_seconds{topic!=""} > 900
        labels: { severity: warning }
        annotations:
          summary: "The uploads of {{ $labels.topic }} on {{ $labels.instance }} make no progress, so its segments stay on the local disks"
          description: "Run barnabas cluster health, and read the leader's log. The local disks fill up meanwhile."
      - alert: KafkaRemoteReadsFailing
        expr: increase(kafka_server_brokertopicmetrics_remotefetcherrors_total{topic!=""}[5m]) > 0 or increase(kafka_server_brokertopicmetrics_buildremotelogauxstateerrors_total{topic!=""}[5m]) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} fails to read {{ $labels.topic }} from remote storage; its log names the objects"
          description: "Check the store and its credentials. The broker's log names a missing or corrupt object."
      - alert: KafkaRemoteRecordsLost
        expr: barnabas_tiered_storage_last_lost_offset >= 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.topic }}-{{ $labels.partition }} has lost remote records up to offset {{ $value | printf \"%.0f\" }}; barnabas cluster health lists the ranges and the remedy"
          description: "Run barnabas cluster health, and see Lost objects (docs/tiered-storage.md#lost-objects)."
      # The broker's total includes the segments of deleted topics. A deletion that hangs causes no error.
      - alert: KafkaRemoteDeletesFailing
        expr: increase(kafka_server_brokertopicmetrics_remotedeleteerrors_total{topic=""}[5m]) > 0 or (kafka_server_brokertopicmetrics_remotedeletelagsegments{topic=""} > 0 and increase(kafka_server_brokertopicmetrics_remotedeleterequests_total{topic=""}[5m]) == 0)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} fails to delete expired segments from remote storage"
          description: "Check the store, and the broker's permission to delete objects."
      - alert: KafkaRemoteStorageConflict
        expr: barnabas_tiered_storage_ownership_conflict > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} shares its tiered storage location with a copy of itself; barnabas cluster health has the remedy"
          description: "Stop the copy, or give it its own location (docs/reference/tiered-storage.md#a-copy-of-a-node). Until then, neither deletes remote segments."
      - alert: KafkaRemoteMetadataNotLoaded
        expr: barnabas_tiered_storage_unloaded_metadata_partitions > 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has not loaded {{ $value }} partitions of __remote_log_metadata, which blocks remote reads and uploads"
          description: "Restore that partition's leader. Until then, the affected partitions serve only local records."
  - name: barnabas-consumers
    rules:
      # These omit the instance, which changes when a group's coordinator moves.
      - record: partition:kafka_consumergroup_current_offset:max
        expr: max by (job, consumergroup, topic, partition) (kafka_consumergroup_current_offset)
      - record: partition:kafka_consumergroup_lag:max
        expr: max by (job, consumergroup, topic, partition) (kafka_consumergroup_lag{consumergroup!~"(console|perf)-consumer-[0-9]+"})
      # A group counts as abandoned after a day without members and commits.
      - record: partition:kafka_consumergroup_current_offset:abandoned
        expr: partition:kafka_consumergroup_current_offset:max == partition:kafka_consumergroup_current_offset:max offset 1d unless on (job, consumergroup) max_over_time(kafka_consumergroup_members[1d]) > 0
      # A lag of 1 can be a transaction marker, which some clients never commit.
      - record: partition:kafka_consumergroup_lag:stalled
        expr: partition:kafka_consumergroup_lag:max and partition:kafka_consumergroup_lag:max offset 10m > 1 and partition:kafka_consumergroup_current_offset:max == partition:kafka_consumergroup_current_offset:max offset 10m
      # A sink that buffers records commits them when it closes a file.
      - alert: KafkaConsumerStalled
        expr: sum by (job, consumergroup, topic) (partition:kafka_consumergroup_lag:stalled unless partition:kafka_consumergroup_current_offset:abandoned) unless on (consumergroup) label_replace(kafka_connect_plugins_task_records_buffered > 0, "consumergroup", "connect-$1", "connector", "(.+)")
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Group {{ $labels.consumergroup }} has stopped reading {{ $labels.topic }}, and is {{ $value | printf \"%.0f\" }} records behind"
          description: "Run barnabas explain group {{ $labels.consumergroup }}. Restart the consumer, or delete the offsets if it no longer needs the topic."
      # The group advances, but has not reached the end offset of 15 minutes ago, and its lag has grown since.
      - alert: KafkaConsumerFallingBehind
        expr: sum by (job, consumergroup, topic) (partition:kafka_consumergroup_lag:max > partition:kafka_consumergroup_lag:max offset 15m and (partition:kafka_consumergroup_current_offset:max - partition:kafka_consumergroup_current_offset:max offset 15m > 0) < partition:kafka_consumergroup_lag:max offset 15m)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Group {{ $labels.consumergroup }} is more than 15 minutes behind on {{ $labels.topic }}, and its lag is growing"
          description: "Add consumers or speed up their processing, before retention deletes unread records."
      - alert: KafkaConsumerLagUnknown
        expr: barnabas_consumergroup_lag_unknown > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot measure the lag of {{ $value }} committed offsets, so no lag alert can fire for them"
          description: "Restore the partitions' leaders, or give the brokers' principal Describe on the topics."
  - name: barnabas-connect
    rules:
      # The second condition detects a wait that retries or restarts interrupt. It excludes a slow task, which has short waits but delivers records.
      - alert: KafkaConnectorWaiting
        expr: group by (job, connector) (kafka_connect_worker_connector_waiting_seconds > 60) or (group by (job, connector) (avg_over_time(kafka_connect_worker_connector_waiting_task_count[5m]) > 0.5) unless on (job, connector) increase(kafka_connect_plugins_task_records_total{outcome="delivered"}[5m]) > 0)
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Connector {{ $labels.connector }} is blocked"
          description: "Run barnabas explain connector {{ $labels.connector }}, and restore what it waits for. It then resumes automatically."
      # An automatic restart clears the failed state briefly.
      - alert: KafkaConnectorFailed
        expr: group by (job, connector) (max_over_time(kafka_connect_worker_connector_failed_task_count[3m]) > 0 or max_over_time(kafka_connect_worker_connector_failed[3m]) > 0)
        for: 4m
        labels: { severity: critical }
        annotations:
          summary: "Connector {{ $labels.connector }} or one of its tasks has failed, and no restart has repaired it"
          description: "Run barnabas explain connector {{ $labels.connector }}, and correct the error that it shows."
      - alert: KafkaConnectorUnassigned
        expr: max by (job, connector) (kafka_connect_worker_connector_unassigned) > 0
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: "No worker runs connector {{ $labels.connector }} or one of its tasks"
          description: "Start the missing worker. Otherwise, the other workers take over after scheduled.rebalance.max.delay.ms."
      # Unlike a counter, the age cannot hide a dead letter that precedes the first scrape or follows a restart.
      - alert: KafkaConnectorDeadLetters
        expr: min by (job, connector) (min_over_time(kafka_connect_worker_connector_dead_letter_age_seconds[5m])) < 900
        labels: { severity: warning }
        annotations:
          summary: "Connector {{ $labels.connector }} has written records to its dead letter topic"
          description: "Find the reasons with barnabas explain connector or barnabas dead-letters list. Correct the records, and send them again."
      - alert: KafkaConnectorLostRecords
        expr: max by (job, connector) (kafka_connect_worker_connector_lost_records and kafka_connect_worker_connector_has_lost_records > 0)
        labels: { severity: critical }
        annotations:
          summary: "Connector {{ $labels.connector }} has lost {{ if $value }}{{ $value | printf \"%.0f\" }}{{ else }}an unknown number of{{ end }} records"
          description: "Run barnabas explain connector {{ $labels.connector }}. Repair the destination, then send DELETE /connectors/{{ $labels.connector }}/lost."
      - alert: KafkaConnectorReplicaDiffers
        expr: max by (job, connector) (kafka_connect_worker_connector_replica_differs_task_count) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "A replica of connector {{ $labels.connector }} differs from its source"
          description: "Run barnabas explain connector {{ $labels.connector }}, and apply the remedy that it shows."
      - alert: KafkaConnectWorkerUnhealthy
        expr: barnabas_connect_worker_healthy == 0
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: "The worker on {{ $labels.instance }} has not started, or cannot use its group or its internal topics"
          description: "Read the worker's log or its GET /health, and check its connection to Kafka and its ACLs."
      # Independent of the job's name, and of whether service discovery still lists the workers.
      - alert: KafkaConnectWorkersGone
        expr: group by (job) (max_over_time(barnabas_connect_worker_healthy[1d])) unless group by (job) (barnabas_connect_worker_healthy)
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: "The job {{ $labels.job }} has no worker left, so its connectors are stopped or unmonitored"
          description: "Start a worker, and check that Prometheus scrapes its barnabas.metrics.listener."
      - alert: KafkaMirrorFlowStopped
        expr: group by (job, flow) (max_over_time(barnabas_mirror_flow_failed[3m]) > 0 or barnabas_mirror_flow_blocked > 0 or barnabas_mirror_flow_unassigned > 0 or (barnabas_mirror_flow_started == 0 and barnabas_mirror_flow_enabled == 1))
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The mirror flow {{ $labels.flow }} has not started, or has a failed, blocked or unassigned task"
          description: "Correct the cause, which MirrorMaker logs every minute."
  - name: barnabas-services
    rules:
      - alert: KafkaServiceDown
        expr: up{job=~"kafka-connect|kafka-services"} == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} of the job {{ $labels.job }} is unreachable"
          description: "Start the service. If it runs, check the address of its metrics listener."
      - alert: KafkaCertificateExpiring
        expr: barnabas_tls_certificate_expiry_timestamp_seconds - time() < 14 * 86400 >= 86400
        labels: { severity: warning }
        annotations:
          summary: "The certificate of {{ $labels.listener }} on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: "Replace the key store file; no restart is needed. If you already have, the log says why the server rejected it."
      - alert: KafkaCertificateExpired
        expr: barnabas_tls_certificate_expiry_timestamp_seconds - time() < 86400
        labels: { severity: critical }
        annotations:
          summary: "The certificate of {{ $labels.listener }} on {{ $labels.instance }} has expired, or expires within a day"
          description: "Replace the key store file now, because clients reject an expired certificate. The log says why the server rejected a replacement."
