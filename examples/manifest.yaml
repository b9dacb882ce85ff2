topics:
  - name: shipments
    partitions: 6
    retention_hours: 720
  - name: addresses
    cleanup_policy: compact
    configs:
      max.compaction.lag.ms: 86400000
queues:
  - name: labels
    topics: [shipments]
    max_deliveries: 5
webhooks:
  - name: tracking
    topics: [shipments]
    url: http://127.0.0.1:9000/tracking
    restricted: false
