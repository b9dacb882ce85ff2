package io.ottla.storage.archive;

import io.ottla.storage.archive.BackupManifest.Part;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/**
 * Counts and digests the files of a backup by parts. A part is a directory, or a file at the top.
 * The files of a part follow each other. Has one owner.
 */
final class PartSums {
  private final List<Part> parts = new ArrayList<>();
  private final MessageDigest digest = sha256();
  private String name = "";
  private long files;
  private long bytes;

  /** Adds the next file. */
  void add(String path, byte[] content, int lengthBytes) {
    int slash = path.lastIndexOf('/');
    String part = slash < 0 ? path : path.substring(0, slash);
    if (!part.equals(name)) {
      end();
      name = part;
    }
    files++;
    bytes += lengthBytes;
    digest.update(content, 0, lengthBytes);
  }

  /** Ends the last part, and returns all parts. */
  List<Part> end() {
    if (files > 0) {
      parts.add(new Part(name, files, bytes, HexFormat.of().formatHex(digest.digest())));
      files = 0;
      bytes = 0;
    }
    return List.copyOf(parts);
  }

  /** Returns the SHA-256 of a file's bytes, in hexadecimal. */
  static String of(byte[] content) {
    return HexFormat.of().formatHex(sha256().digest(content));
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e); // every Java has it
    }
  }
}
