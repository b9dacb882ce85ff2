package io.ottla.cluster.maintenance.scan;

import io.ottla.cluster.api.ValueDecoder;
import io.ottla.cluster.api.ValueDecoder.SchemaProvider;
import io.ottla.cluster.maintenance.scan.QueueFilters.CompiledRules;
import io.ottla.content.filter.EventContent;
import io.ottla.content.filter.Filter;
import io.ottla.content.filter.FilterThrottle;
import io.ottla.state.queue.BacklogRun;
import io.ottla.state.queue.Scan;
import io.ottla.state.queue.Scan.Match;
import io.ottla.state.queue.Scan.QueueMatches;
import io.ottla.state.queue.ScanTable.Request;
import io.ottla.storage.record.DueTime;
import io.ottla.storage.record.StoredRecord;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * A pass that collects the matches of many queues, up to a bounded number.
 *
 * <p>A queue leaves the pass early if it has no space for more matches, or if its owner has
 * exceeded the {@link PassQuota}. The pass skips the offsets that no remaining queue needs.
 */
final class ScanPass extends LogPass {
  /** These bound the size of the command, by its matches and by the queues that it lists. */
  private static final int MAX_MATCHES = 20_000;

  private static final int MAX_QUEUES = 5000;

  private final String topic;
  private final QueueFilters filters;
  private final List<Request> requests;
  private final long attachedFrom;
  private final LongPredicate isAttached;
  private final FilterThrottle throttle = new FilterThrottle();
  private final ValueDecoder valueDecoder;

  /** The requests that have not left the pass, by source id. */
  private final Map<Long, OpenRequest> openRequests = new HashMap<>();

  /** The offsets at which queues have left the pass. */
  private final Map<Long, Long> endOffsets = new HashMap<>();

  /** Caches {@link #isAttached}, which takes a lock. */
  private final Map<Long, Boolean> attached = new HashMap<>();

  private final Map<Long, List<Match>> matches = new LinkedHashMap<>();

  private int matchCount;

  /** A request, and the number of further matches for which its queue has space. */
  private static final class OpenRequest {
    final long fromOffset;
    final BacklogRun run;
    long space;

    OpenRequest(Request request) {
      this.fromOffset = request.fromOffset();
      this.run = new BacklogRun(request.keysWithBacklog()::contains);
      this.space = request.maxMatches();
    }
  }

  /**
   * Creates a pass.
   *
   * @param attachedFrom the offset from which the attached queues take part
   * @param isAttached tests a source id. If the answer has changed since the plan, apply ignores
   *     the affected results
   */
  ScanPass(
      String topic,
      SchemaProvider schemas,
      QueueFilters filters,
      List<Request> requests,
      long attachedFrom,
      LongPredicate isAttached,
      PassQuota quota) {
    super(quota);
    this.topic = topic;
    this.valueDecoder = new ValueDecoder(schemas, throttle);
    this.filters = filters;
    this.requests = requests;
    this.attachedFrom = attachedFrom;
    this.isAttached = isAttached;
    for (Request request : requests) {
      openRequests.put(request.queue().sourceId(), new OpenRequest(request));
      attached.put(request.queue().sourceId(), false);
    }
  }

  @Override
  boolean isSatisfied() {
    return matchCount >= MAX_MATCHES
        || matches.size() >= MAX_QUEUES
        || (openRequests.isEmpty() && nextOffset < attachedFrom);
  }

  @Override
  void onRecord(StoredRecord record) throws IOException {
    throttle.beforeEvaluating(new EventContent(topic, record));
    valueDecoder.decodeForFilter(
        record,
        filters.usesKey(),
        filters.usesValue(),
        decoded -> {
          examine(decoded.offset(), decoded);
          return true;
        });
  }

  @Override
  void onCorrupt(long offset) {
    examine(offset, null);
  }

  @Override
  void afterRead() {
    throttle.release();
  }

