package io.ottla.state.group.classic;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.Seeds;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;
import org.apache.kafka.common.protocol.MessageUtil;
import org.junit.jupiter.api.Test;

class ProtocolMetadataTest {
  @Test
  void returnsTheOriginalBytesWhateverTheOrderOfTheTopics() {
    Seeds.tryEach(
        200,
        seed -> {
          var random = new Random(seed);
          List<String> topics =
              IntStream.range(0, random.nextInt(6)).mapToObj(_ -> "é" + random.nextInt(9)).toList();
          byte[] bytes = subscription(topics, random.nextInt(20));
          if (random.nextBoolean()) {
            bytes[random.nextInt(bytes.length)] ^= 1;
          }

          ProtocolMetadata metadata = ProtocolMetadata.of(ByteBuffer.wrap(bytes), topics);

          assertThat(metadata.toBytes()).isEqualTo(bytes);
          assertThat(metadata.uncut().toBytes()).isEqualTo(bytes);
          assertThat(metadata.topics())
              .isSorted()
              .doesNotHaveDuplicates()
              .hasSameElementsAs(topics);
        });
  }

  @Test
  void sortedTopicsTakeNoBytesAndOthersTwoEach() {
    int withoutTopics = subscription(List.of(), 10).length - Integer.BYTES;

    assertThat(unsharedBytes(List.of("first", "second", "third"))).isEqualTo(withoutTopics);
    assertThat(unsharedBytes(List.of("third", "first", "second"))).isEqualTo(withoutTopics + 6);
  }

  private static int unsharedBytes(List<String> topics) {
    return ProtocolMetadata.of(ByteBuffer.wrap(subscription(topics, 10)), topics).unsharedBytes();
  }

  private static byte[] subscription(List<String> topics, int userDataBytes) {
    var subscription =
        new ConsumerProtocolSubscription()
            .setTopics(topics)
            .setUserData(ByteBuffer.allocate(userDataBytes));
    return MessageUtil.toVersionPrefixedBytes((short) 3, subscription);
  }
}
