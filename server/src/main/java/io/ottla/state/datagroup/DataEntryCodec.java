package io.ottla.state.datagroup;

import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.BinaryWriter;
import io.ottla.platform.codec.CorruptEntryException;
import io.ottla.platform.codec.Kind;
import io.ottla.platform.codec.RecordCodecs;
import io.ottla.platform.codec.StandardCodecs;
import io.ottla.state.datagroup.DataCommand.Padding;
import io.ottla.state.producer.IdDedupToken;
import io.ottla.state.producer.IdWindow;
import io.ottla.state.webhook.LoggedAttempt;
import io.ottla.storage.log.RetainedOffsets;
import io.ottla.storage.record.Delay;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Serializes a list of commands as the payload of a data group's journal entry. Stateless.
 *
 * <pre>{@code
 * byte version = 2 | int count | count × DataCommand
 * }</pre>
 *
 * {@link RecordCodecs} derives the format of the commands, and the golden file {@code
 * derived-formats.txt} spells it out. The journal's checksum covers the payload.
 */
public final class DataEntryCodec {
  /** The footprint of a command, and of a segment or queue state that it may create. */
  private static final int COMMAND_HEAP_BYTES = 768;

  private static final byte VERSION = 2;
  private static final int HEADER_BYTES = 1 + Integer.BYTES;
  private static final byte PADDING = Padding.class.getAnnotation(Kind.class).value();

  /** Hand-written, because an append may have one for each event. */
  private static final BinaryCodec<Delay> DELAY =
      BinaryCodec.of(
          Delay.class,
          (delay, out) -> out.putInt(delay.first()).putInt(delay.end()).putLong(delay.dueMs()),
          in -> new Delay(in.getInt(), in.getInt(), in.getLong()));

  private static final BinaryCodec<DataCommand> COMMAND =
      RecordCodecs.of(
          DataCommand.class,
          DELAY,
          IdDedupToken.CODEC,
          IdWindow.Snapshot.CODEC,
          LoggedAttempt.CODEC,
          RetainedOffsets.CODEC,
          BinaryCodec.of(
              Padding.class,
              (padding, out) -> out.putInt(padding.sizeBytes()).skip(padding.sizeBytes()),
              in -> new Padding(StandardCodecs.readSlice(in).remaining())));

  private DataEntryCodec() {}

  /** Returns the encoded size of a command. */
  public static int sizeBytes(DataCommand command) {
    return COMMAND.sizeBytes(command);
  }

  /** Returns the number of bytes that delays add to an append. */
  public static int sizeBytes(List<Delay> delays) {
    return delays.size() * (2 * Integer.BYTES + Long.BYTES);
  }

  /** Encodes commands as an entry payload, without changing the positions of their buffers. */
  public static ByteBuffer encode(List<? extends DataCommand> commands) {
    return ByteBuffer.wrap(
        BinaryWriter.encode(out -> {
          out.putByte(VERSION).putInt(commands.size());
          commands.forEach(command -> COMMAND.write(command, out));
        }));
  }

  /**
   * Decodes an entry payload. Record batches are returned as slices of {@code payload} and are not
   * validated.
   *
   * @throws CorruptEntryException if the payload is malformed or has an unsupported version
   */
  public static List<DataCommand> decode(ByteBuffer payload) throws CorruptEntryException {
    ByteBuffer in = payload.duplicate();
    if (in.remaining() < HEADER_BYTES) {
      throw new CorruptEntryException("entry is truncated");
    }
    byte version = in.get();
    if (version != VERSION) {
      throw new CorruptEntryException("unsupported entry version: version=" + version);
    }
    List<DataCommand> commands = new ArrayList<>();
    for (int left = StandardCodecs.readCount(in, COMMAND_HEAP_BYTES); left > 0; left--) {
      commands.add(COMMAND.read(in));
    }
    if (in.hasRemaining()) {
      throw new CorruptEntryException("entry has trailing bytes: bytes=" + in.remaining());
    }
    return commands;
  }

  /** Returns whether a well-formed payload consists of one {@link Padding} command. */
  static boolean isPadding(ByteBuffer payload) {
    int start = payload.position();
    return payload.getInt(start + 1) == 1 && payload.get(start + HEADER_BYTES) == PADDING;
  }
}
