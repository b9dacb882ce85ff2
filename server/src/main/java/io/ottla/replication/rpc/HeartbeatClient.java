package io.ottla.replication.rpc;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Sends heartbeats to the {@link HeartbeatService} of one node. Not thread-safe, except that any
 * thread may close it.
 *
 * <p>Invariant: each exchange reports a response or a failure to all of its participants, and a
 * failure to those of the previous exchange that it omits. A participant therefore needs no timer
 * of its own.
 */
public final class HeartbeatClient implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  /** Has at most one connection, because its calls are sequential. */
  private final PeerClient client;

  private final IncrementalMap responses = new IncrementalMap();
  private IncrementalMap requests = new IncrementalMap();
  private List<? extends HeartbeatParticipant> previousParticipants = List.of();

  /**
   * Creates a client that connects on first use. The parameters are those of {@link PeerClient}.
   */
  public HeartbeatClient(Supplier<InetSocketAddress> address, Optional<PeerTls> tls) {
    this.client = new PeerClient(address, tls, HeartbeatService.NAME);
  }

  /**
   * Sends one heartbeat, and blocks until the response arrives.
   *
   * @param nodeParts the parts for the node's {@link HeartbeatService.NodePartsHandler}
   * @return all parts of the response; duplicate one before consuming it
   * @throws CallRejectedException if the node is starting
   */
  public Map<String, ByteBuffer> exchange(
      Map<String, ByteBuffer> nodeParts, List<? extends HeartbeatParticipant> participants)
      throws IOException {
    replaceParticipants(participants);
    Map<String, ByteBuffer> request = new HashMap<>(nodeParts);
    List<HeartbeatParticipant.HeartbeatCall> calls = new ArrayList<>();
    for (HeartbeatParticipant participant : participants) {
      HeartbeatParticipant.HeartbeatCall call = participant.nextHeartbeatCall();
      calls.add(call);
      request.put(call.service(), call.request());
    }
    long sentNanos = System.nanoTime();
    Map<String, ByteBuffer> response;
    try {
      response = send(request);
    } catch (IOException e) {
      participants.forEach(participant -> participant.onHeartbeatFailure(e));
      throw e;
    }
    for (int i = 0; i < calls.size(); i++) {
      try {
        calls.get(i).callback().onResponse(part(response, calls.get(i).service()), sentNanos);
      } catch (IOException e) {
        participants.get(i).onHeartbeatFailure(e);
      }
    }
    return response;
  }

  private Map<String, ByteBuffer> send(Map<String, ByteBuffer> request) throws IOException {
    IncrementalMap session = requests;
    requests = new IncrementalMap(); // Starts over, unless this call succeeds.
    Frame frame = client.call(Frame.of(HeartbeatService.KIND, session.encode(request)), TIMEOUT);
    Map<String, ByteBuffer> response = responses.decode(frame.body());
    requests = session;
    return response;
  }

  private void replaceParticipants(List<? extends HeartbeatParticipant> participants) {
    if (participants.equals(previousParticipants)) {
      return;
    }
    for (HeartbeatParticipant previous : previousParticipants) {
      if (!participants.contains(previous)) {
        previous.onHeartbeatFailure(new IOException("the node is no longer at this address"));
      }
    }
    previousParticipants = List.copyOf(participants);
  }

  /**
   * Returns a view of one part of a request or response, which the caller may consume.
   *
   * @throws IOException if there is no such part
   */
  public static ByteBuffer part(Map<String, ByteBuffer> parts, String name) throws IOException {
    ByteBuffer part = parts.get(name);
    if (part == null) {
      throw new IOException("the heartbeat has no part named " + name);
    }
    return part.duplicate();
  }

  @Override
  public void close() {
    client.close();
  }
}
