package io.ottla.kafka.wire;

import java.time.Duration;

/**
 * Tracks how long a connection has been waiting for its client, so that timeouts can be enforced.
 * Updated by the connection's threads; any thread may read it.
 */
public final class ConnectionTimers {
  /** The start time of a timer that is not running. */
  private static final long UNSET = 0;

  private volatile long idleSince = UNSET;
  private volatile long requestSince = UNSET;
  private volatile long readChunkSince = UNSET;
  private volatile long chunkSince = UNSET;
  private volatile long lastResponseAt = now();

  private static long now() {
    return System.nanoTime() | 1; // never equal to UNSET
  }

  private static Duration elapsedSince(long nanos) {
    return nanos == UNSET ? Duration.ZERO : Duration.ofNanos(System.nanoTime() - nanos);
  }

  /** Records that the connection is waiting for the next request. */
  void onIdle() {
    idleSince = now();
  }

  /** Records that the first bytes of a request have arrived. */
  void onRequestStart() {
    requestSince = now();
    idleSince = UNSET;
  }

  /** Records that the next chunk of a request is about to be read. */
  void onReadChunkStart() {
    readChunkSince = now();
  }

  /** Records that reading a request waits for the server, and no longer for the client. */
  void onReadPause() {
    readChunkSince = UNSET;
  }

  /** Records that reading a request has completed or failed. */
  void onRequestEnd() {
    readChunkSince = UNSET;
    requestSince = UNSET;
    idleSince = UNSET;
  }

  /** Records that a response chunk is about to be written. */
  void onChunkStart() {
    chunkSince = now();
  }

  /** Records that writing a response has completed or failed. */
  void onResponseEnd() {
    lastResponseAt = now();
    chunkSince = UNSET;
  }

  /**
   * Returns the time since the last request or response; zero unless waiting for the next request.
   */
  public Duration idleTime() {
    Duration sinceRequest = elapsedSince(idleSince);
    Duration sinceResponse = elapsedSince(lastResponseAt);
    return sinceRequest.compareTo(sinceResponse) < 0 ? sinceRequest : sinceResponse;
  }

  /** Returns the time spent reading the current request; zero if none is being read. */
  public Duration requestReadTime() {
    return elapsedSince(requestSince);
  }

  /**
   * Returns the time that the client has taken for the current 64 KiB of a request or a response,
   * whichever is longer; zero if neither is being transferred.
   */
  public Duration stalledTime() {
    Duration read = elapsedSince(readChunkSince);
    Duration write = chunkWriteTime();
    return read.compareTo(write) > 0 ? read : write;
  }

  /** Returns the time spent writing the current response chunk; zero if none is being written. */
  public Duration chunkWriteTime() {
    return elapsedSince(chunkSince);
  }
}
