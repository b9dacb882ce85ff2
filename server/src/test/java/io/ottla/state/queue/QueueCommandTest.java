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
  @Test
  void rejectsUnknownAckType() {
    var rules = new QueueRules(1_000, new RetryPolicy(1, 1000, 3_600_000), false);
    int typePosition = new AckAndTake(rules, 0, 0, false, List.of()).toBytes().length;
    byte[] bytes =
        new AckAndTake(rules, 0, 0, false, List.of(new Ack(AckType.ACCEPT, 1, 0, 1))).toBytes();
    bytes[typePosition] = -1;

    assertThatThrownBy(() -> QueueCommand.read(ByteBuffer.wrap(bytes)))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("unknown ack type");
  }
}
