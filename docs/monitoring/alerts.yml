# Alert rules for Prometheus. Each description says what to do first.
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
          description: Look whether the process runs and what its log says last, and start it again. A start repairs what a crash has left.

      - alert: OttlaGroupWithoutLeader
        expr: ottla_raft_group_has_leader == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Group {{ $labels.raft_group }} of cluster {{ $labels.cluster }} has no leader, so nothing can be published to its partitions.
          description: Ask GET /health/ready for the reason. Start the brokers that it names, or give them their disks back.

      - alert: OttlaNotReady
        expr: ottla_ready == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: The server {{ $labels.instance }} does not serve everything.
          description: Ask GET /health/ready, which names each damaged cluster and each group that cannot append, with the reason.

      - alert: OttlaDiskFull
        expr: ottla_disk_free_bytes < ottla_disk_reserve_bytes
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The disk of {{ $labels.data_directory }} is below its reserve, so publishing may be refused with 507.
          description: Free space on this disk, for example by deleting events or topics. Publishing resumes by itself.

      - alert: OttlaDiskFillsUp
        expr: predict_linear(ottla_disk_free_bytes[6h], 24 * 3600) < ottla_disk_reserve_bytes
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: The disk of {{ $labels.data_directory }} will be below its reserve within a day.
          description: Give the disk more space, or let the largest topics keep less (PATCH /topic/{name}). ottla_topic_disk_bytes shows their sizes.

      - alert: OttlaBrokerDown
        expr: ottla_broker_up == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Broker {{ $labels.broker }} of cluster {{ $labels.cluster }} does not run, so one more failure may stop its groups.
          description: GET /cluster/{{ $labels.cluster }} shows the reason. Remove the cause, and start the broker by POST /cluster/{{ $labels.cluster }}/brokers/{{ $labels.broker }}/start.

      - alert: OttlaNodeDown
        expr: max by (job, node) (ottla_node_up) == 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: Node {{ $labels.node }} answers none of the others.
          description: Look whether its machine, its process and the network between the nodes work, and start it again. It catches up by itself.

      - alert: OttlaNoNodeToSpare
        expr: max by (job, node) (ottla_node_up) == 0
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: Node {{ $labels.node }} is still away. If another one of three is lost, nothing can be published or read.
          description: Bring the node back. If its machine or disk is gone for good, start a new node and give it the place, by ./ottla node replace {{ $labels.node }}.

      - alert: OttlaNodesCannotReachEachOther
        expr: ottla_node_up == 0 and on (job, node) max by (job, node) (ottla_node_up) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} does not reach node {{ $labels.node }}, which answers others."
          description: Look at firewalls, routes and names between these two machines, on the port of the setting peer.

      - alert: OttlaClockWrong
        expr: min by (job, node) (abs(ottla_node_clock_ahead_seconds)) > 10
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The clock of node {{ $labels.node }} differs from those of the others by {{ $value | humanizeDuration }}.
          description: Look whether the machine sets its clock by NTP. Until a second clock is wrong, nothing is deleted too early.

      - alert: OttlaReplicaStalled
        expr: ottla_replica_stalled == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: Broker {{ $labels.broker }} of cluster {{ $labels.cluster }} makes no progress in group {{ $labels.raft_group }}.
          description: The server's log says whether its disk hangs, or whether it does not follow its leader. If a disk goes on hanging, stop the broker and replace the disk.

      - alert: OttlaReplicaLags
        expr: ottla_replica_lag_entries > 10000
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Broker {{ $labels.broker }} of cluster {{ $labels.cluster }} is {{ $value }} entries behind in group {{ $labels.raft_group }}.
          description: Compare its disk's fsync times with those of the other brokers. A replica that stays behind is rebuilt by itself.

      - alert: OttlaCheckpointOld
        expr: ottla_replica_checkpoint_age_seconds > 600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Broker {{ $labels.broker }} of cluster {{ $labels.cluster }} has written no checkpoint of group {{ $labels.raft_group }} for {{ $value | humanizeDuration }}.
          description: Search the server's log for "checkpoint", and check the disk. Until a checkpoint is written, the journal grows and a restart takes longer.

      - alert: OttlaDamageOnDisk
        expr: increase(ottla_scrub_damaged_ranges_total[1h]) > 0
        labels:
          severity: warning
        annotations:
          summary: Bytes of cluster {{ $labels.cluster }} were damaged on a disk.
          description: Search the server's log for "damaged", which names the file, and replace the disk if it happens again. GET /cluster/{{ $labels.cluster }}/check shows what is not repaired.

      - alert: OttlaSlowFsync
        expr: histogram_quantile(0.99, sum by (le, instance) (rate(ottla_fsync_duration_seconds_bucket{files="journal"}[5m]))) > 0.25
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Forcing the journals of {{ $labels.instance }} takes up to {{ $value | humanizeDuration }}, and each publish waits for it.
          description: Look for other programs that write to the same disk, and move the data directory to a faster disk if there are none.

      - alert: OttlaSlowPublish
        expr: histogram_quantile(0.99, sum by (le, instance) (rate(ottla_produce_duration_seconds_bucket[5m]))) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: One of a hundred publishes to {{ $labels.instance }} takes more than a second.
          description: Look at the dashboard's fsync times first, then at the processor. If both are fine, ottla_http_problems_total shows whether leaders change.

      - alert: OttlaInternalErrors
        expr: increase(ottla_http_problems_total{code="internal_error"}[5m]) > 0
        labels:
          severity: warning
        annotations:
          summary: The server {{ $labels.instance }} has failed to answer requests.
          description: The server's log has the error. Please report it as a bug, with this part of the log.

      - alert: OttlaOverloaded
        expr: sum by (instance) (rate(ottla_http_problems_total{code="overloaded"}[5m])) > 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The server {{ $labels.instance }} refuses requests because it holds too much for its clients.
          description: Give the server more heap, or have clients send fewer requests at once and take their answers faster. docs/limits.md lists what is bounded.

      - alert: OttlaConsumerGroupFallsBehind
        expr: ottla_consumer_group_lag_events > 10000 and deriv(ottla_consumer_group_lag_events[30m]) > 0 and ottla_consumer_group_idle_seconds < 600
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: Group {{ $labels.group }} is {{ $value }} events behind in topic {{ $labels.topic }}, and falls further behind.
          description: Look whether its consumers run and commit (GET /group/{{ $labels.group }}). Add members, up to the number of partitions.

      # This also reports consumers that have stopped. After a day, their group counts as abandoned.
      - alert: OttlaConsumerGroupIsLate
        expr: ottla_consumer_group_lag_seconds > 900 and ottla_consumer_group_idle_seconds < 86400
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Group {{ $labels.group }} has not committed events of topic {{ $labels.topic }} that are {{ $value | humanizeDuration }} old.
          description: Look whether its consumers run and commit (GET /group/{{ $labels.group }}). Delete the group if nobody uses it any more.

      - alert: OttlaQueueIsLate
        expr: ottla_queue_oldest_seconds > 900
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Queue {{ $labels.queue }} has an unfinished event that is {{ $value | humanizeDuration }} old.
          description: GET /queue/{{ $labels.queue }} says whether it is paused or failing. Look whether its workers run, and add more if they are busy.

      - alert: OttlaTransactionIsOpenForLong
        expr: ottla_transaction_oldest_seconds > 300
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: Readers in cluster {{ $labels.cluster }} wait for a transaction that is {{ $value | humanizeDuration }} old.
          description: GET /transaction names it. If its producer is gone, abort it with DELETE /transaction/ID.

      - alert: OttlaTransactionOutboxIsLate
        expr: ottla_transaction_outbox_oldest_seconds > 10
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: Committed transactions of cluster {{ $labels.cluster }} do not reach all their partitions.
          description: A data group has no leader, or its disk hangs. GET /health/ready says which.

      - alert: OttlaDeadLetters
        expr: ottla_queue_events{state="dead"} > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Queue {{ $labels.queue }} has {{ $value }} dead letters.
          description: Read their reasons (GET /queue/{{ $labels.queue }}/dead). Redrive or discard them before retention removes them.

      - alert: OttlaCertificateEndsSoon
        expr: ottla_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The certificate that {{ $labels.instance }} shows to {{ $labels.shown_to }} ends in {{ $value | humanizeDuration }}.
          description: Replace its files, which the server reads again by itself. If they are new already, search the server's log for "not used", which says why.

      - alert: OttlaFewFileDescriptors
        expr: process_open_fds{job="ottla"} / process_max_fds{job="ottla"} > 0.9
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The server {{ $labels.instance }} has nearly all files and connections open that it may have.
          description: Raise the limit of open files for the process (ulimit -n), and start it again.
