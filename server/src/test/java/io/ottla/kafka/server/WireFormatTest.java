package io.ottla.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.kafka.handler.cluster.AutoTopicCreation;
import io.ottla.kafka.request.Api;
import io.ottla.kafka.wire.ClientTimes;
import io.ottla.kafka.wire.ReplyBuffer;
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
 * The bytes of answers. Kafka's library describes each version a second time, for its
 * documentation. From these descriptions come the answers here.
 */
class WireFormatTest {
  private static final int ANSWERS = 20;

  private static List<Api<?>> apis() {
    return ApiTable.ofThisServer(AutoTopicCreation.createsNothing()).all().stream()
        .sorted(Comparator.comparingInt(api -> api.key().id))
        .toList();
  }

  private static ApiMessage read(ApiKeys key, short version, ByteBuffer body) {
    ApiMessage answer = key.messageType.newResponse();
    answer.read(new ByteBufferAccessor(body), version);
    return answer;
  }

  private static ByteBuffer written(ApiKeys key, short version, ApiMessage answer)
      throws IOException {
    MemoryWire wire = new MemoryWire();
    ReplyBuffer.of(1, key, version, answer).writeTo(wire, new ClientTimes());
    ByteBuffer bytes = ByteBuffer.wrap(wire.answered());
    assertThat(bytes.getInt()).isEqualTo(bytes.remaining());
    assertThat(bytes.getInt()).isEqualTo(1);
    return bytes.position(bytes.position() + key.responseHeaderVersion(version));
  }

  /**
   * Compares with the file {@code wire-format.txt}, which was made with version 4.4.0 of the
   * library. A newer one must not change a version that exists. A new API adds its lines there.
   */
  @Test
  void answersAreReadAsTheyWereWrittenAndNeverChange() throws IOException {
    StringBuilder format = new StringBuilder();
    for (Api<?> api : apis()) {
      for (short version = api.lowest(); version <= api.highest(); version++) {
        RandomMessages messages = new RandomMessages(new Random(version));
        CRC32 checksum = new CRC32();
        for (int i = 0; i < ANSWERS; i++) {
          ApiMessage answer = read(api.key(), version, messages.answer(api.key(), version));
          ByteBuffer bytes = written(api.key(), version, answer);
          checksum.update(bytes.duplicate());

          assertThat(read(api.key(), version, bytes))
              .as("%s %d", api.key(), version)
              .isEqualTo(answer);
        }
        format.append("%s %d %08x%n".formatted(api.key().name, version, checksum.getValue()));
      }
    }

    try (InputStream known = WireFormatTest.class.getResourceAsStream("wire-format.txt")) {
      assertThat(format.toString().lines())
          .containsAll(new String(known.readAllBytes(), StandardCharsets.UTF_8).lines().toList());
    }
  }
}
