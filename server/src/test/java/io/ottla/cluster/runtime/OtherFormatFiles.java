package io.ottla.cluster.runtime;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.cluster.directory.identity.FormatVersion;
import java.util.zip.CRC32C;

/** Creates identity files as other builds write them, with valid checksums. */
final class OtherFormatFiles {
  private OtherFormatFiles() {}

  /** Returns the given deployment file with an unsupported feature level. */
  static byte[] newerDeployment(String json) {
    return withMarkers(json, FormatVersion.CURRENT, 999);
  }

  /** Returns an identity file with another version and, if it has one, another feature level. */
  static byte[] withMarkers(String json, int version, int featureLevel) {
    String body =
        json.substring(0, json.lastIndexOf(",\n  \"crc32c\""))
            .replaceAll("\"version\" : [0-9]+", "\"version\" : " + version)
            .replaceAll("\"feature_level\" : [0-9]+", "\"feature_level\" : " + featureLevel);
    CRC32C crc = new CRC32C();
    crc.update(body.getBytes(UTF_8));
    return (body + String.format(",\n  \"crc32c\" : \"%08x\"\n}\n", crc.getValue()))
        .getBytes(UTF_8);
  }
}
