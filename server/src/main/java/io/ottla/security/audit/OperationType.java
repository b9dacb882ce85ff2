package io.ottla.security.audit;

import com.fasterxml.jackson.annotation.JsonValue;
import io.ottla.security.audit.AuditEntry.AuditOutcome;

/** The operations that change administrative state or reveal a secret. */
public enum OperationType {
  /** Stands for the unknown operation of a request that was rejected outside of any. */
  REQUEST("request"),
  TOKEN_CREATE("token.create"),
  TOKEN_REVOKE("token.revoke"),
  /** The server has found a change to a file of tokens or certificates. */
  FILE_RELOAD("file.reload"),
  CLUSTER_CREATE("cluster.create"),
  CLUSTER_ALTER("cluster.alter"),
  CLUSTER_SPLIT("cluster.split"),
  CLUSTER_DELETE("cluster.delete"),
  BROKER_STOP("broker.stop"),
  BROKER_START("broker.start"),
  NODE_REPLACE("node.replace"),
  NODE_DRAIN("node.drain"),
  NODE_CANCEL_DRAIN("node.cancel_drain"),
  NODE_REMOVE("node.remove"),
  QUORUM_RECOVER("quorum.recover"),
  CELL_RECOVER("cell.recover"),
  FEATURE_UPGRADE("feature.upgrade"),
  BACKUP_CREATE("backup.create"),
  BACKUP_DELETE("backup.delete"),
  BACKUP_INIT("backup.init"),
  BACKUP_LIST("backup.list"),
  BACKUP_RETIRE("backup.retire"),
  CLUSTER_RESTORE("cluster.restore"),
  TOPIC_RESTORE("topic.restore"),
  TOPIC_CREATE("topic.create"),
  TOPIC_ALTER("topic.alter"),
  TOPIC_TRIM("topic.trim"),
  TOPIC_ERASE("topic.erase"),
  TOPIC_DELETE("topic.delete"),
  GROUP_DELETE("group.delete"),
  OFFSET_RESET("offset.reset"),
  OFFSET_DELETE("offset.delete"),
  PRODUCER_DELETE("producer.delete"),
  TRANSACTION_ABORT("transaction.abort"),
  TRANSACTIONAL_ID_DELETE("transactional_id.delete"),
  QUEUE_CREATE("queue.create"),
  QUEUE_ALTER("queue.alter"),
  QUEUE_DELETE("queue.delete"),
  QUEUE_RESET("queue.reset"),
  QUEUE_RESEND("queue.resend"),
  QUEUE_CLEAR_KEY("queue.clear_key"),
  DEAD_LETTER_REDRIVE("dead_letter.redrive"),
  DEAD_LETTER_DISCARD("dead_letter.discard"),
  JOB_CANCEL("job.cancel"),
  JOB_RESCHEDULE("job.reschedule"),
  WEBHOOK_CREATE("webhook.create"),
  WEBHOOK_ALTER("webhook.alter"),
  WEBHOOK_DELETE("webhook.delete"),
  WEBHOOK_READ("webhook.read"),
  WEBHOOK_RESEND("webhook.resend"),
  WEBHOOK_TEST("webhook.test"),
  INCOMING_WEBHOOK_CREATE("incoming_webhook.create"),
  INCOMING_WEBHOOK_ALTER("incoming_webhook.alter"),
  INCOMING_WEBHOOK_DELETE("incoming_webhook.delete"),
  SCHEDULE_CREATE("schedule.create"),
  SCHEDULE_ALTER("schedule.alter"),
  SCHEDULE_DELETE("schedule.delete"),
  SCHEDULE_RUN("schedule.run"),
  SCHEMA_REGISTER("schema.register"),
  SCHEMA_DELETE("schema.delete"),
  SCHEMA_CONFIGURE("schema.configure"),
  MANIFEST_EXPORT("manifest.export");

  private final String text;

  OperationType(String text) {
    this.text = text;
  }

  /** Returns the name used in the log and in HTTP responses. */
  @JsonValue
  public String text() {
    return text;
  }

  AuditOutcome outcomeOfSuccess() {
    return switch (this) {
      case BACKUP_LIST, WEBHOOK_READ, MANIFEST_EXPORT -> AuditOutcome.REVEALED;
      default -> AuditOutcome.CHANGED;
    };
  }
}
