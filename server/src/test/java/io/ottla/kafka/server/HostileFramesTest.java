package io.ottla.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.kafka.handler.cluster.AutoTopicCreation;
import io.ottla.kafka.request.Api;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Sends requests with random mistakes, and random bytes. {@code ottla.kafka.frames} is their
 * number, and {@code ottla.seed} repeats a run.
 */
@Isolated("it measures the heap")
class HostileFramesTest {
  private static final int FRAMES = Integer.getInteger("ottla.kafka.frames", 20_000);
  private static final long SEED = Long.getLong("ottla.seed", System.nanoTime());
  private static final long MOST_HEAP_BYTES = 16 << 20;

  private final Random random = new Random(SEED);
  private final RandomMessages messages = new RandomMessages(random);

  @Test
  void noFrameBreaksAnythingOrLeavesMemoryTaken() {
    try (TestService service = new TestService(TestService.everything())) {
      byte[] healthy = messages.request(ApiKeys.API_VERSIONS, (short) 0, 1);
      byte[] answer = service.answerTo(healthy);
      send(service, 1_000);
      long heapBefore = heapBytes();

      send(service, FRAMES);

      assertThat(service.memory.reservedBytes()).as("seed %d", SEED).isZero();
      assertThat(service.answerTo(healthy)).as("seed %d", SEED).isEqualTo(answer);
      assertThat(heapBytes() - heapBefore).as("heap, seed %d", SEED).isLessThan(MOST_HEAP_BYTES);
    }
  }

  private void send(TestService service, int frames) {
    List<Api<?>> apis =
        List.copyOf(ApiTable.ofThisServer(AutoTopicCreation.createsNothing()).all());
    for (int i = 0; i < frames; i++) {
      Api<?> api = apis.get(random.nextInt(apis.size()));
      short version = (short) (api.lowest() + random.nextInt(api.highest() - api.lowest() + 1));
      service.answerTo(mutated(messages.request(api.key(), version, i)));
    }
  }

  private byte[] mutated(byte[] request) {
    ByteBuffer bytes = ByteBuffer.wrap(request);
    switch (random.nextInt(6)) {
      case 0 -> random.nextBytes(request);
      case 1 -> { // random behind a right head
        byte[] noise = new byte[request.length - 12];
        random.nextBytes(noise);
        bytes.put(12, noise);
      }
      case 2 -> { // a huge length or count somewhere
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

  /** Returns the size of everything that is still in use. */
  static long heapBytes() {
    System.gc();
    System.gc();
    Runtime runtime = Runtime.getRuntime();
    return runtime.totalMemory() - runtime.freeMemory();
  }
}
