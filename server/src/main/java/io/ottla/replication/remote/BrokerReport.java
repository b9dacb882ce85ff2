package io.ottla.replication.remote;

import io.ottla.replication.api.ReplicaStatus;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;

/**
 * The state of a broker, as it tells it to the other machines. Immutable.
 *
 * <h2>Bytes</h2>
 *
 * <pre>{@code
 * stopping u8 | count i32, then per replica:
 *   group i32 | running u8 | applied i64 | committed i64 | term i64 | leader u8 | up to date u8
 *   | stalled utf
 * }</pre>
 *
 * @param stopping whether the broker is about to end in good order
 * @param replicas the status of each replica, by group
 */
record BrokerReport(boolean stopping, Map<Integer, ReplicaStatus> replicas) {
  /** The report of a broker that cannot be asked. */
  static final BrokerReport NONE = new BrokerReport(false, Map.of());

  BrokerReport {
    replicas = Map.copyOf(replicas);
  }

  byte[] toBytes() throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(bytes);
    out.writeBoolean(stopping);
    out.writeInt(replicas.size());
    for (Map.Entry<Integer, ReplicaStatus> each : replicas.entrySet()) {
      ReplicaStatus status = each.getValue();
      out.writeInt(each.getKey());
      out.writeBoolean(status.running());
      out.writeLong(status.appliedIndex());
      out.writeLong(status.commitIndex());
      out.writeLong(status.term());
      out.writeBoolean(status.leaderReady());
      out.writeBoolean(status.upToDate());
      out.writeUTF(status.stalled());
    }
    return bytes.toByteArray();
  }

  static BrokerReport parse(byte[] bytes) throws IOException {
    DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
    boolean stopping = in.readBoolean();
    Map<Integer, ReplicaStatus> replicas = new HashMap<>();
    for (int left = in.readInt(); left > 0; left--) {
      replicas.put(
          in.readInt(),
          new ReplicaStatus(
              in.readBoolean(),
              in.readLong(),
              in.readLong(),
              in.readLong(),
              in.readBoolean(),
              in.readBoolean(),
              in.readUTF()));
    }
    return new BrokerReport(stopping, replicas);
  }
}
