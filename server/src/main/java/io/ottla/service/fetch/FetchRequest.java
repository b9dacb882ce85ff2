package io.ottla.service.fetch;

import io.ottla.content.filter.Filter;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.state.group.model.StartFrom;
import java.util.Optional;
import java.util.UUID;

/**
 * A stateless request to read one partition without a consumer. It starts at {@code offset} if that
 * is present, and otherwise at {@code from}.
 *
 * @param topicId the expected topic id; if empty, the topic that currently has this name is read
 * @param until if present, the read ends at the partition's present end offset. A time also selects
 *     events; see {@link ReadResolver.ReadableTopic#within}
 * @param cursor where an earlier read ended, which replaces the start position. If that position no
 *     longer exists, a stream starts again at {@code from}, or at the oldest event
 */
public record FetchRequest(
    Optional<String> cluster,
    String topic,
    Optional<UUID> topicId,
    int partition,
    Optional<Long> offset,
    Optional<StartFrom> from,
    Optional<StartFrom> until,
    Optional<Filter> filter,
    ReadLimits limits,
    Optional<PartitionCursor> cursor) {}
