package io.ottla.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.kafka.request.Api;
import io.ottla.kafka.wire.ConnectionTimers;
import io.ottla.kafka.wire.ResponseBuffer;
import io.ottla.kafka.wire.TestRequestBudgets;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.zip.CRC32;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.junit.jupiter.api.Test;

/**
 * Tests the wire format of responses. They are generated from the Kafka library's schemas, which
 * describe each version separately from the serialization code.
 */
class WireFormatTest {
  private static final int RESPONSES_PER_VERSION = 20;

  private static List<Api<?>> apis() {
    return TestKafkaServers.allApis().stream()
        .sorted(Comparator.comparingInt(api -> api.key().id))
        .toList();
  }

  private static ApiMessage parse(ApiKeys key, short version, ByteBuffer body) {
    ApiMessage response = key.messageType.newResponse();
    response.read(new ByteBufferAccessor(body), version);
    return response;
  }

  private static ByteBuffer serialize(ApiKeys key, short version, ApiMessage response)
      throws IOException {
    InMemoryTransportLayer transport = new InMemoryTransportLayer();
    ResponseBuffer.of(1, key, version, response, TestRequestBudgets.unbounded())
        .writeTo(transport, new ConnectionTimers());
    ByteBuffer bytes = ByteBuffer.wrap(transport.writtenBytes());
    assertThat(bytes.getInt()).isEqualTo(bytes.remaining());
    assertThat(bytes.getInt()).isEqualTo(1);
    return bytes.position(bytes.position() + key.responseHeaderVersion(version));
  }

  /**
   * Compares checksums with the golden file {@code wire-format.txt}, generated with version 4.4.0
   * of the Kafka library. A library upgrade must not change an existing API version. Add lines to
   * the file for each new API.
   */
  @Test
  void responsesRoundTripAndMatchGoldenChecksums() throws IOException {
    StringBuilder checksums = new StringBuilder();
    for (Api<?> api : apis()) {
      for (short version = api.minVersion(); version <= api.maxVersion(); version++) {
        RandomMessages messages = new RandomMessages(new Random(version));
        CRC32 checksum = new CRC32();
        for (int i = 0; i < RESPONSES_PER_VERSION; i++) {
          ApiMessage response = parse(api.key(), version, messages.response(api.key(), version));
          ByteBuffer bytes = serialize(api.key(), version, response);
          checksum.update(bytes.duplicate());

          assertThat(parse(api.key(), version, bytes))
              .as("%s %d", api.key(), version)
              .isEqualTo(response);
        }
        checksums.append("%s %d %08x%n".formatted(api.key().name, version, checksum.getValue()));
      }
    }

    try (InputStream golden = WireFormatTest.class.getResourceAsStream("wire-format.txt")) {
      assertThat(checksums.toString().lines())
          .containsAll(new String(golden.readAllBytes(), StandardCharsets.UTF_8).lines().toList());
    }
  }
}
