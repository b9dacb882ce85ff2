package io.ottla.cluster.runtime;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.zip.CRC32C;

/** Creates identity files as a newer version would write them. */
final class NewerFormatFiles {
  private NewerFormatFiles() {}

  /**
   * Returns the given deployment file with the next, unsupported format number and a valid
   * checksum.
   */
  static byte[] deployment(String json) {
    String body = json.substring(0, json.lastIndexOf(",\n  \"crc32c\""));
    String newer = body.replaceFirst("\"format\" : [0-9]+", "\"format\" : 3");
    CRC32C crc = new CRC32C();
    crc.update(newer.getBytes(UTF_8));
    return (newer + String.format(",\n  \"crc32c\" : \"%08x\"\n}\n", crc.getValue()))
        .getBytes(UTF_8);
  }
}
