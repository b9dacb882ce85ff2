package io.ottla.replication.remote;

import io.ottla.replication.api.ReplicaStatus;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The status that a broker reports to other nodes. Immutable.
 *
 * <h2>Format</h2>
 *
 * <pre>{@code
 * declines leadership u8 | low on space u8 | broken links u8 | count i32, then per replica:
 *   group i32 | running u8 | applied i64 | committed i64 | term i64 | leader u8 | up to date u8
 *   | count u8, then per stalled operation: name utf
 * }</pre>
 *
 * @param declinesLeadership whether the broker is shutting down, or its node cannot serve clients
 * @param lowOnSpace whether the broker's disk is below its reserve
 * @param brokenLinkCount the number of running nodes that the broker's node cannot call, or that
 *     cannot call it
 * @param replicas the status of each replica, by group number
 */
record BrokerReport(
    boolean declinesLeadership,
    boolean lowOnSpace,
    int brokenLinkCount,
    Map<Integer, ReplicaStatus> replicas) {
  /** The report assumed for an unreachable broker. */
  static final BrokerReport NONE = new BrokerReport(false, false, 0, Map.of());

  BrokerReport {
    replicas = Map.copyOf(replicas);
  }

  byte[] toBytes() throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(bytes);
    out.writeBoolean(declinesLeadership);
    out.writeBoolean(lowOnSpace);
    out.writeByte(brokenLinkCount);
    out.writeInt(replicas.size());
    for (Map.Entry<Integer, ReplicaStatus> entry : replicas.entrySet()) {
      ReplicaStatus status = entry.getValue();
      out.writeInt(entry.getKey());
      out.writeBoolean(status.running());
      out.writeLong(status.appliedIndex());
      out.writeLong(status.commitIndex());
      out.writeLong(status.term());
      out.writeBoolean(status.leaderReady());
      out.writeBoolean(status.upToDate());
      out.writeByte(status.stalledOperations().size());
      for (String operation : status.stalledOperations()) {
        out.writeUTF(operation);
      }
    }
    return bytes.toByteArray();
  }

  /** Parses the remaining bytes without consuming them. */
  static BrokerReport parse(ByteBuffer buffer) throws IOException {
    byte[] bytes = new byte[buffer.remaining()];
    buffer.get(buffer.position(), bytes);
    DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
    boolean declinesLeadership = in.readBoolean();
    boolean lowOnSpace = in.readBoolean();
    int brokenLinkCount = in.readUnsignedByte();
    Map<Integer, ReplicaStatus> replicas = new HashMap<>();
    for (int remaining = in.readInt(); remaining > 0; remaining--) {
      replicas.put(
          in.readInt(),
          new ReplicaStatus(
              in.readBoolean(),
              in.readLong(),
              in.readLong(),
              in.readLong(),
              in.readBoolean(),
              in.readBoolean(),
              readStalledOperations(in)));
    }
    return new BrokerReport(declinesLeadership, lowOnSpace, brokenLinkCount, replicas);
  }

  private static List<String> readStalledOperations(DataInputStream in) throws IOException {
    List<String> operations = new ArrayList<>();
    for (int remaining = in.readUnsignedByte(); remaining > 0; remaining--) {
      operations.add(in.readUTF());
    }
    return List.copyOf(operations);
  }
}
