package io.ottla.state.partition;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;

/** One replica's results of the latest {@link DataCommand.DigestState} commands. Thread-safe. */
final class StateDigests {
  private static final int MAX_DIGESTS = 16;

  private final SequencedMap<Long, String> byCheckId = new LinkedHashMap<>();

  synchronized void add(long checkId, byte[] checkpoint) {
    byCheckId.putIfAbsent(checkId, sha256(checkpoint));
    if (byCheckId.size() > MAX_DIGESTS) {
      byCheckId.pollFirstEntry();
    }
  }

  synchronized Optional<String> find(long checkId) {
    return Optional.ofNullable(byCheckId.get(checkId));
  }

  private static String sha256(byte[] bytes) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform provides SHA-256", e);
    }
  }
}
