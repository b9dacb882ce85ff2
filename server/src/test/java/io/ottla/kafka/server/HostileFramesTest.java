package io.ottla.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.kafka.request.Api;
import io.ottla.testkit.Seeds;
import io.ottla.testkit.TestScale;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Fuzzes the Kafka listener with mutated requests and random bytes. The system property {@code
 * ottla.kafka.frames} sets the number of frames, and {@code ottla.seed} reproduces a run.
 */
@Isolated("measures heap usage")
@Tag("merge")
class HostileFramesTest {
  private static final int FRAMES =
      Integer.getInteger("ottla.kafka.frames", TestScale.of(10_000, 20_000));
  private static final long SEED = Seeds.current();
  private static final long MAX_HEAP_GROWTH_BYTES = 16 << 20;

  private final Random random = new Random(SEED);
  private final RandomMessages messages = new RandomMessages(random);

  @Test
  void malformedFramesNeitherBreakServerNorLeakMemory() {
    try (KafkaServerFixture fixture = new KafkaServerFixture(KafkaServerFixture.stubApis())) {
      byte[] validRequest = messages.request(ApiKeys.API_VERSIONS, (short) 0, 1);
      byte[] expected = fixture.exchange(validRequest);
      sendFuzzedFrames(fixture, 1_000);
      long heapBefore = usedHeapBytes();

      sendFuzzedFrames(fixture, FRAMES);

      assertThat(fixture.memory.reservedBytes()).as("seed %d", SEED).isZero();
      assertThat(fixture.exchange(validRequest)).as("seed %d", SEED).isEqualTo(expected);
      assertThat(usedHeapBytes() - heapBefore)
          .as("heap, seed %d", SEED)
          .isLessThan(MAX_HEAP_GROWTH_BYTES);
    }
  }

  private void sendFuzzedFrames(KafkaServerFixture fixture, int frames) {
    List<Api<?>> apis = List.copyOf(TestKafkaServers.allApis());
    for (int i = 0; i < frames; i++) {
      Api<?> api = apis.get(random.nextInt(apis.size()));
      short version =
          (short) (api.minVersion() + random.nextInt(api.maxVersion() - api.minVersion() + 1));
      fixture.exchange(mutate(messages.request(api.key(), version, i)));
    }
  }

  private byte[] mutate(byte[] request) {
    ByteBuffer bytes = ByteBuffer.wrap(request);
    switch (random.nextInt(6)) {
      case 0 -> random.nextBytes(request);
      case 1 -> { // random bytes after a valid header
        byte[] noise = new byte[request.length - 12];
        random.nextBytes(noise);
        bytes.put(12, noise);
      }
      case 2 -> { // a huge length or count at a random position
        int position = 8 + random.nextInt(request.length - 11);
        bytes.putInt(position, random.nextBoolean() ? Integer.MAX_VALUE : random.nextInt());
      }
      case 3 -> bytes.putInt(0, random.nextInt(2 * request.length));
      case 4 -> bytes.put(4 + random.nextInt(request.length - 4), (byte) 0xff);
      default -> {
        for (int i = random.nextInt(4); i >= 0; i--) {
          request[4 + random.nextInt(request.length - 4)] ^= (byte) (1 << random.nextInt(8));
        }
      }
    }
    return request;
  }

  /** Returns the used heap size after garbage collection. */
  static long usedHeapBytes() {
    System.gc();
    System.gc();
    Runtime runtime = Runtime.getRuntime();
    return runtime.totalMemory() - runtime.freeMemory();
  }
}
