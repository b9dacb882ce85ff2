package io.ottla.cluster.forwarding;

import io.ottla.cluster.forwarding.LeaderRpc.ProposalResponse;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.rpc.RpcCodec;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.queue.DeliveryRange;
import io.ottla.state.queue.QueueResult.AckAndTakeResult;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes the outcome of a forwarded proposal. It is binary if all commands are publishes and takes
 * with their usual results, and otherwise a {@link ProposalResponse} in JSON. Stateless.
 *
 * <pre>{@code
 * outcome:  JSON u8 | value of RpcCodec
 *           BINARY u8 | index i64 | result*
 * result:   APPENDED u8 | base offset i64 | append time i64
 *           TAKEN u8 | settled events i64 | range count i32 | range*
 * range:    first i64 | end i64 | deliveries i32 | due time i64 | lease i64
 * }</pre>
 */
final class OutcomeCodec {
  private static final byte JSON = 0;
  private static final byte BINARY = 1;
  private static final byte APPENDED = 1;
  private static final byte TAKEN = 2;

  private OutcomeCodec() {}

  static byte[] encode(ProposalOutcome outcome) throws IOException {
    var bytes = new ByteArrayOutputStream(256);
    var out = new DataOutputStream(bytes);
    if (!tryWriteBinary(outcome, out)) {
      bytes.reset();
      out.writeByte(JSON);
      out.write(RpcCodec.encodeResponse(ProposalResponse.of(outcome)));
    }
    return bytes.toByteArray();
  }

  private static boolean tryWriteBinary(ProposalOutcome outcome, DataOutputStream out)
      throws IOException {
    if (!(outcome instanceof ProposalOutcome.Applied(long index, List<?> results))) {
      return false;
    }
    out.writeByte(BINARY);
    out.writeLong(index);
    for (Object result : results) {
      if (result instanceof CommandResult.Appended(long baseOffset, long appendTimeMs)) {
        out.writeByte(APPENDED);
        out.writeLong(baseOffset);
        out.writeLong(appendTimeMs);
      } else if (result instanceof CommandResult.QueueOutcome(AckAndTakeResult taken)
          && taken.staleAcks().isEmpty()
          && taken.expedited().isEmpty()
          && !taken.isSuspect()) {
        write(taken, out);
      } else {
        return false;
      }
    }
    return true;
  }

  /** Leased ranges have no reason. */
  private static void write(AckAndTakeResult taken, DataOutputStream out) throws IOException {
    out.writeByte(TAKEN);
    out.writeLong(taken.settledEvents());
    out.writeInt(taken.delivered().size());
    for (DeliveryRange range : taken.delivered()) {
      out.writeLong(range.first());
      out.writeLong(range.end());
      out.writeInt(range.deliveries());
      out.writeLong(range.dueMs());
      out.writeLong(range.lease());
    }
  }

  /**
   * Decodes and consumes the output of {@link #encode}.
   *
   * @throws IOException if the input is truncated or malformed
   */
  static ProposalOutcome decode(ByteBuffer in) throws IOException {
    try {
      byte format = in.get();
      return switch (format) {
        case JSON -> RpcCodec.decodeResponse(ProposalResponse.class, in).toOutcome();
        case BINARY -> new ProposalOutcome.Applied(in.getLong(), readResults(in));
        default -> throw new IOException("unknown format of an outcome: format=" + format);
      };
    } catch (BufferUnderflowException e) {
      throw new IOException("the outcome is truncated", e);
    }
  }

  private static List<CommandResult> readResults(ByteBuffer in) throws IOException {
    List<CommandResult> results = new ArrayList<>();
    while (in.hasRemaining()) {
      byte kind = in.get();
      results.add(
          switch (kind) {
            case APPENDED -> new CommandResult.Appended(in.getLong(), in.getLong());
            case TAKEN ->
                new CommandResult.QueueOutcome(
                    new AckAndTakeResult(
                        in.getLong(), List.of(), readRanges(in), List.of(), false));
            default -> throw new IOException("unknown kind of a result: kind=" + kind);
          });
    }
    return results;
  }

  private static List<DeliveryRange> readRanges(ByteBuffer in) {
    List<DeliveryRange> ranges = new ArrayList<>();
    for (int remaining = in.getInt(); remaining > 0; remaining--) {
      ranges.add(
          new DeliveryRange(
              in.getLong(), in.getLong(), in.getInt(), in.getLong(), in.getLong(), ""));
    }
    return ranges;
  }
}
