package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JacksonInject;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.OptBoolean;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The properties of a cluster. They are fixed, except that a split of its cells adds brokers.
 * Immutable.
 *
 * @param number the cluster's number in the deployment, never reused; the upper half of every id
 *     that the cluster gives
 * @param logDirectory the log directory, relative to the data directories
 * @param defaultPartitions the number of partitions of a topic that is created without one
 * @param retentionHours the retention of a topic that is created without one; fractions allowed, -1
 *     = for ever
 * @param offsetsTopicId the topic id of {@link Names#CONSUMER_OFFSETS}
 * @param brokers all brokers: broker k is element k - 1; there is one data group for each
 * @param inCells whether there are more than three brokers, and they form cells and not a ring
 * @param formerSizes the number of brokers before each split, the first one first
 */
public record ClusterIdentity(
    @JsonProperty("cluster_id") UUID clusterId,
    @JsonProperty("number") int number,
    @JsonProperty("name") String name,
    @JsonProperty("log_directory") String logDirectory,
    @JsonProperty("default_partitions") int defaultPartitions,
    @JsonProperty("retention_hours") double retentionHours,
    @JsonProperty("offsets_topic_id") UUID offsetsTopicId,
    @JsonProperty("brokers") List<BrokerIdentity> brokers,
    @JsonProperty("created_at_ms") long createdAtMs,
    @JsonProperty("in_cells")
        @JacksonInject(value = "false", useInput = OptBoolean.TRUE)
        @JsonInclude(JsonInclude.Include.NON_DEFAULT)
        boolean inCells,
    @JsonProperty("former_sizes")
        @JacksonInject(value = "none", useInput = OptBoolean.TRUE)
        @JsonInclude(JsonInclude.Include.NON_EMPTY)
        List<Integer> formerSizes) {
  /** The most brokers a cluster may have. */
  public static final int MAX_BROKERS = 99;

  /** The most brokers of a cluster in one process. */
  public static final int MAX_RING_BROKERS = 9;

  /** The highest cluster number. It keeps ids below 2^53, which every JSON reader reads exactly. */
  public static final int MAX_NUMBER = (1 << 21) - 1;

  public ClusterIdentity {
    Objects.requireNonNull(clusterId, "clusterId");
    Objects.requireNonNull(logDirectory, "logDirectory");
    Objects.requireNonNull(offsetsTopicId, "offsetsTopicId");
    Arguments.check("cluster number", number, 0, MAX_NUMBER);
    Arguments.check("default partitions", defaultPartitions, 1, Topic.MAX_PARTITIONS);
    Arguments.checkRetentionHours(retentionHours);
    brokers = List.copyOf(brokers);
    formerSizes = List.copyOf(formerSizes);
    Arguments.check(
        "number of brokers", brokers.size(), 1, inCells ? MAX_BROKERS : MAX_RING_BROKERS);
    if (!Names.isClusterName(name)) {
      throw new IllegalArgumentException("not a cluster name: " + name);
    }
    for (int i = 0; i < brokers.size(); i++) {
      if (brokers.get(i).id() != i + 1) {
        throw new IllegalArgumentException("broker " + brokers.get(i).id() + " at position " + i);
      }
    }
  }

  /** Returns the same cluster with another number. */
  public ClusterIdentity withNumber(int other) {
    return new ClusterIdentity(
        clusterId,
        other,
        name,
        logDirectory,
        defaultPartitions,
        retentionHours,
        offsetsTopicId,
        brokers,
        createdAtMs,
        inCells,
        formerSizes);
  }

  /** Returns the cluster after each of its cells has become {@code factor} cells. */
  public ClusterIdentity split(int factor, long nowMs) {
    List<BrokerIdentity> more = new ArrayList<>(brokers);
    while (more.size() < factor * brokers.size()) {
      BrokerIdentity parent = brokers.get(more.size() % brokers.size());
      more.add(new BrokerIdentity(more.size() + 1, parent.host(), parent.port(), nowMs));
    }
    List<Integer> sizes = Stream.concat(formerSizes.stream(), Stream.of(brokers.size())).toList();
    return new ClusterIdentity(
        clusterId,
        number,
        name,
        logDirectory,
        defaultPartitions,
        retentionHours,
        offsetsTopicId,
        more,
        createdAtMs,
        true,
        sizes);
  }

  /** Returns the number of brokers and data groups before the last split; 0 if there was none. */
  public int parents() {
    return formerSizes.isEmpty() ? 0 : formerSizes.getLast();
  }

  /**
   * Returns the broker or data group from which the last split has made this one. One that was
   * there before is its own parent.
   */
  public int parentOf(int child) {
    return 1 + (child - 1) % parents();
  }

  /** Returns the number of data groups that coordinate consumer groups. It never changes. */
  public int coordinators() {
    return formerSizes.isEmpty() ? brokers.size() : formerSizes.getFirst();
  }

  /** Returns the number of data groups: one for each broker. */
  public int dataGroups() {
    return brokers.size();
  }

  /** Returns the counter of an id. It is out of the range of counters for another cluster's id. */
  public long counterOf(long id) {
    return id - idOf(0);
  }

  /** Returns the id for this counter. Counters start at 1. */
  long idOf(long counter) {
    return ((long) number << Integer.SIZE) + counter;
  }

  /**
   * One broker of a cluster, as it was created. Immutable.
   *
   * @param id the broker's number in its cluster, from 1
   * @param host the host that served the cluster when it was created
   * @param port the port that served the cluster when it was created, 0 to 65535
   */
  public record BrokerIdentity(
      @JsonProperty("id") int id,
      @JsonProperty("host") String host,
      @JsonProperty("port") int port,
      @JsonProperty("created_at_ms") long createdAtMs) {
    public BrokerIdentity {
      Objects.requireNonNull(host, "host");
      Arguments.check("broker id", id, 1, ClusterIdentity.MAX_BROKERS);
      Arguments.check("port", port, 0, 65_535);
    }
  }
}
