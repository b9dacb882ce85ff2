package io.ottla.kafka.request;

import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;

/** A handler's result, which determines what the connection sends to the client, and when. */
public sealed interface Response {
  /**
   * A response that is ready to be written.
   *
   * @param onComplete called once, after the response has been written or discarded. The buffers
   *     that it references may then be reused
   */
  record Ready(AbstractResponse body, Runnable onComplete) implements Response {
    /** Creates a response that has no buffers to release. */
    public Ready(AbstractResponse body) {
      this(body, () -> {});
    }
  }

  /**
   * A response that completes later, which lets the connection read its next request. Used for
   * Produce requests and for fetches that wait. Responses are still sent in request order.
   *
   * @param endWait ends an optional wait, such as a fetch's long poll. Does not block, and may be
   *     called from any thread, at any time and repeatedly
   */
  record Pending(Deferred response, Runnable endWait) implements Response {
    /** Creates a pending response that cannot be completed early. */
    public Pending(Deferred response) {
      this(response, () -> {});
    }
  }

  /**
   * A response for which the connection waits after it has released the request's memory. It reads
   * no further request meanwhile.
   *
   * @param response must not refer to the {@link Call} or its body. It may reserve memory from the
   *     call's budget again
   */
  record Detached(Deferred response) implements Response {}

  /** Nothing is sent, because the client expects no response ({@code acks=0}). */
  record NoResponse() implements Response {}

  /**
   * Closes the connection, because no response would make the client react correctly.
   *
   * @param reason the reason to log
   * @param error the error that a response would have had, for the audit log
   */
  record Close(String reason, Errors error) implements Response {
    /** Closes the connection for a reason that is not an error of the request. */
    public Close(String reason) {
      this(reason, Errors.NONE);
    }
  }

  /** A response that the connection waits for. */
  @FunctionalInterface
  interface Deferred {
    /**
     * Blocks until the result is available: {@link Ready}, {@link NoResponse} or {@link Close}.
     * Called once. May reject the request, like {@link Handler#handle}.
     */
    Response await() throws InterruptedException;
  }
}
