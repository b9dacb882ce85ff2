package io.ottla.kafka.request;

import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Answers the requests of one API. Thread-safe.
 *
 * @param <T> the generated class of its requests
 */
@FunctionalInterface
public interface Handler<T extends ApiMessage> {
  /**
   * Answers a request. May block: the connection reads its next request only afterwards.
   *
   * @throws InterruptedException if the server stops; the connection is closed
   */
  Response handle(Call<T> call) throws InterruptedException;
}
