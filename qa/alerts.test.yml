# Tests of the alert rules, which qa/checks/alerts runs. Each rule needs a test in which it fires, and its metrics in the first test.
# ProblemCoverageTest checks that.
rule_files: [../docs/monitoring/alerts.yml]
evaluation_interval: 1m
tests:
  - name: a healthy server under ordinary use never raises an alert
    interval: 1m
    input_series:
      - {series: 'up{job="ottla"}', values: 1x120}
      # A retry, a pause, and an error and a warning that pass, as in a restart.
      - {series: 'ottla_problems{code="retrying",severity="info"}', values: 1x120}
      - {series: 'ottla_problems{code="paused",severity="info"}', values: 1x120}
      - {series: 'ottla_problems{code="cluster_unavailable",severity="error"}', values: _x10 1 1 stale}
      - {series: 'ottla_problems{code="node_unreachable",severity="warning"}', values: _x10 1 1 1 1 stale}
      - {series: 'ottla_node_up{node="2"}', values: 1x10 0x3 1x105}
      - {series: 'ottla_node_voter_in_sync{node="2"}', values: 1x10 0 0 1x107}
      - {series: 'ottla_node_moves_waiting{reason="queued"}', values: 2x120}
      - {series: 'ottla_node_unused{node="2"}', values: 0x120}
      - {series: 'ottla_disk_free_bytes', values: 100000000000-1000000x120}
      - {series: 'ottla_disk_reserve_bytes', values: 1000000000x120}
      - {series: 'ottla_broker_rebuilds_waiting_for_space', values: 0x120}
      - {series: 'ottla_replica_checkpoint_overdue_seconds', values: 30x120}
      - {series: 'ottla_backup_scrub_age_seconds', values: 600000+60x120}
      - {series: 'ottla_scrub_age_seconds', values: 600000+60x120}
      - {series: 'ottla_scrub_damaged_ranges_total', values: 0x120}
      - {series: 'ottla_fsync_duration_seconds_bucket{files="journal",le="0.01"}', values: 0+100x120}
      - {series: 'ottla_fsync_duration_seconds_bucket{files="journal",le="10"}', values: 0+100x120}
      - {series: 'ottla_fsync_duration_seconds_bucket{files="journal",le="+Inf"}', values: 0+100x120}
      - {series: 'ottla_publish_duration_seconds_bucket{le="0.05"}', values: 0+100x120}
      - {series: 'ottla_publish_duration_seconds_bucket{le="10"}', values: 0+100x120}
      - {series: 'ottla_publish_duration_seconds_bucket{le="+Inf"}', values: 0+100x120}
      - {series: 'ottla_http_problems_total{code="invalid_request"}', values: 0+100x120}
      - {series: 'ottla_http_problems_total{code="overloaded"}', values: 0x10 20x109}
      # An import that is worked off, a quiet group, and an abandoned one.
      - {series: 'ottla_consumer_group_lag_events{group="import"}', values: 0x9 600000-10000x60 0x49}
      - {series: 'ottla_consumer_group_lag_seconds{group="import"}', values: 0x9 0+60x60 0x49}
      - {series: 'ottla_consumer_group_idle_seconds{group="import"}', values: 0x120}
      - {series: 'ottla_consumer_group_lag_seconds{group="quiet"}', values: 0x120}
      - {series: 'ottla_consumer_group_idle_seconds{group="quiet"}', values: 0+60x120}
      - {series: 'ottla_consumer_group_lag_events{group="abandoned"}', values: 20000+100x120}
      - {series: 'ottla_consumer_group_lag_seconds{group="abandoned"}', values: 90000+60x120}
      - {series: 'ottla_consumer_group_idle_seconds{group="abandoned"}', values: 90000+60x120}
      - {series: 'ottla_queue_oldest_seconds', values: 0+60x20 0x99}
      # One invalid value.
      - {series: 'ottla_schema_violations_total', values: 0x10 1x109}
      - {series: 'ottla_webhooks_waiting', values: 0x10 3x5 0x103}
      - {series: 'ottla_state_rejections_total', values: 0x120}
      - {series: 'ottla_kafka_errors_total{error="NOT_LEADER_OR_FOLLOWER"}', values: 0+1x120}
      - {series: 'ottla_transaction_outbox_oldest_seconds', values: 1x120}
      - {series: 'ottla_certificate_expiry_timestamp_seconds', values: 2600000x120}
      - {series: 'process_open_fds{job="ottla"}', values: 300x120}
      - {series: 'process_max_fds{job="ottla"}', values: 1024x120}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[3h])', eval_time: 2h, exp_samples: []}

  - name: an unreachable server
    interval: 1m
    input_series:
      - {series: 'up{job="ottla"}', values: 0x5}
    promql_expr_test:
      - expr: &firing count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: [{labels: '{alertname="OttlaUnreachable"}', value: 1}]

  - name: an error, also if the controller changes
    interval: 1m
    input_series:
      - {series: 'ottla_problems{code="failing",severity="error",instance="a"}', values: 1 1 stale}
      - {series: 'ottla_problems{code="failing",severity="error",instance="b"}', values: _ _ 1 1}
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
        exp_samples: [{labels: '{alertname="OttlaError"}', value: 1}]

  - name: a warning
    interval: 1m
    input_series:
      - {series: 'ottla_problems{code="no_workers",severity="warning"}', values: 1x5}
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
        exp_samples: [{labels: '{alertname="OttlaWarning"}', value: 1}]

  - name: a disk that fills up
    interval: 1m
    input_series:
      - {series: 'ottla_disk_free_bytes', values: 100000000000-100000000x70}
      - {series: 'ottla_disk_reserve_bytes', values: 1000000000x70}
    promql_expr_test:
      - expr: *firing
        eval_time: 70m
        exp_samples: [{labels: '{alertname="OttlaDiskFillingUp"}', value: 1}]

  - name: a rebuild without space
    interval: 1m
    input_series:
      - {series: 'ottla_broker_rebuilds_waiting_for_space', values: 1x5}
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
        exp_samples: [{labels: '{alertname="OttlaRebuildWaitingForSpace"}', value: 1}]

  - name: a node that stays down
    interval: 1m
    input_series:
      - {series: 'ottla_node_up{node="2"}', values: 0x15}
    promql_expr_test:
      - expr: *firing
        eval_time: 15m
        exp_samples: [{labels: '{alertname="OttlaQuorumAtRisk"}', value: 1}]

  - name: a voter that is behind
    interval: 1m
    input_series:
      - {series: 'ottla_node_voter_in_sync{node="2"}', values: 0x2}
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples: [{labels: '{alertname="OttlaVoterNotInSync"}', value: 1}]

  - name: a move that cannot start
    interval: 1m
    input_series:
      - {series: 'ottla_node_moves_waiting{reason="no_memory"}', values: 1x15}
    promql_expr_test:
      - expr: *firing
        eval_time: 15m
        exp_samples: [{labels: '{alertname="OttlaMoveWaiting"}', value: 1}]

  - name: a node without brokers
    interval: 1m
    input_series:
      - {series: 'ottla_node_unused{node="4"}', values: 1x60}
    promql_expr_test:
      - expr: *firing
        eval_time: 1h
        exp_samples: [{labels: '{alertname="OttlaNodeUnused"}', value: 1}]

  - name: an overdue checkpoint
    interval: 1m
    input_series:
      - {series: 'ottla_replica_checkpoint_overdue_seconds', values: 700+60x5}
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
        exp_samples: [{labels: '{alertname="OttlaCheckpointOld"}', value: 1}]

  - name: a bucket that is not scrubbed
    interval: 1m
    input_series:
      - {series: 'ottla_backup_scrub_age_seconds', values: 1300000+60x60}
    promql_expr_test:
      - expr: *firing
        eval_time: 1h
        exp_samples: [{labels: '{alertname="OttlaBackupUnverified"}', value: 1}]

  - name: a disk that is not scrubbed
    interval: 1m
    input_series:
      - {series: 'ottla_scrub_age_seconds', values: 900000+60x60}
    promql_expr_test:
      - expr: *firing
        eval_time: 1h
        exp_samples: [{labels: '{alertname="OttlaDisksUnverified"}', value: 1}]

  - name: a corrupt batch
    interval: 1m
    input_series:
      - {series: 'ottla_scrub_damaged_ranges_total', values: 0 0 1}
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples: [{labels: '{alertname="OttlaDataCorruption"}', value: 1}]

  - name: a slow disk
    interval: 1m
    input_series:
      - {series: 'ottla_fsync_duration_seconds_bucket{files="journal",le="0.01"}', values: 0+0x120}
      - {series: 'ottla_fsync_duration_seconds_bucket{files="journal",le="10"}', values: 0+100x120}
      - {series: 'ottla_fsync_duration_seconds_bucket{files="journal",le="+Inf"}', values: 0+100x120}
    promql_expr_test:
      - expr: *firing
        eval_time: 12m
        exp_samples: [{labels: '{alertname="OttlaSlowFsync"}', value: 1}]

  - name: slow publishes
    interval: 1m
    input_series:
      - {series: 'ottla_publish_duration_seconds_bucket{le="0.05"}', values: 0+0x120}
      - {series: 'ottla_publish_duration_seconds_bucket{le="10"}', values: 0+100x120}
      - {series: 'ottla_publish_duration_seconds_bucket{le="+Inf"}', values: 0+100x120}
    promql_expr_test:
      - expr: *firing
        eval_time: 12m
        exp_samples: [{labels: '{alertname="OttlaSlowPublish"}', value: 1}]

  - name: an internal error
    interval: 1m
    input_series:
      - {series: 'ottla_http_problems_total{code="internal_error"}', values: 0 0 1}
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples: [{labels: '{alertname="OttlaInternalErrors"}', value: 1}]

  - name: rejections under load
    interval: 1m
    input_series:
      - {series: 'ottla_http_problems_total{code="overloaded"}', values: 0+600x10}
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples: [{labels: '{alertname="OttlaOverloaded"}', value: 1}]

  - name: a growing lag
    interval: 1m
    input_series:
      - {series: 'ottla_consumer_group_lag_events', values: 20000+1000x32}
      - {series: 'ottla_consumer_group_idle_seconds', values: 0x32}
    promql_expr_test:
      - expr: *firing
        eval_time: 32m
        exp_samples: [{labels: '{alertname="OttlaConsumerGroupFallsBehind"}', value: 1}]

  - name: consumers that have stopped
    interval: 1m
    input_series:
      - {series: 'ottla_consumer_group_lag_seconds', values: 0+60x31}
      - {series: 'ottla_consumer_group_idle_seconds', values: 0+60x31}
    promql_expr_test:
      - expr: *firing
        eval_time: 31m
        exp_samples: [{labels: '{alertname="OttlaConsumerGroupStopped"}', value: 1}]

  - name: a job that waits
    interval: 1m
    input_series:
      - {series: 'ottla_queue_oldest_seconds', values: 0+60x31}
    promql_expr_test:
      - expr: *firing
        eval_time: 31m
        exp_samples: [{labels: '{alertname="OttlaQueueLagHigh"}', value: 1}]

  - name: continual invalid values
    interval: 1m
    input_series:
      - {series: 'ottla_schema_violations_total', values: 0+1x17}
    promql_expr_test:
      - expr: *firing
        eval_time: 17m
        exp_samples: [{labels: '{alertname="OttlaSchemaViolations"}', value: 1}]

  - name: a full pool
    interval: 1m
    input_series:
      - {series: 'ottla_webhooks_waiting', values: 3x15}
    promql_expr_test:
      - expr: *firing
        eval_time: 15m
        exp_samples: [{labels: '{alertname="OttlaWebhookPoolFull"}', value: 1}]

  - name: a rejection at a limit
    interval: 1m
    input_series:
      - {series: 'ottla_state_rejections_total', values: 0 0 1}
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples: [{labels: '{alertname="OttlaStateLimitReached"}', value: 1}]

  - name: the first lost transactional id
    interval: 1m
    input_series:
      - {series: 'ottla_kafka_errors_total{error="INVALID_PRODUCER_ID_MAPPING"}', values: _ _ 1}
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples: [{labels: '{alertname="OttlaTransactionalIdLost"}', value: 1}]

  - name: a transaction that is not applied
    interval: 1m
    input_series:
      - {series: 'ottla_transaction_outbox_oldest_seconds', values: 0+60x2}
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples: [{labels: '{alertname="OttlaTransactionOutboxLagHigh"}', value: 1}]

  - name: a certificate with a week left
    interval: 1m
    input_series:
      - {series: 'ottla_certificate_expiry_timestamp_seconds', values: 604800x10}
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples: [{labels: '{alertname="OttlaCertificateExpiringSoon"}', value: 1}]

  - name: few file descriptors
    interval: 1m
    input_series:
      - {series: 'process_open_fds{job="ottla"}', values: 1000x5}
      - {series: 'process_max_fds{job="ottla"}', values: 1024x5}
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
        exp_samples: [{labels: '{alertname="OttlaFewFileDescriptors"}', value: 1}]
