package io.ottla.state.queue;

import java.io.ByteArrayInputStream;
import java.io.DataInput;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * A change of one queue in one partition. Immutable. Its bytes are its kind, and then its
 * components in their order, as {@link DataOutputStream} writes them.
 */
public sealed interface QueueCommand {
  /** Begins at an offset. A state that exists stays as it is, unless this is a reset. Kind 1. */
  record Open(long offset, boolean isReset) implements QueueCommand {}

  /** Forgets the state. Kind 2. */
  record Close() implements QueueCommand {}

  /**
   * Applies acks, and then gives up to {@code maxEvents} events to a lease. Kind 3.
   *
   * @param again whether the lease gets only the events that it has already, if there are any
   */
  record Work(QueueRules rules, long lease, int maxEvents, boolean again, List<Ack> acks)
      implements QueueCommand {}

  /**
   * The settings by which one change is decided. They travel in the entry, so all replicas use the
   * same.
   *
   * @param room the most events that may be unfinished after a delivery, and the most dead letters
   */
  record QueueRules(int leaseMs, int maxDeliveries, boolean ordered, int room) {}

  /**
   * A verdict on those events of {@code [first, end)} that the lease has. Dead letters have the
   * lease 0.
   *
   * @param delayMs when released events are due again, or {@link #BACK_OFF}
   * @param reason what the events show if they die
   */
  record Ack(Verdict verdict, long lease, long first, long end, long delayMs, String reason) {
    /** Stands for a delay of one second that doubles with each delivery, up to an hour. */
    public static final long BACK_OFF = -1;

    public Ack(Verdict verdict, long lease, long first, long end) {
      this(verdict, lease, first, end, 0, "");
    }
  }

  /**
   * The things that an ack can say. Entries have their places in this list, so add only at the end.
   */
  enum Verdict {
    ACCEPT,
    RELEASE,
    REJECT,
    RENEW,
    /** The events have not reached the worker, so their delivery does not count. */
    UNDO,
    /** The log has no events at these offsets any more. */
    SKIP,
    REDRIVE,
    DISCARD;

    private static final List<Verdict> BY_CODE = List.of(values());
  }

  default byte[] toBytes() {
    return QueueTable.bytesOf(
        out -> {
          switch (this) {
            case Open open -> {
              out.writeByte(1);
              out.writeLong(open.offset());
              out.writeBoolean(open.isReset());
            }
            case Close _ -> out.writeByte(2);
            case Work work -> write(work, out);
          }
        });
  }

  private static void write(Work work, DataOutputStream out) throws IOException {
    out.writeByte(3);
    out.writeInt(work.rules().leaseMs());
    out.writeInt(work.rules().maxDeliveries());
    out.writeBoolean(work.rules().ordered());
    out.writeInt(work.rules().room());
    out.writeLong(work.lease());
    out.writeInt(work.maxEvents());
    out.writeBoolean(work.again());
    out.writeInt(work.acks().size());
    for (Ack ack : work.acks()) {
      out.writeByte(Verdict.BY_CODE.indexOf(ack.verdict()));
      out.writeLong(ack.lease());
      out.writeLong(ack.first());
      out.writeLong(ack.end());
      out.writeLong(ack.delayMs());
      out.writeUTF(ack.reason());
    }
  }

  /** Reads what {@link #toBytes} has returned. */
  static QueueCommand read(ByteBuffer bytes) throws IOException {
    byte[] copy = new byte[bytes.remaining()];
    bytes.get(bytes.position(), copy);
    DataInput in = new DataInputStream(new ByteArrayInputStream(copy));
    return switch (in.readByte()) {
      case 1 -> new Open(in.readLong(), in.readBoolean());
      case 2 -> new Close();
      case 3 -> {
        var rules = new QueueRules(in.readInt(), in.readInt(), in.readBoolean(), in.readInt());
        yield new Work(rules, in.readLong(), in.readInt(), in.readBoolean(), readAcks(in));
      }
      default -> throw new IOException("change of a queue of an unknown kind: kind=" + copy[0]);
    };
  }

  private static List<Ack> readAcks(DataInput in) throws IOException {
    List<Ack> acks = new ArrayList<>();
    for (int left = in.readInt(); left > 0; left--) {
      Verdict verdict = Verdict.BY_CODE.get(in.readByte());
      acks.add(
          new Ack(
              verdict, in.readLong(), in.readLong(), in.readLong(), in.readLong(), in.readUTF()));
    }
    return acks;
  }
}
