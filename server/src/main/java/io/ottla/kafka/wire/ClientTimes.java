package io.ottla.kafka.wire;

import java.time.Duration;

/**
 * How long a connection has been waiting for its client. The connection's threads write it, and any
 * thread may read it.
 */
public final class ClientTimes {
  /** The value of times at which nothing is waited for. */
  private static final long NOT = 0;

  private volatile long idleSince = NOT;
  private volatile long requestSince = NOT;
  private volatile long pieceSince = NOT;
  private volatile long answeredAt = now();

  private static long now() {
    return System.nanoTime() | 1; // never NOT
  }

  private static Duration since(long nanos) {
    return nanos == NOT ? Duration.ZERO : Duration.ofNanos(System.nanoTime() - nanos);
  }

  /** Notes that the next request is waited for. */
  void awaitRequest() {
    idleSince = now();
  }

  /** Notes that a request has begun to arrive. */
  void requestBegins() {
    requestSince = now();
    idleSince = NOT;
  }

  /** Notes that a request has arrived, or never will. */
  void requestEnds() {
    requestSince = NOT;
    idleSince = NOT;
  }

  /** Notes that a piece of an answer is about to be written. */
  void pieceBegins() {
    pieceSince = now();
  }

  /** Notes that the client has taken an answer, or never will. */
  void answerEnds() {
    answeredAt = now();
    pieceSince = NOT;
  }

  /** The time since which no request has come and no answer has left; zero while one comes. */
  public Duration idle() {
    Duration noRequest = since(idleSince);
    Duration noAnswer = since(answeredAt);
    return noRequest.compareTo(noAnswer) < 0 ? noRequest : noAnswer;
  }

  /** The time for which a request has been arriving. */
  public Duration requestArrives() {
    return since(requestSince);
  }

  /** The time for which the client has not taken a piece of an answer. */
  public Duration pieceWaits() {
    return since(pieceSince);
  }
}
