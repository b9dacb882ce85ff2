package io.ottla.service.consumer.offset;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import java.util.List;
import java.util.OptionalLong;

/**
 * The committed offsets after a commit. This is also the HTTP response.
 *
 * @param consumerId empty for a reset
 */
public record CommitResult(
    @JsonInclude(Include.NON_ABSENT) OptionalLong consumerId,
    String group,
    List<Committed> committed) {
  /** A committed offset, which is the next one to read. */
  public record Committed(String topic, int partition, long offset) {}
}
