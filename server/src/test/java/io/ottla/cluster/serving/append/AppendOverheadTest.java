package io.ottla.cluster.serving.append;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.security.authorization.Owner;
import io.ottla.state.datagroup.DataCommand.Append;
import io.ottla.state.datagroup.DataEntryCodec;
import io.ottla.state.producer.SequenceDedupToken;
import io.ottla.state.producer.SequenceDedupToken.Mark;
import io.ottla.state.producer.SequenceDedupToken.Partitioning;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class AppendOverheadTest {
  @Test
  void estimateCoversAnEntryWithTheLargestToken() {
    var owner = new Owner("x".repeat(Owner.MAX_CHARS));
    var token =
        new SequenceDedupToken(
            ProducerKey.ofHttp(1), 1, Mark.START, Mark.START, 1, owner, Partitioning.NONE);
    var append =
        new Append(new UUID(1, 1), 0, ByteBuffer.allocate(0), Optional.of(token), List.of());

    assertThat(DataEntryCodec.encode(List.of(append)).remaining())
        .isLessThanOrEqualTo(AccumulatorLimits.COMMAND_OVERHEAD_BYTES);
  }
}
