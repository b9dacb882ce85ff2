package io.ottla.state.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.codec.BinaryWriter;
import io.ottla.state.queue.DueIndex.Position;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class DueIndexTest {
  private final long seed = Seeds.current();
  private final SplittableRandom random = new SplittableRandom(seed);

  @Test
  void agreesWithListAcrossChunksRemovalsAndRestores() throws IOException {
    DueIndex index = new DueIndex();
    List<Position> model = new ArrayList<>();
    long offset = 0;
    for (int round = 0; round < 20; round++) {
      for (int i = 0; i < 3000; i++) {
        offset += random.nextInt(9000) == 0 ? 2_000_000 : random.nextInt(1, 3);
        model.add(new Position(random.nextInt(1000), offset));
        index.add(offset, model.getLast().dueMs());
      }
      long dueByMs = random.nextInt(1000);
      index.removeIf(dueByMs, entry -> entry.offset() % 7 != 0);
      model.removeIf(entry -> entry.dueMs() <= dueByMs && entry.offset() % 7 != 0);
      byte[] checkpoint = BinaryWriter.encode(index::writeTo);
      index = DueIndex.readFrom(ByteBuffer.wrap(checkpoint));

      assertThat(index.heapBytes()).as("seed %d", seed).isEqualTo(10L * model.size());
      for (int i = 0; i < 20; i++) {
        compareRandomQuery(index, model);
      }
    }
  }

  private void compareRandomQuery(DueIndex index, List<Position> model) {
    Position after = model.get(random.nextInt(model.size()));
    long from = model.get(random.nextInt(model.size() / 2)).offset();
    long to = model.get(random.nextInt(model.size())).offset();
    List<Position> matches =
        model.stream()
            .filter(entry -> entry.isAfter(after) && from <= entry.offset() && entry.offset() < to)
            .toList();

    assertThat(index.countAfter(after, from, to)).as("seed %d", seed).isEqualTo(matches.size());
    assertThat(index.lowestAfter(after, from, to))
        .as("seed %d", seed)
        .isEqualTo(matches.isEmpty() ? null : matches.getFirst());
    assertThat(index.earliestAfter(after, from, to))
        .as("seed %d", seed)
        .isEqualTo(matches.stream().min(Comparator.comparingLong(Position::dueMs)).orElse(null));
  }
}
