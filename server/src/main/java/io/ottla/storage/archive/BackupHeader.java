package io.ottla.storage.archive;

import com.fasterxml.jackson.annotation.JacksonInject;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.OptBoolean;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The first file of a backup, which says what the backup holds. Immutable.
 *
 * @param format always {@value #FORMAT}
 * @param version the version of the format
 * @param createdAt the time at which the backup began, ISO 8601 in UTC
 * @param cluster the cluster from which the backup comes
 * @param wholeCluster whether the backup holds all topics that the cluster had
 * @param topics the topics, in the order in which their events follow
 * @param queues the names of these topics' queues, which the backup does not hold; left out if
 *     there are none
 */
public record BackupHeader(
    @JsonProperty("format") String format,
    @JsonProperty("version") int version,
    @JsonProperty("created_at") String createdAt,
    @JsonProperty("cluster") BackedUpCluster cluster,
    @JsonProperty("whole_cluster") boolean wholeCluster,
    @JsonProperty("topics") List<BackedUpTopic> topics,
    @JsonProperty("queues")
        @JacksonInject(value = "none", useInput = OptBoolean.TRUE)
        @JsonInclude(JsonInclude.Include.NON_EMPTY)
        List<String> queues) {
  /** The name of the format. */
  public static final String FORMAT = "ottla-backup";

  /** The newest version, and the only one so far. */
  public static final int VERSION = 1;

  /** The characters in names of clusters and topics. Names of files are made of them. */
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._-]{1,249}");

  public BackupHeader {
    topics = List.copyOf(topics);
  }

  /** Creates the heading of a new backup. */
  public BackupHeader(
      String createdAt, BackedUpCluster cluster, boolean wholeCluster, List<BackedUpTopic> topics) {
    this(FORMAT, VERSION, createdAt, cluster, wholeCluster, topics, List.of());
  }

  public BackupHeader naming(List<String> names) {
    return new BackupHeader(format, version, createdAt, cluster, wholeCluster, topics, names);
  }

  private static void requireName(String name) {
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException("neither a cluster nor a topic can have this name");
    }
  }

  /**
   * The cluster from which a backup comes.
   *
   * @param number the cluster's number in its deployment
   * @param brokers the number of brokers
   * @param partitions the default number of partitions of a topic
   * @param retentionHours the default retention of a topic; -1 = for ever
   * @param consumersRegistered the number of consumer ids that the cluster had given
   * @param producersRegistered the number of producer ids that the cluster had given
   */
  public record BackedUpCluster(
      @JsonProperty("name") String name,
      @JsonProperty("number") int number,
      @JsonProperty("brokers") int brokers,
      @JsonProperty("partitions") int partitions,
      @JsonProperty("retention_hours") double retentionHours,
      @JsonProperty("consumers_registered") long consumersRegistered,
      @JsonProperty("producers_registered") long producersRegistered) {
    public BackedUpCluster {
      requireName(name);
    }
  }

  /**
   * A topic with its settings, as the HTTP API names them.
   *
   * @param partitions the offsets of each partition, from partition 0 on
   */
  public record BackedUpTopic(
      @JsonProperty("name") String name,
      @JsonProperty("retention_hours") double retentionHours,
      @JsonProperty("retention_bytes") long retentionBytes,
      @JsonProperty("segment_bytes") long segmentBytes,
      @JsonProperty("compression") String compression,
      @JsonProperty("cleanup_policy") String cleanupPolicy,
      @JsonProperty("max_record_bytes") int maxRecordBytes,
      @JsonProperty("timestamp_type") String timestampType,
      @JsonProperty("partitions") List<BackedUpRange> partitions) {
    public BackedUpTopic {
      partitions = List.copyOf(partitions);
      requireName(name);
      if (partitions.isEmpty()) {
        throw new IllegalArgumentException("a topic has no partitions");
      }
    }
  }

  /**
   * The offsets of a partition in the backup.
   *
   * @param startOffset the first offset that may be read
   * @param endOffset the next offset, exclusive end
   */
  public record BackedUpRange(
      @JsonProperty("start_offset") long startOffset, @JsonProperty("end_offset") long endOffset) {
    public BackedUpRange {
      if (startOffset < 0 || endOffset < startOffset) {
        throw new IllegalArgumentException(
            "no partition has the offsets %d to %d".formatted(startOffset, endOffset));
      }
    }
  }
}
