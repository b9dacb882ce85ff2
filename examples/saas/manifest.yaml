# All customers share these resources. The key of every event is the customer's random id.
topics:
  # Names and addresses are published only here, so that a tombstone erases them.
  - name: customers
    cleanup_policy: compact
    configs:
      max.compaction.lag.ms: 86400000
  # The provider's payloads can contain personal data too. A retention of 21 days erases them within 28.
  - name: payments
    retention_hours: 504
  # The retention must exceed the longest delay.
  - name: reminders
    retention_hours: 720
  # What customers receive on their page and at their webhook.
  - name: activity
    partitions: 3
    retention_hours: 504

queues:
  - name: bookkeeping
    topics: [payments]
    filter: value.type == "invoice.paid"
    order: key
    time_limit_ms: 60000
  - name: reminder-mails
    topics: [reminders]
    time_limit_ms: 60000
    owner: token:app # The owner may cancel and reschedule jobs.

incoming_webhooks:
  - name: stripe
    topic: payments
    verification: stripe
    secret: ${STRIPE_WEBHOOK_SECRET}
    key_from: /data/object/metadata/customer
