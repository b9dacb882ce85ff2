package io.ottla.cluster.runtime;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.zip.CRC32C;

/** Creates identity files as a newer version would write them. */
final class NewerFormatFiles {
  private NewerFormatFiles() {}

  /** Returns the given deployment file with an unsupported feature level and a valid checksum. */
  static byte[] deployment(String json) {
    String body = json.substring(0, json.lastIndexOf(",\n  \"crc32c\""));
    String newer = body.replaceFirst("\"feature_level\" : [0-9]+", "\"feature_level\" : 999");
    CRC32C crc = new CRC32C();
    crc.update(newer.getBytes(UTF_8));
    return (newer + String.format(",\n  \"crc32c\" : \"%08x\"\n}\n", crc.getValue()))
        .getBytes(UTF_8);
  }
}
