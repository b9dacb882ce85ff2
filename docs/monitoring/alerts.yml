# Alert rules for Prometheus. Each description says how to respond.
# In prometheus.yml:
#   rule_files: [alerts.yml]
groups:
  - name: ottla
    rules:
      - alert: OttlaUnreachable
        expr: up{job="ottla"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Prometheus cannot reach the server {{ $labels.instance }}.
          description: >-
            If /health/live responds, check the scrape job's address, certificate and token, which needs describe:*@*. Otherwise, read the
            end of the server's log, and restart it. Crash recovery runs automatically at startup.

      # These two report the list of problems. The others cover what it lacks, such as trends and past events.
      - alert: OttlaError
        expr: max without (instance) (ottla_problems{severity="error"}) > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "Problem {{ $labels.code }}: {{ $labels.type }} {{ $labels.name }}."
          description: Run ottla status, which shows the details and the remedy.

      - alert: OttlaWarning
        expr: max without (instance) (ottla_problems{severity="warning"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Problem {{ $labels.code }}: {{ $labels.type }} {{ $labels.name }}."
          description: Run ottla status, which shows the details and the remedy.

      - alert: OttlaDiskFillingUp
        expr: predict_linear(ottla_disk_free_bytes[6h], 24 * 3600) < ottla_disk_reserve_bytes
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: Free space in {{ $labels.data_directory }} is predicted to fall below the reserve within a day.
          description: >-
            Add disk space, or reduce the retention of the largest topics, which ottla disk list shows. That frees nothing that a queue
            still holds. Also look for quarantined directories.

      - alert: OttlaRebuildWaitingForSpace
        expr: ottla_broker_rebuilds_waiting_for_space > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Broker {{ $labels.broker }} of cluster {{ $labels.cluster }} cannot catch up, because its copy has reached the disk reserve.
          description: >-
            Some partitions have one replica fewer. Enlarge its disk, or delete events or topics. The copy resumes within 30 seconds, and
            /health/ready?scope=node on its node shows how many bytes are left.

      - alert: OttlaQuorumAtRisk
        expr: max by (job, node) (ottla_node_up) == 0
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: Node {{ $labels.node }} is still down. With three nodes, a second failure stops all reads and writes.
          description: >-
            Bring the node back. If its machine or disk is permanently lost, start a new node and run ./ottla node replace {{ $labels.node
            }}. Do not restore it from a snapshot.

      - alert: OttlaVoterNotInSync
        expr: max by (job, node) (ottla_node_voter_in_sync) == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: The controller quorum voter on node {{ $labels.node }} is not in sync. The loss of another voter stops all administration.
          description: >-
            Check that the node is running and has free disk space, and read its log. Stop no other voter until it is in sync. After a
            failed fsync, check the disk and restart the node. If it cannot be repaired, drain or replace it.

      - alert: OttlaMoveWaiting
        expr: sum by (job) (ottla_node_moves_waiting{reason!="queued"}) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} brokers or voters should be moved to another node, but cannot be."
          description: >-
            Run ./ottla node list, which shows the reason and the remedy for each. Do not stop a draining node before it is shown as
            drained.

      - alert: OttlaNodeUnused
        expr: max by (job, node) (ottla_node_unused) == 1
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: Node {{ $labels.node }} has no brokers, and will not receive any.
          description: Run ./ottla node list, which shows how to put the node to work. Silence this alert if the node is a spare.

      - alert: OttlaCheckpointOld
        expr: ottla_replica_checkpoint_overdue_seconds > 600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Broker {{ $labels.broker }} of cluster {{ $labels.cluster }} is {{ $value | humanizeDuration }} late with a checkpoint of Raft group {{ $labels.raft_group }}.
          description: Search the server log for "checkpoint", and check the disk. Until a checkpoint is written, the journal grows and a restart takes longer.

      - alert: OttlaBackupUnverified
        expr: max by (job, cluster) (ottla_backup_scrub_age_seconds) > 1209600
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: The backup of cluster {{ $labels.cluster }} has not been scrubbed for {{ $value | humanizeDuration }}.
          description: >-
            Damage in the bucket may go unnoticed. Search the server log for "cannot check the backup". An object in an archive storage
            class, for example, cannot be read. Raise the threshold if backup.scrub_interval is longer than a week.

      - alert: OttlaDisksUnverified
        expr: ottla_scrub_age_seconds > 864000
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: A broker of cluster {{ $labels.cluster }} has not been scrubbed for {{ $value | humanizeDuration }}.
          description: >-
            Corruption may go unnoticed. Start any stopped broker, and search the server log for "cannot scrub". A scrub does not count if
            it had to skip a partition.

      - alert: OttlaDataCorruption
        expr: increase(ottla_scrub_damaged_ranges_total[1h]) > 0
        labels:
          severity: warning
        annotations:
          summary: The scrubber detected corrupt data in cluster {{ $labels.cluster }}.
          description: >-
            Search the server log for "corrupt" or "damaged" to find the file, and replace the disk if this recurs. GET /cluster/{{
            $labels.cluster }}/check lists unrepaired ranges. If no replica has an intact copy, restore the topic under a new name.

      - alert: OttlaSlowFsync
        expr: histogram_quantile(0.99, sum by (le, instance) (rate(ottla_fsync_duration_seconds_bucket{files="journal"}[5m]))) > 0.25
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The p99 journal fsync latency on {{ $labels.instance }} is {{ $value | humanizeDuration }}, which delays every publish.
          description: >-
            Use iostat -x 1 to see whether the disk is saturated, and look for other processes that write to it. On a cloud volume, check
            the IOPS limit and burst credits. Otherwise, move the data directory to a faster disk.

      - alert: OttlaSlowPublish
        expr: histogram_quantile(0.99, sum by (le, instance) (rate(ottla_publish_duration_seconds_bucket[5m]))) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The p99 publish latency on {{ $labels.instance }} exceeds one second.
          description: Check fsync latency on the dashboard, then CPU usage. If both are normal, check ottla_http_problems_total for errors caused by leader changes.

      - alert: OttlaInternalErrors
        expr: increase(ottla_http_problems_total{code="internal_error"}[5m]) > 0
        labels:
          severity: warning
        annotations:
          summary: The server {{ $labels.instance }} is returning internal errors.
          description: >-
            The error is in the server log. Please report it as a bug, and include that part of the log. A failed publish may have been
            stored, so retry with event ids.

      - alert: OttlaOverloaded
        expr: sum by (instance) (rate(ottla_http_problems_total{code="overloaded"}[5m])) > 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The server {{ $labels.instance }} is rejecting requests because its memory for requests and responses is exhausted.
          description: >-
            Rule out a slow disk, which keeps requests in memory for longer. Then raise --memory, or set rate limits on the tokens of the
            busiest clients. docs/reference/limits.md lists the limits.

      - alert: OttlaConsumerGroupFallsBehind
        expr: ottla_consumer_group_lag_events > 10000 and deriv(ottla_consumer_group_lag_events[30m]) > 0 and ottla_consumer_group_idle_seconds < 600
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: Group {{ $labels.group }} has a growing lag of {{ $value }} events in topic {{ $labels.topic }}.
          description: >-
            Check that its consumers are running and committing offsets (GET /group/{{ $labels.group }}). Add consumers, up to the number of
            partitions. If only one partition lags, look for a slow consumer or a very frequent key.

      # A group with consumers has the problem group_lagging instead. After a day, a group counts as abandoned.
      - alert: OttlaConsumerGroupStopped
        expr: ottla_consumer_group_lag_seconds > 900 and ottla_consumer_group_idle_seconds > 0 < 86400
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Group {{ $labels.group }} has no consumers, and an event in topic {{ $labels.topic }} has waited for {{ $value | humanizeDuration }}.
          description: >-
            Check that its consumers are running and committing offsets (GET /group/{{ $labels.group }}). Delete the group if it is no
            longer used. Raise the topic's retention if unread events are about to expire.

      - alert: OttlaQueueLagHigh
        expr: ottla_queue_oldest_seconds > 900
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The oldest unfinished event of queue {{ $labels.queue }} has been due for {{ $value | humanizeDuration }}.
          description: GET /queue/{{ $labels.queue }} shows whether it is paused or blocked, and its recent failures. Check that its workers are running, and add more if they are saturated.

      - alert: OttlaSchemaViolations
        expr: sum by (cluster, topic) (rate(ottla_schema_violations_total[10m])) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Topic {{ $labels.topic }} keeps rejecting values.
          description: >-
            GET /topic/{{ $labels.topic }}/rejections shows the producers and the reasons. Fix the producer, which may be discarding them,
            or register the version that it uses.

      - alert: OttlaWebhookPoolFull
        expr: ottla_webhooks_waiting > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Webhooks wait for the {{ $labels.pool }} request pool of {{ $labels.instance }}.
          description: Pause the webhooks whose endpoints hang, which GET /webhook?state=down lists, or add nodes.

      - alert: OttlaStateLimitReached
        expr: increase(ottla_state_rejections_total[5m]) > 0
        labels:
          severity: warning
        annotations:
          summary: Cluster {{ $labels.cluster }} rejects requests at its limit on {{ $labels.kind }}.
          description: >-
            GET /limits shows the largest holders and how to free space. More memory on every node raises the limit. If one client keeps
            creating objects, stop it first. For event_ids and idempotency_keys, run ottla feature upgrade.

      - alert: OttlaTransactionalIdLost
        # The series appears with the first such error, which increase() does not count.
        expr: >-
          increase(ottla_kafka_errors_total{error="INVALID_PRODUCER_ID_MAPPING"}[15m]) > 0
          or ottla_kafka_errors_total{error="INVALID_PRODUCER_ID_MAPPING"} unless ottla_kafka_errors_total offset 15m
        labels:
          severity: warning
        annotations:
          summary: A Kafka producer used a transactional id that has expired, or was evicted or deleted.
          description: Restart the producer. If transactional_ids is at its limit, delete unused ids or raise --memory.

      - alert: OttlaTransactionOutboxLagHigh
        expr: ottla_transaction_outbox_oldest_seconds > 10
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: Committed transaction writes in cluster {{ $labels.cluster }} have not been applied to all their partitions.
          description: A data group has no leader, or its disk is unresponsive. GET /health/ready identifies the group.

      - alert: OttlaCertificateExpiringSoon
        expr: ottla_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The certificate that {{ $labels.instance }} presents to {{ $labels.presented_to }} expires in {{ $value | humanizeDuration }}.
          description: Replace the certificate files; the server reloads them automatically. If they were already replaced, check the server log for the reason why they were not loaded.

      - alert: OttlaFewFileDescriptors
        expr: process_open_fds{job="ottla"} / process_max_fds{job="ottla"} > 0.9
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The server {{ $labels.instance }} is using more than 90% of its file descriptor limit.
          description: >-
            Check whether a client leaks connections. Otherwise, raise the open file limit of the process (LimitNOFILE or ulimit -n), and
            restart it.
