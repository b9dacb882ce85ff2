package io.ottla.cluster.runtime;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.zip.CRC32C;

/** Creates identity files as another version would write them. */
final class NewerFormatFiles {
  private NewerFormatFiles() {}

  /**
   * Returns the given deployment file with the next, unsupported format number and a valid
   * checksum.
   */
  static byte[] deployment(String json) {
    return withNumber(json, "format", 3);
  }

  /** Returns an identity file with a different value in a numeric field, and a valid checksum. */
  static byte[] withNumber(String json, String field, int value) {
    String body = json.substring(0, json.lastIndexOf(",\n  \"crc32c\""));
    String prefix = "\"" + field + "\" : ";
    String changed = body.replaceFirst(prefix + "[0-9]+", prefix + value);
    CRC32C crc = new CRC32C();
    crc.update(changed.getBytes(UTF_8));
    return (changed + String.format(",\n  \"crc32c\" : \"%08x\"\n}\n", crc.getValue()))
        .getBytes(UTF_8);
  }
}
