package io.ottla.service.fetch;

import io.ottla.content.filter.Filter;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.state.group.model.StartFrom;
import java.util.Optional;
import java.util.UUID;

/**
 * A stateless request to read one partition without a consumer. Exactly one of {@code offset} and
 * {@code from} is present.
 *
 * @param topicId the expected topic id; if empty, the topic that currently has this name is read
 * @param until the exclusive end of the read; empty for none. It is resolved once, and is capped at
 *     the partition's end offset at that time
 * @param cursor where an earlier read ended, which replaces {@code offset} and {@code from}. If
 *     that position no longer exists, a stream starts again at {@code from}, or at the oldest event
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
