package io.ottla.client.producer;

import io.ottla.client.OttlaException;
import io.ottla.client.Stable;
import org.jspecify.annotations.Nullable;

/**
 * Receives the result of a send. A callback must return quickly, because it delays the partition's
 * next request. Callbacks for different partitions may run concurrently.
 */
@FunctionalInterface
@Stable
public interface Callback {
  /**
   * Called when the record has been appended or has permanently failed.
   *
   * @param metadata the record's partition and offset; null on failure
   * @param failure the error, which indicates whether the record may have been appended; null on
   *     success
   */
  void onCompletion(@Nullable RecordMetadata metadata, @Nullable OttlaException failure);
}
