package io.ottla.cluster.archive;

import com.fasterxml.jackson.annotation.JsonProperty;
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
  static String sha256Of(byte[] bytes) {
    return HexFormat.of().formatHex(newDigest().digest(bytes));
  }

  static MessageDigest newDigest() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has SHA-256", e);
    }
  }
}
