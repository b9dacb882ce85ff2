package io.ottla.cluster.node.forwarding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.queue.DeliveryRange;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueResult.AckAndTakeResult;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

class OutcomeCodecTest {
  private static final CommandResult APPENDED = new CommandResult.Appended(1, 2);
  private static final List<DeliveryRange> RANGES = List.of(new DeliveryRange(4, 5, 6, 7, 8, ""));
  private static final ProposalOutcome USUAL = applied(APPENDED, taken(List.of(), List.of()));

  /** A change of these bytes is a change of the inter-node protocol. */
  @Test
  void usualResultsAreBinary() throws IOException {
    byte[] encoded = OutcomeCodec.encode(USUAL);

    assertThat(HexFormat.of().formatHex(encoded))
        .isEqualTo(
            "01ffffffffffffffff00000002"
                + "0100000000000000010000000000000002"
                + "0200000000000000030000000000000001"
                + "000000000000000400000000000000050000000600000000000000070000000000000008"
                + "0000000000");
    assertThat(OutcomeCodec.decode(ByteBuffer.wrap(encoded))).isEqualTo(USUAL);
  }

  @Test
  void otherOutcomesLoseNothing() throws IOException {
    var stale = new Ack(AckType.ACCEPT, 1, 2, 3);
    for (ProposalOutcome outcome :
        List.of(
            applied(APPENDED, CommandResult.SEQUENCE_GAP),
            applied(APPENDED, taken(List.of(stale), List.of())),
            applied(taken(List.of(), RANGES)),
            new ProposalOutcome.NotAppended("no leader"),
            new ProposalOutcome.Unknown("timed out"))) {
      assertThat(OutcomeCodec.decode(ByteBuffer.wrap(OutcomeCodec.encode(outcome))))
          .isEqualTo(outcome);
    }
  }

  @Test
  void malformedOutcomeIsRejected() {
    for (String hex :
        List.of(
            "", "02", "01ff", "01ffffffffffffffff0000000103", "01ffffffffffffffff000000010100")) {
      assertThatThrownBy(() -> OutcomeCodec.decode(ByteBuffer.wrap(HexFormat.of().parseHex(hex))))
          .isInstanceOf(IOException.class);
    }
  }

  private static ProposalOutcome applied(CommandResult... results) {
    return new ProposalOutcome.Applied(-1, List.of(results));
  }

  private static CommandResult taken(List<Ack> staleAcks, List<DeliveryRange> expedited) {
    return new CommandResult.QueueOutcome(
        new AckAndTakeResult(3, staleAcks, RANGES, expedited, false));
  }
}
