package io.ottla.cluster.backup.archive;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.google.common.base.CharMatcher;
import io.ottla.storage.segment.RemoteSegment;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/**
 * A reference to an object of a {@link ClusterArchive}. Immutable.
 *
 * @param key relative to the cluster's directory
 * @param sha256 the hash of the whole object, in lower-case hexadecimal
 */
public record ObjectRef(
    @JsonProperty("key") String key,
    @JsonProperty("size_bytes") long sizeBytes,
    @JsonProperty("sha256") String sha256) {
  private static final int MAX_KEY_CHARS = 256;
  private static final int SHA256_CHARS = 64;

  /** Rejects values that would defeat the estimates of memory. */
  public ObjectRef {
    if (sizeBytes < 0 || !isShortAscii(key, MAX_KEY_CHARS) || !isShortAscii(sha256, SHA256_CHARS)) {
      throw new IllegalArgumentException("a reference has an invalid key, size or hash");
    }
  }

  /** Returns the reference to the object of an offloaded segment. */
  public static ObjectRef of(RemoteSegment segment) {
    return new ObjectRef(segment.key(), segment.sizeBytes(), segment.sha256());
  }

  private static boolean isShortAscii(String text, int maxChars) {
    return text.length() <= maxChars && CharMatcher.ascii().matchesAllOf(text);
  }

  /** Estimates the heap for this reference in a set. */
  long heapBytes() {
    return ArchiveMemory.heapBytesOf(key) + 2 * SHA256_CHARS;
  }

  static String sha256Of(ByteBuffer bytes) {
    MessageDigest digest = newDigest();
    digest.update(bytes.duplicate());
    return HexFormat.of().formatHex(digest.digest());
  }

  static MessageDigest newDigest() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has SHA-256", e);
    }
  }
}
