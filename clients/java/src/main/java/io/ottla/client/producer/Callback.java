package io.ottla.client.producer;

import io.ottla.client.OttlaException;
import org.jspecify.annotations.Nullable;

/**
 * A callback that is told how the sending of a record ended. It must be quick, as the next request
 * of the topic waits for it. Callbacks of different topics may run at the same time.
 */
@FunctionalInterface
public interface Callback {
  /**
   * Is told that the record was appended or given up.
   *
   * @param metadata the record's place in the log; null if the record was given up
   * @param failure the reason for giving up, with a code and whether the record may be in the log;
   *     null if it was appended
   */
  void onCompletion(@Nullable RecordMetadata metadata, @Nullable OttlaException failure);
}
