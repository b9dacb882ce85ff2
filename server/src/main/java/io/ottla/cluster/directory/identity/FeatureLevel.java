package io.ottla.cluster.directory.identity;

import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Permissions;
import io.ottla.state.metadata.Webhook;

/**
 * Feature levels, which determine the formats that a deployment may write. Each level includes the
 * lower ones. A new deployment starts at the highest level that its nodes support. After that, only
 * an operator raises the level, and it is never lowered.
 *
 * <p>{@code docs/internals/formats.md} explains how to add a level.
 */
public final class FeatureLevel {
  /** The level of a new multi-node deployment until its first controller has chosen one. */
  public static final int UNSET = -1;

  /** The formats of version 1.0. */
  public static final int V1_0 = 1;

  /** Stored Kafka topic settings, declared replication factors, and erasure of deleted data. */
  public static final int TOPIC_SETTINGS = 2;

  /** Provisional clusters, and user topics whose names start with two underscores. */
  public static final int KAFKA_DEFAULTS = 2;

  /** The command that returns a voter to its previous directory after a failed move. */
  public static final int VOTER_RETURN = 2;

  /** Listing, cancelling and rescheduling jobs, their history, time limits, and take ids. */
  public static final int JOBS = 2;

  /** Backups in a bucket: their objects, their writers in the metadata, and their requests. */
  public static final int BUCKET = 2;

  /** Cursors that describe their input per partition. */
  public static final int CURSOR_INPUT = 2;

  /** All nodes select the partitions of a transaction's events by its idempotency key. */
  public static final int IDEMPOTENCY_KEY_PARTITIONING = 2;

  /** Queues with a filter or with order by key. */
  public static final int QUEUE_SCANS = 2;

  /** Filters of consumers, and read grants in the token file. */
  public static final int FILTERS = 2;

  /** Webhook grants in the token file, endpoint settings, attempt logs and resending. */
  public static final int WEBHOOK_MANAGEMENT = Webhook.FEATURE_LEVEL;

  /** Offloaded segments. */
  public static final int TIERED_STORAGE = 2;

  /** The schema registry in the metadata, and register grants in the token file. */
  public static final int SCHEMAS = 2;

  /** Incoming webhooks in the metadata. */
  public static final int INCOMING_WEBHOOKS = 2;

  /** The highest level that this build supports. */
  public static final int LATEST = TOPIC_SETTINGS;

  private FeatureLevel() {}

  /** Returns the lowest level at which a token with these permissions may be stored. */
  public static int requiredBy(Permissions permissions) {
    if (permissions.hasGrant(Action.REGISTER)) {
      return SCHEMAS;
    }
    if (permissions.hasGrant(Action.MANAGE_WEBHOOK)) {
      return WEBHOOK_MANAGEMENT;
    }
    return permissions.hasGrant(Action.READ) ? FILTERS : V1_0;
  }
}
