# Alert rules for Prometheus. Each description gives the first troubleshooting step, and docs/operations.md has a runbook.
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
          description: Check whether the process is running, read the end of its log, and restart it. Crash recovery runs automatically at startup.

      - alert: OttlaRaftGroupWithoutLeader
        expr: ottla_raft_group_has_leader == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Raft group {{ $labels.raft_group }} of cluster {{ $labels.cluster }} has no leader, so its partitions are not writable.
          description: GET /health/ready reports the cause. Start the brokers that it lists, or restore access to their disks.

      - alert: OttlaNotReady
        expr: ottla_ready == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: The server {{ $labels.instance }} is not ready.
          description: GET /health/ready lists each damaged cluster and each Raft group that cannot accept writes, with the cause.

      - alert: OttlaNoController
        expr: max by (job) (ottla_controller_reachable) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The deployment has no controller, so topics, tokens and nodes cannot be changed.
          description: Start the voters that ./ottla node list shows as down. If two are permanently lost, run ./ottla node recover-quorum.

      - alert: OttlaViewStale
        expr: ottla_node_view_age_seconds > 30
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: The node {{ $labels.instance }} is isolated, or cannot write its view of the deployment.
          description: GET /health/ready on that node reports which. Check its network connection to the other nodes, or its disk.

      - alert: OttlaDiskFull
        expr: ottla_disk_free_bytes < ottla_disk_reserve_bytes
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Free space in {{ $labels.data_directory }} is below the reserve, so publish requests may be rejected with 507.
          description: Free up space on this disk, for example by deleting events or topics. Publishing resumes automatically.

      - alert: OttlaDiskFillingUp
        expr: predict_linear(ottla_disk_free_bytes[6h], 24 * 3600) < ottla_disk_reserve_bytes
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: Free space in {{ $labels.data_directory }} is predicted to fall below the reserve within a day.
          description: Add disk space, or reduce the retention of the largest topics (PATCH /topic/{name}). ottla_topic_disk_bytes shows their sizes.

      - alert: OttlaRebuildWaitingForSpace
        expr: ottla_broker_rebuilds_waiting_for_space > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Broker {{ $labels.broker }} of cluster {{ $labels.cluster }} cannot catch up, because its copy has reached the disk reserve.
          description: Enlarge its disk, or delete events or topics. The copy resumes automatically.

      - alert: OttlaBrokerDown
        expr: ottla_broker_up == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Broker {{ $labels.broker }} of cluster {{ $labels.cluster }} is down. One more failure may leave its Raft groups without a quorum.
          description: GET /cluster/{{ $labels.cluster }} shows the cause. Fix it, then start the broker with POST /cluster/{{ $labels.cluster }}/brokers/{{ $labels.broker }}/start.

      - alert: OttlaNodeDown
        expr: max by (job, node) (ottla_node_up) == 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: Node {{ $labels.node }} is unreachable from all other nodes.
          description: Check its machine, its process and the network between the nodes, and restart it. It catches up automatically.

      - alert: OttlaQuorumAtRisk
        expr: max by (job, node) (ottla_node_up) == 0
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: Node {{ $labels.node }} is still down. With three nodes, a second failure stops all reads and writes.
          description: Bring the node back. If its machine or disk is permanently lost, start a new node and run ./ottla node replace {{ $labels.node }}.

      - alert: OttlaVoterNotInSync
        expr: max by (job, node) (ottla_node_voter_in_sync) == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: The controller quorum voter on node {{ $labels.node }} is not in sync. The loss of another voter stops all administration.
          description: Check that the node is running and has free disk space, and read its log. Stop no other voter until it is in sync.

      - alert: OttlaNodesCannotReachEachOther
        expr: ottla_node_up == 0 and on (job, node) max by (job, node) (ottla_node_up) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot reach node {{ $labels.node }}, although other nodes can."
          description: Check firewalls, routing and DNS between the two machines, for the port in the peer setting.

      - alert: OttlaMoveWaiting
        expr: sum by (job) (ottla_node_moves_waiting{reason!="queued"}) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} brokers or voters should be moved to another node, but cannot be."
          description: Run ./ottla node list, which shows the reason and the remedy for each.

      - alert: OttlaNodeUnused
        expr: max by (job, node) (ottla_node_unused) == 1
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: Node {{ $labels.node }} has no brokers, and will not receive any.
          description: Run ./ottla node list, which shows how to put the node to work. Silence this alert if the node is a spare.

      - alert: OttlaClockWrong
        expr: min by (job, node) (abs(ottla_node_clock_ahead_seconds)) > 10
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The clock of node {{ $labels.node }} differs from the other nodes by {{ $value | humanizeDuration }}.
          description: Check NTP synchronization on the machine. A single wrong clock moves no job and deletes nothing early, but a second one can.

      - alert: OttlaReplicaStalled
        expr: ottla_replica_stalled == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: The replica of Raft group {{ $labels.raft_group }} on broker {{ $labels.broker }} of cluster {{ $labels.cluster }} is stalled.
          description: The server log shows whether its disk is unresponsive or it is not replicating from its leader. If the disk stays unresponsive, stop the broker and replace the disk.

      - alert: OttlaReplicaLags
        expr: ottla_replica_lag_entries > 10000
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Broker {{ $labels.broker }} of cluster {{ $labels.cluster }} is {{ $value }} entries behind in Raft group {{ $labels.raft_group }}.
          description: Compare its fsync latency with that of the other brokers. A replica that cannot catch up is rebuilt automatically.

      - alert: OttlaCheckpointOld
        expr: ottla_replica_checkpoint_overdue_seconds > 600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Broker {{ $labels.broker }} of cluster {{ $labels.cluster }} is {{ $value | humanizeDuration }} late with a checkpoint of Raft group {{ $labels.raft_group }}.
          description: Search the server log for "checkpoint", and check the disk. Until a checkpoint is written, the journal grows and a restart takes longer.

      - alert: OttlaBackupLagHigh
        expr: max by (job, cluster) (ottla_backup_lag_seconds) > 300
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The backup of cluster {{ $labels.cluster }} is {{ $value | humanizeDuration }} behind.
          description: Newer changes would be lost with the disks. Run "ottla backup status".

      - alert: OttlaBackupFailing
        expr: max by (job, cluster) (ottla_backup_failing) == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: The backup of cluster {{ $labels.cluster }} is failing.
          description: Run "ottla backup status" for the cause. The server keeps retrying.

      - alert: OttlaBackupFenced
        expr: max by (job, cluster) (ottla_backup_fenced) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The backup of cluster {{ $labels.cluster }} is fenced.
          description: Another server has taken over the backup, or the bucket is the wrong one. Nothing is being backed up.

      - alert: OttlaBackupDamaged
        expr: max by (job, cluster) (ottla_backup_damaged_objects) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The backup of cluster {{ $labels.cluster }} has {{ $value }} missing or corrupt objects.
          description: Run "ottla backup status" for the list. Check the lifecycle rules of the bucket, and recover the objects from their versions.

      - alert: OttlaBackupUnverified
        expr: max by (job, cluster) (ottla_backup_scrub_age_seconds) > 1209600
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: The backup of cluster {{ $labels.cluster }} has not been scrubbed for {{ $value | humanizeDuration }}.
          description: Damage in the bucket may go unnoticed. Search the server log for "cannot check the backup".

      - alert: OttlaBackupErasureOverdue
        expr: max by (job, cluster) (ottla_backup_erasure_overdue) == 1
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: A backup of cluster {{ $labels.cluster }} keeps deleted events beyond their deadline.
          description: Run "ottla backup status" for the cause and the remedy.

      - alert: OttlaErasureOverdue
        expr: ottla_erasure_overdue_seconds > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The {{ $labels.step }} step of erasing deleted events in cluster {{ $labels.cluster }} is {{ $value | humanizeDuration }} late.
          description: Check the free disk space, and look for a long backup, rebuild or transaction.

      - alert: OttlaDisksUnverified
        expr: ottla_scrub_age_seconds > 864000
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: A broker of cluster {{ $labels.cluster }} has not been scrubbed for {{ $value | humanizeDuration }}.
          description: Corruption may go unnoticed. Start any stopped broker, and search the server log for "cannot scrub".

      - alert: OttlaDataCorruption
        expr: increase(ottla_scrub_damaged_ranges_total[1h]) > 0
        labels:
          severity: warning
        annotations:
          summary: The scrubber detected corrupt data in cluster {{ $labels.cluster }}.
          description: Search the server log for "corrupt" or "damaged" to find the file, and replace the disk if this recurs. GET /cluster/{{ $labels.cluster }}/check lists unrepaired ranges.

      - alert: OttlaSlowFsync
        expr: histogram_quantile(0.99, sum by (le, instance) (rate(ottla_fsync_duration_seconds_bucket{files="journal"}[5m]))) > 0.25
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The p99 journal fsync latency on {{ $labels.instance }} is {{ $value | humanizeDuration }}, which delays every publish.
          description: Check for other processes that write to the same disk. If there are none, move the data directory to a faster disk.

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
          description: The error is in the server log. Please report it as a bug, and include that part of the log.

      - alert: OttlaOverloaded
        expr: sum by (instance) (rate(ottla_http_problems_total{code="overloaded"}[5m])) > 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The server {{ $labels.instance }} is rejecting requests because its memory for requests and responses is exhausted.
          description: Increase the heap, or have clients send fewer concurrent requests and read responses faster. docs/limits.md lists the limits.

      - alert: OttlaConsumerGroupFallsBehind
        expr: ottla_consumer_group_lag_events > 10000 and deriv(ottla_consumer_group_lag_events[30m]) > 0 and ottla_consumer_group_idle_seconds < 600
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: Group {{ $labels.group }} has a growing lag of {{ $value }} events in topic {{ $labels.topic }}.
          description: Check that its consumers are running and committing offsets (GET /group/{{ $labels.group }}). Add consumers, up to the number of partitions.

      # This also reports consumers that have stopped. After a day, their group counts as abandoned.
      - alert: OttlaConsumerGroupLagHigh
        expr: ottla_consumer_group_lag_seconds > 900 and ottla_consumer_group_idle_seconds < 86400
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The oldest uncommitted event of group {{ $labels.group }} in topic {{ $labels.topic }} is {{ $value | humanizeDuration }} old.
          description: Check that its consumers are running and committing offsets (GET /group/{{ $labels.group }}). Delete the group if it is no longer used.

      - alert: OttlaQueueLagHigh
        expr: ottla_queue_oldest_seconds > 900
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The oldest unfinished event of queue {{ $labels.queue }} has been due for {{ $value | humanizeDuration }}.
          description: GET /queue/{{ $labels.queue }} shows whether it is paused or blocked, and its recent failures. Check that its workers are running, and add more if they are saturated.

      - alert: OttlaWebhookNotSending
        expr: max by (cluster, queue, state) (ottla_webhook_state{state=~"down|throttled"}) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Webhook {{ $labels.queue }} is {{ $labels.state }}.
          description: GET /webhook/{{ $labels.queue }}/attempts shows why. Once the endpoint works, POST /webhook/{{ $labels.queue }}/test resumes delivery.

      - alert: OttlaIncomingWebhookRejecting
        expr: >-
          sum by (cluster, webhook) (rate(ottla_incoming_webhook_requests_total{outcome="rejected"}[1h]))
          / sum by (cluster, webhook) (rate(ottla_incoming_webhook_requests_total[1h])) > 0.1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Incoming webhook {{ $labels.webhook }} rejects requests.
          description: GET /incoming-webhook/{{ $labels.webhook }} shows why. After the fix, have the provider redeliver them.

      - alert: OttlaSchemaViolations
        expr: sum by (cluster, topic) (rate(ottla_schema_violations_total[10m])) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Topic {{ $labels.topic }} keeps rejecting values.
          description: GET /topic/{{ $labels.topic }}/rejections shows the producers and the reasons.

      - alert: OttlaWebhookPoolFull
        expr: ottla_webhooks_waiting > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Webhooks wait for the {{ $labels.pool }} request pool of {{ $labels.instance }}.
          description: Pause the webhooks whose endpoints hang, which GET /webhook?state=down lists, or add nodes.

      - alert: OttlaLongRunningTransaction
        expr: ottla_transaction_oldest_seconds > 300
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: Readers in cluster {{ $labels.cluster }} are blocked by a transaction that has been open for {{ $value | humanizeDuration }}.
          description: Find it with GET /transaction. If its producer has stopped, abort it with DELETE /transaction/ID.

      - alert: OttlaStateNearLimit
        # A single holder is rejected at 89%. The excluded kinds evict old state, and are often full.
        expr: >-
          ottla_state_used_bytes{kind!~"event_ids|transactional_ids|transaction_fences|idempotency_keys|webhook_attempts"} / ottla_state_limit_bytes > 0.75
          or ottla_state_used_entries / ottla_state_limit_entries > 0.75
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Cluster {{ $labels.cluster }} uses {{ $value | humanizePercentage }} of its limit on {{ $labels.kind }}.
          description: GET /limits shows the largest holders and how to free space. More memory on every node raises the limit.

      - alert: OttlaStateLimitReached
        expr: increase(ottla_state_rejections_total[5m]) > 0
        labels:
          severity: warning
        annotations:
          summary: Cluster {{ $labels.cluster }} rejects requests at its limit on {{ $labels.kind }}.
          description: GET /limits shows the largest holders and how to free space. More memory on every node raises the limit.

      - alert: OttlaIdWindowShort
        # The retries of a queue are up to an hour apart by default. Use the time after which your clients may still retry.
        expr: min by (cluster, kind) (ottla_id_window_seconds) < 3600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Cluster {{ $labels.cluster }} keeps some {{ $labels.kind }} for only {{ $value | humanizeDuration }}.
          description: A later retry is stored twice. GET /limits shows the largest holders. More memory on every node lengthens the window.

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

      - alert: OttlaDeadLetters
        expr: ottla_queue_events{state="dead"} > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Queue {{ $labels.queue }} has {{ $value }} dead letters.
          description: Check the failure reasons (GET /queue/{{ $labels.queue }}/jobs?state=dead). Redrive or discard the events before retention deletes them.

      - alert: OttlaQueueStalled
        expr: ottla_queue_stalled_partitions > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: Queue {{ $labels.queue }} cannot reach new events, because blocked, scheduled or retrying events fill its memory.
          description: GET /queue/{{ $labels.queue }} counts them. Fix or cancel failing jobs, clear a blocked key, or raise --memory.

      - alert: OttlaQueueFilterFailing
        expr: ottla_queue_condition{condition="filter_failing"} > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Queue {{ $labels.queue }} skips all recent events, because its filter fails on them.
          description: GET /queue/{{ $labels.queue }} shows the last error. Correct the filter, and run ottla queue backfill.

      - alert: OttlaQueueWithoutTopic
        expr: ottla_queue_condition{condition="no_topic"} > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: None of the topics of queue {{ $labels.queue }} exists.
          description: Restore or create its topic, give it other topics, or delete it.

      - alert: OttlaQueueEventsExpired
        expr: increase(ottla_queue_outcomes_total{outcome="expired"}[1h]) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Events were removed from their topic before queue {{ $labels.queue }} finished them.
          description: Check that its workers are running, and raise the topic's retention. The server log names the topic, and any damaged events that were given up.

      - alert: OttlaQueueEventsDropped
        expr: increase(ottla_queue_outcomes_total{outcome="dropped"}[1h]) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Queue {{ $labels.queue }} has dropped its oldest dead letters at the queue_state limit.
          description: Redrive or discard the others, or raise --memory. The events are still in their topic.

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
          description: Raise the open file limit of the process (ulimit -n), and restart it.
