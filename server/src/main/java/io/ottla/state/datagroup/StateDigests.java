package io.ottla.state.datagroup;

import java.io.IOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * One replica's results of the latest {@link DataCommand.DigestState} commands. Thread-safe.
 *
 * <p>Serializing and hashing a large state takes seconds, so the apply thread only captures it. The
 * rest runs on a platform thread, because it would occupy the carrier of a virtual one.
 */
final class StateDigests {
  /** Each pending digest keeps a capture in memory. */
  static final int MAX_PENDING = 4;

  private static final int MAX_DIGESTS = 16;

  /** Its thread ends when idle, so it needs no shutdown. */
  private final Executor executor =
      new ThreadPoolExecutor(
          0,
          1,
          1,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(),
          Thread.ofPlatform().daemon().name("state-digest").factory());

  private final SequencedMap<Long, CompletableFuture<String>> byCheckId = new LinkedHashMap<>();

  /**
   * Starts a digest without waiting for it. If too many are pending, as when a replica catches up
   * on past checks, the check gets no result and reports this replica as missing.
   *
   * @param serializer returns the bytes of a capture, on another thread
   */
  synchronized void add(long checkId, Supplier<byte[]> serializer) {
    if (byCheckId.values().stream().filter(digest -> !digest.isDone()).count() >= MAX_PENDING) {
      return;
    }
    var _ =
        byCheckId.computeIfAbsent(
            checkId, _ -> CompletableFuture.supplyAsync(() -> sha256(serializer.get()), executor));
    if (byCheckId.size() > MAX_DIGESTS) {
      byCheckId.pollFirstEntry();
    }
  }

  /** Returns the digest for a check, and waits for it if it is pending. */
  Optional<String> find(long checkId) throws IOException {
    CompletableFuture<String> digest;
    synchronized (this) {
      digest = byCheckId.get(checkId);
    }
    try {
      return Optional.ofNullable(digest).map(CompletableFuture::join);
    } catch (CompletionException e) {
      throw new IOException("failed to serialize the state", e);
    }
  }

  private static String sha256(byte[] bytes) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform provides SHA-256", e);
    }
  }
}
