package io.ottla.cluster.forwarding;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.rpc.RpcRequest;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataCodec;
import io.ottla.state.metadata.MetadataStateMachine;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings a cluster's metadata to all nodes, of which only three have a replica. Each asks the
 * leader for the entries that it lacks, and applies them to its view. Thread-safe.
 */
final class MetadataFeed extends LeaderService {
  private static final Logger LOG = LoggerFactory.getLogger(MetadataFeed.class);
  private static final Duration PAUSE = Duration.ofMillis(20);

  /** A node that lacks an older or a larger entry gets the whole view. */
  private static final int KEPT_ENTRIES = 256;

  private static final int LARGEST_KEPT_BYTES = 4096;

  private final Supplier<ClusterView> view;
  private final Consumer<ClusterView> publish;

  /** The newest entries, by the index of the view to which each applies. */
  private final ConcurrentSkipListMap<Long, Entry> entries = new ConcurrentSkipListMap<>();

  /**
   * Requests the metadata entries that the caller lacks.
   *
   * @param known the last applied index that the caller has
   * @param waits whether to long-poll for a change; otherwise the leader confirms its leadership
   */
  @JsonTypeName("metadata_changes")
  private record MetadataChangesRequest(long known, boolean waits)
      implements RpcRequest<MetadataChanges> {}

  private record MetadataChanges(Optional<ByteBuffer> whole, List<Entry> entries) {}

  MetadataFeed(
      ForwardingReplicationGroup group, Supplier<ClusterView> view, Consumer<ClusterView> publish) {
    super(group);
    this.view = view;
    this.publish = publish;
    dispatcher.register(MetadataChangesRequest.class, this::changes);
  }

  /** Called by the apply thread, before the next view is published. */
  void applies(ClusterView before, Entry entry) {
    ByteBuffer payload = entry.payload();
    if (payload.remaining() <= LARGEST_KEPT_BYTES) {
      ByteBuffer own = ByteBuffer.allocate(payload.remaining()).put(payload.duplicate()).flip();
      entries.put(
          before.appliedIndex(), new Entry(entry.index(), entry.term(), entry.appendTimeMs(), own));
    }
    entries.headMap(entry.index() - KEPT_ENTRIES).clear();
  }

  /** Called after each change of the view or of a leader. */
  synchronized void wake() {
    notifyAll();
  }

  @Override
  ProposalOutcome takeRound(long term, ByteBuffer payload) {
    return group
        .submit(term, payload)
        .copy()
        .completeOnTimeout(
            new ProposalOutcome.Unknown("not committed in time"), 10, TimeUnit.SECONDS)
        .join();
  }

  private MetadataChanges changes(MetadataChangesRequest request)
      throws IOException, InterruptedException {
    if (request.waits()) {
      awaitAfter(request.known());
    } else {
      requireProof();
    }
    ClusterView now = view.get();
    List<Entry> lacking = new ArrayList<>();
    for (long index = request.known();
        index < now.appliedIndex();
        index = lacking.getLast().index()) {
      Entry next = entries.get(index);
      if (next == null) {
        return new MetadataChanges(
            Optional.of(ByteBuffer.wrap(MetadataCodec.encodeView(now))), List.of());
      }
      lacking.add(next);
    }
    return new MetadataChanges(Optional.empty(), lacking);
  }

  private synchronized void awaitAfter(long index) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + LeaderRpc.WAIT.toNanos();
    while (view.get().appliedIndex() <= index
        && group.ledHere().isPresent()
        && deadlineNanos - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, deadlineNanos - System.nanoTime());
    }
  }

  /** Returns whether the view has all that was confirmed before this call. */
  boolean prove() {
    return group.provesLead(System.nanoTime(), true) || fetch(false);
  }

  /**
   * Waits a while for the next change at another node, and takes it. The pause lets changes gather.
   */
  void follow() throws InterruptedException {
    Thread.sleep(fetch(true) ? PAUSE : PAUSE.multipliedBy(10));
  }

  private boolean fetch(boolean waits) {
    LeaderClient line = group.line().orElse(null);
    if (line == null) {
      return false;
    }
    try {
      ClusterView next = view.get();
      var changes = line.sendUnthrottled(new MetadataChangesRequest(next.appliedIndex(), waits));
      if (changes.whole().isPresent()) {
        byte[] whole = new byte[changes.whole().get().remaining()];
        changes.whole().get().get(whole);
        next = MetadataCodec.decodeView(whole);
      }
      for (Entry entry : changes.entries()) {
        next = MetadataStateMachine.applyToView(next, entry);
      }
      publish.accept(next);
      return true;
    } catch (IOException e) {
      LOG.debug("the metadata's leader does not answer", e);
      return false;
    }
  }
}
