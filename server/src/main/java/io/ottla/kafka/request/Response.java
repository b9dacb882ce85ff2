package io.ottla.kafka.request;

import org.apache.kafka.common.requests.AbstractResponse;

/** The response to a request. */
public sealed interface Response {
  /**
   * The answer.
   *
   * @param written called once, when the answer has been written or will never be. The bytes that
   *     the answer refers to may be used again from then on
   */
  record Ready(AbstractResponse body, Runnable written) implements Response {
    /** Creates an answer that refers to no bytes that are used again. */
    public Ready(AbstractResponse body) {
      this(body, () -> {});
    }
  }

  /**
   * An answer that is still being made, so that the connection may read its next request. Requests
   * to produce are answered so, and fetches that wait. The answers leave in the order of the
   * requests.
   *
   * @param endWait ends a wait that the answer can do without. Any thread may call it, at any time
   *     and more than once; it does not block
   */
  record Pending(Later answer, Runnable endWait) implements Response {
    /** Creates an answer that cannot come any sooner. */
    public Pending(Later answer) {
      this(answer, () -> {});
    }
  }

  /** No answer, as the client has asked for none. */
  record Nothing() implements Response {}

  /**
   * The connection is closed, since the client would misunderstand any answer.
   *
   * @param reason the reason, for the log
   */
  record Close(String reason) implements Response {}

  /** An answer that another thread waits for. */
  @FunctionalInterface
  interface Later {
    /** Waits for the answer: {@link Ready}, {@link Nothing} or {@link Close}. Called once. */
    Response await() throws InterruptedException;
  }
}
