package io.ottla.storage.archive;

import io.ottla.storage.archive.BackupManifest.Part;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/**
 * Computes the file count, size and SHA-256 of each part of a backup. A part is a directory or a
 * top-level file, and its files must be added consecutively. Not thread-safe.
 */
final class PartDigests {
  private final List<Part> parts = new ArrayList<>();
  private final MessageDigest digest = sha256();
  private String currentPart = "";
  private long fileCount;
  private long sizeBytes;

  /** Adds the next file. */
  void add(String path, byte[] content, int lengthBytes) {
    int slash = path.lastIndexOf('/');
    String part = slash < 0 ? path : path.substring(0, slash);
    if (!part.equals(currentPart)) {
      finishPart();
      currentPart = part;
    }
    fileCount++;
    sizeBytes += lengthBytes;
    digest.update(content, 0, lengthBytes);
  }

  /** Finishes the current part and returns all parts so far. */
  List<Part> finishPart() {
    if (fileCount > 0) {
      parts.add(
          new Part(currentPart, fileCount, sizeBytes, HexFormat.of().formatHex(digest.digest())));
      fileCount = 0;
      sizeBytes = 0;
    }
    return List.copyOf(parts);
  }

  /** Returns the SHA-256 of the content, in hexadecimal. */
  static String sha256Hex(byte[] content) {
    return HexFormat.of().formatHex(sha256().digest(content));
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e); // every JVM must support SHA-256
    }
  }
}
