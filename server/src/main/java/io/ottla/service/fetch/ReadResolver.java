package io.ottla.service.fetch;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.cluster.api.TopicResolver.TopicRef;
import io.ottla.content.filter.Filter;
import io.ottla.content.filter.ReadFilter;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authentication.QuotaTracker;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.coordinator.DeletionChecks;
import io.ottla.service.fetch.reader.BatchReader;
import io.ottla.service.fetch.reader.FilteredScan;
import io.ottla.state.group.model.StartFrom;
import io.ottla.state.metadata.Topic;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Resolves the topic of a search or of a read without a consumer, together with the filter that
 * must be applied to it. This is the only way in which a read grant gives access to a topic.
 * Immutable.
 */
public final class ReadResolver {
  private final TopicResolver resolver;
  private final Map<String, Filter> namedFilters;

  /** A topic, and the events of it that a request selects and may see. */
  public record ReadableTopic(
      ServingCluster cluster, Topic topic, ReadFilter filter, Permissions permissions) {
    /** Returns the rejection of a cursor with another topic id. */
    public ServiceException foreignCursor() {
      return ServiceError.of(
              ErrorCode.TOPIC_NOT_FOUND,
              "the cursor belongs to another topic, or topic %s was recreated: read without a cursor"
                  .formatted(topic.name()))
          .inField("cursor")
          .exception();
    }

    /** Returns a copy that selects only the events with a stored key, if one is given. */
    public ReadableTopic withKey(Optional<ByteBuffer> key) {
      return new ReadableTopic(cluster, topic, filter.withKey(key), permissions);
    }

    /**
     * Returns a copy for a bounded read. Timestamps can be out of order, so no range of offsets is
     * equivalent to a range of times, and each event must be tested. Without {@code until}, or with
     * {@code latest}, {@code from} is only a position.
     */
    public ReadableTopic within(Optional<StartFrom> from, Optional<StartFrom> until) {
      if (until.isEmpty() || until.get() instanceof StartFrom.Latest) {
        return this;
      }
      var range = new ReadFilter.TimeRange(timeMs(from), timeMs(until));
      return new ReadableTopic(cluster, topic, filter.within(range), permissions);
    }

    private static long timeMs(Optional<StartFrom> bound) {
      return bound.orElse(null) instanceof StartFrom.At(long timeMs) ? timeMs : Long.MIN_VALUE;
    }

    /** Starts the scan for one response. */
    public FilteredScan startScan(BatchReader batchReader, QuotaTracker quota) {
      return batchReader
          .scans()
          .start(filter, cluster.keyIndex(), _ -> topic.name(), permissions, quota);
    }
  }

  /**
   * Creates a resolver for one principal.
   *
   * @param namedFilters the configured filters that read grants refer to
   */
  public ReadResolver(TopicResolver resolver, Map<String, Filter> namedFilters) {
    this.resolver = resolver;
    this.namedFilters = namedFilters;
  }

  /**
   * Looks up a topic like {@link TopicResolver#topic}. A grant whose filter is not configured
   * allows nothing.
   */
  public ReadableTopic topic(Optional<String> cluster, String topic, Optional<Filter> requested) {
    TopicRef found = resolver.topic(cluster, topic);
    ReadFilter filter = restrict(found, requested);
    return new ReadableTopic(
        found.cluster(), found.topic(), filter, resolver.authorization().permissions());
  }

  private ReadFilter restrict(TopicRef found, Optional<Filter> requested) {
    Permissions permissions = resolver.authorization().permissions();
    Optional<List<String>> names =
        permissions.readFilters(found.cluster().name(), found.topic().name());
    if (names.isEmpty()) {
      return ReadFilter.of(requested);
    }
    List<Filter> granted =
        names.get().stream()
            .distinct()
            .filter(namedFilters::containsKey)
            .map(name -> namedFilters.get(name).withClaims(permissions.claims()))
            .toList();
    if (granted.isEmpty()) {
      throw new ServiceException(
          ErrorCode.FORBIDDEN,
          "the read grant names a filter that is not in this server's filters setting: "
              + String.join(", ", names.get()));
    }
    return new ReadFilter(Optional.of(granted), requested, Optional.empty());
  }

  /** Throws {@link ServiceException} if the topic or its cluster has been deleted. */
  public void checkDeleted(ServingCluster cluster, Topic topic) {
    DeletionChecks.checkCluster(resolver, cluster);
    DeletionChecks.checkTopic(cluster, topic.id(), topic.name());
  }
}
