package io.ottla.state.webhook;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.queue.QueueTable.QueueKey;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that the log of webhook attempts stays within its bounds. */
class AttemptTableTest {
  private static final UUID TOPIC = new UUID(1, 2);
  private static final long LIMIT_BYTES = 20_000;

  private final AttemptTable table = new AttemptTable(() -> LIMIT_BYTES);

  @Test
  void logKeepsItsNewestAttemptsOnce() {
    for (int offset = 0; offset < 1000; offset++) {
      table.add(key(0, 1), 1, attempt(offset, 0));
      table.add(key(0, 1), 1, attempt(offset, 0));
    }

    int capacity = AttemptLog.MAX_BYTES / attempt(0, 0).toBytes().length;
    var all =
        new AttemptQuery(
            Optional.empty(), OptionalLong.empty(), Optional.empty(), Optional.empty(), 1000);
    assertThat(table.query(List.of(key(0, 1)), all).newest().reversed())
        .extracting(match -> match.attempt().offset())
        .isEqualTo(LongStream.range(1000L - capacity, 1000).boxed().toList());
  }

  @Test
  void pagesOmitNoAttemptThatEndedAtTheSameTimeAsAnother() {
    List<QueueKey> keys = List.of(key(0, 1), key(1, 1));
    keys.forEach(key -> table.add(key, 1, attempt(7, 0)));

    var first = table.query(keys, AttemptQuery.LATEST).newest().getFirst();
    var after = AttemptQuery.AttemptPosition.parse(first.position().key());
    var rest =
        table.query(
            keys,
            new AttemptQuery(Optional.empty(), OptionalLong.empty(), Optional.empty(), after, 9));

    assertThat(first.partition()).isZero();
    assertThat(rest.newest()).extracting(AttemptQuery.AttemptMatch::partition).containsExactly(1);
  }

  @Test
  void ownerWithManyWebhooksDoesNotEvictAnother() {
    for (int offset = 0; offset < 100; offset++) {
      table.add(key(0, 0), 1, attempt(offset, 10));
    }

    for (int source = 1; source < 1000; source++) {
      table.add(key(0, source), 2, attempt(0, 100));
    }

    assertThat(table.query(List.of(key(0, 0)), AttemptQuery.LATEST).total()).isEqualTo(100);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void restartedReplicaStaysIdenticalAndWithinTheLimit(long seed) throws IOException {
    Random random = new Random(seed);
    AttemptTable restarted = new AttemptTable(() -> LIMIT_BYTES);
    for (int step = 0; step < 2000; step++) {
      Consumer<AttemptTable> operation = randomOperation(random, step);
      operation.accept(table);
      operation.accept(restarted);

      byte[] checkpoint = restarted.capture().get();
      assertThat(checkpoint).isEqualTo(table.capture().get()).hasSizeLessThan((int) LIMIT_BYTES);
      if (random.nextInt(20) == 0) {
        restarted = new AttemptTable(() -> LIMIT_BYTES);
        restarted.load(checkpoint);
      }
    }
  }

  private static Consumer<AttemptTable> randomOperation(Random random, int step) {
    QueueKey key = key(random.nextInt(3), random.nextInt(10));
    long owner = random.nextInt(3);
    LoggedAttempt attempt = attempt(step, 150 * random.nextInt(3));
    return switch (random.nextInt(100)) {
      case 0 -> replica -> replica.remove(key);
      case 1 -> replica -> replica.trim(TOPIC, key.partition(), step - 20L);
      case 2 -> replica -> replica.drop(TOPIC, key.partition());
      case 3 -> replica -> replica.splitOff(other -> other.partition() == key.partition());
      default -> replica -> replica.add(key, owner, attempt);
    };
  }

  private static QueueKey key(int partition, long source) {
    return new QueueKey(TOPIC, partition, source);
  }

  private static LoggedAttempt attempt(int offset, int responseChars) {
    return new LoggedAttempt(offset, offset, 200, 1, 1, 0, "", "é".repeat(responseChars));
  }
}
