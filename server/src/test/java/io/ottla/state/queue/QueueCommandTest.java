package io.ottla.state.queue;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckAndTake;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueCommand.QueueRules;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

class QueueCommandTest {
  /** The size of the fields after the acknowledgements, which begin with the take id. */
  private static final int TRAILER_BYTES = Integer.BYTES + 1;

  @Test
  void rejectsUnknownAckType() {
    var rules = new QueueRules(1_000, new RetryPolicy(1, 1000, 3_600_000), false, 0);
    int typePosition = AckAndTake.ofAcks(rules, List.of()).toBytes().length - TRAILER_BYTES;
    byte[] bytes = AckAndTake.ofAcks(rules, List.of(new Ack(AckType.ACCEPT, 1, 0, 1))).toBytes();
    bytes[typePosition] = -1;

    assertThatThrownBy(() -> QueueCommand.read(ByteBuffer.wrap(bytes)))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("invalid AckType: unknown constant");
  }

  @Test
  void rejectsATakeWithoutAnId() {
    var rules = new QueueRules(1_000, RetryPolicy.DEFAULT, false, 0);
    ByteBuffer bytes = ByteBuffer.wrap(Takes.of(rules, 7, 1, List.of()).toBytes());
    bytes.putInt(bytes.limit() - TRAILER_BYTES, 0);

    assertThatThrownBy(() -> QueueCommand.read(bytes))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("a take needs a positive id");
  }
}