  /**
   * A corrupt event, whose record is null, might have matched any queue. So might an undecodable
   * one.
   */
  private void examine(long offset, @Nullable StoredRecord record) {
    EventContent event = record == null ? null : new EventContent(topic, record);
    boolean isUndecodable = event != null && event.isUndecodable();
    int openBefore = openRequests.size();
    quota.startEvent(valueDecoder.holdsMemory());
    for (CompiledRules queue : filters.candidates(isUndecodable ? null : event)) {
      if (!takesPart(queue.sourceId(), offset)) {
        continue;
      }
      if (quota.isExceeded(queue.owner())) {
        leave(queue.sourceId(), offset);
        continue;
      }
      Filter filter = queue.filter();
      if (filter == null || event == null || admits(queue, filter, event, offset)) {
        add(queue.sourceId(), toMatch(offset, record, queue.rules().orderedByKey()));
      }
    }
    quota.countEvent();
    nextOffset = offset + 1;

    if (openRequests.size() < openBefore && !openRequests.isEmpty()) {
      skipToNextQueue();
    }
  }

  private void skipToNextQueue() {
    long neededFrom = attachedFrom;
    for (OpenRequest request : openRequests.values()) {
      neededFrom = Math.min(neededFrom, request.fromOffset);
    }
    nextOffset = Math.clamp(neededFrom, nextOffset, endOffset);
  }

  /** Ends a queue's part in the pass, with its matches complete below an offset. */
  private void leave(long sourceId, long offset) {
    openRequests.remove(sourceId);
    attached.put(sourceId, false);
    endOffsets.put(sourceId, offset);
    matches.putIfAbsent(sourceId, List.of());
  }

  private boolean takesPart(long sourceId, long offset) {
    OpenRequest request = openRequests.get(sourceId);
    return request != null
        ? offset >= request.fromOffset
        : offset >= attachedFrom && attached.computeIfAbsent(sourceId, isAttached::test);
  }

  /** Returns whether an event matches. Adds a dead letter if the filter fails on it. */
  private boolean admits(CompiledRules queue, Filter filter, EventContent event, long offset) {
    throttle.beforeEvaluating(event);
    long startNanos = quota.nowNanos();
    Filter.Verdict verdict = filter.evaluate(event);
    if (verdict == Filter.Verdict.NO_MATCH && event.isUndecodable()) {
      verdict = filter.evaluateWithoutUndecodable(event);
    }
    if (verdict == Filter.Verdict.ERROR) {
      add(queue.sourceId(), new Match(offset, Scan.NO_KEY, filters.failureOf(filter, event)));
    }
    quota.charge(queue.owner(), startNanos);
    return verdict == Filter.Verdict.MATCH;
  }

  private static Match toMatch(long offset, @Nullable StoredRecord record, boolean needsKey) {
    if (record == null) {
      return new Match(offset, Scan.NO_KEY, Scan.CORRUPT);
    }
    long keyHash = needsKey ? Scan.hashKey(record.key()) : Scan.NO_KEY;
    return new Match(offset, keyHash, Math.max(0, DueTime.of(record.headers())));
  }

  private void add(long sourceId, Match match) {
    matches.computeIfAbsent(sourceId, _ -> new ArrayList<>()).add(match);
    matchCount++;
    OpenRequest request = openRequests.get(sourceId);
    if (request != null && !request.run.tryExtend(match) && --request.space <= 0) {
      leave(sourceId, match.offset() + 1);
    }
  }

  /**
   * Returns the result for each queue that has a match or has left, and for each request that the
   * pass reached.
   */
  List<QueueMatches> matches() {
    for (Request request : requests) {
      if (request.fromOffset() <= nextOffset) {
        matches.putIfAbsent(request.queue().sourceId(), List.of());
      }
    }
    List<QueueMatches> results = new ArrayList<>();
    matches.forEach((sourceId, ofQueue) ->
        results.add(
            new QueueMatches(
                sourceId, endOffsets.getOrDefault(sourceId, nextOffset), ofQueue, List.of())));
    return results;
  }
}
