package io.ottla.kafka.request;

import io.ottla.platform.result.ServiceException;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Handles the requests of one Kafka API. Implementations must be thread-safe.
 *
 * @param <T> the generated request class
 */
@FunctionalInterface
public interface Handler<T extends ApiMessage> {
  /**
   * Handles a request. May block; the connection does not read its next request until this returns.
   *
   * @throws ServiceException to reject the entire request. The connection sends the API's error
   *     response, with the error from {@link Api#errors}
   * @throws InterruptedException if the server is stopping, in which case the connection is closed
   */
  Response handle(Call<T> call) throws InterruptedException;
}
