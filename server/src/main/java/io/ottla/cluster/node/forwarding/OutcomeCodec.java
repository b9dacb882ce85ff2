package io.ottla.cluster.node.forwarding;

import io.ottla.cluster.node.forwarding.LeaderRpc.ProposalResponse;
import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.BinaryWriter;
import io.ottla.platform.codec.Kind;
import io.ottla.platform.codec.RecordCodecs;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.rpc.RpcCodec;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.queue.DeliveryRange;
import io.ottla.state.queue.QueueResult.AckAndTakeResult;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes the outcome of a forwarded proposal. It is binary if all commands are publishes and takes
 * with their usual results, and otherwise a {@link ProposalResponse} in JSON. Stateless.
 *
 * <pre>{@code
 * byte JSON | value of RpcCodec
 * byte BINARY | BinaryOutcome
 * }</pre>
 */
final class OutcomeCodec {
  private static final byte JSON = 0;
  private static final byte BINARY = 1;
  private static final BinaryCodec<BinaryOutcome> CODEC =
      RecordCodecs.of(BinaryOutcome.class, DeliveryRange.LEASED_CODEC);

  private record BinaryOutcome(long index, List<UsualResult> results) {}

  private sealed interface UsualResult {}

  @Kind(1)
  private record Appended(CommandResult.Appended result) implements UsualResult {}

  @Kind(2)
  private record Taken(AckAndTakeResult result) implements UsualResult {}

  private OutcomeCodec() {}

  static byte[] encode(ProposalOutcome outcome) throws IOException {
    if (outcome instanceof ProposalOutcome.Applied(long index, List<?> results)) {
      List<UsualResult> usual = new ArrayList<>();
      for (Object result : results) {
        if (result instanceof CommandResult.Appended appended) {
          usual.add(new Appended(appended));
        } else if (result instanceof CommandResult.QueueOutcome(AckAndTakeResult taken)
            && taken.expedited().isEmpty()) {
          usual.add(new Taken(taken));
        }
      }
      if (usual.size() == results.size()) {
        var binary = new BinaryOutcome(index, usual);
        return BinaryWriter.encode(out -> CODEC.write(binary, out.putByte(BINARY)));
      }
    }
    byte[] json = RpcCodec.encodeResponse(ProposalResponse.of(outcome));
    return ByteBuffer.allocate(1 + json.length).put(JSON).put(json).array();
  }

  /**
   * Decodes the output of {@link #encode}.
   *
   * @throws IOException if the input is truncated or malformed
   */
  static ProposalOutcome decode(ByteBuffer in) throws IOException {
    if (!in.hasRemaining()) {
      throw new IOException("the outcome is truncated");
    }
    byte format = in.get();
    return switch (format) {
      case JSON -> RpcCodec.decodeResponse(ProposalResponse.class, in).toOutcome();
      case BINARY -> {
        BinaryOutcome binary = CODEC.decode(in);
        yield new ProposalOutcome.Applied(
            binary.index(), binary.results().stream().map(OutcomeCodec::toResult).toList());
      }
      default -> throw new IOException("unknown format of an outcome: format=" + format);
    };
  }

  private static CommandResult toResult(UsualResult usual) {
    return switch (usual) {
      case Appended appended -> appended.result();
      case Taken taken -> new CommandResult.QueueOutcome(taken.result());
    };
  }
}
