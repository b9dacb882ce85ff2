package io.ottla.service.queue;

import io.ottla.cluster.api.LeaderCallException;
import io.ottla.cluster.api.ValueDecoder;
import io.ottla.cluster.api.ValueDecoder.SchemaProvider;
import io.ottla.content.filter.EventContent;
import io.ottla.content.filter.Filter;
import io.ottla.content.filter.Filter.Verdict;
import io.ottla.content.filter.FilterThrottle;
import io.ottla.content.filter.ReadFilter;
import io.ottla.service.fetch.reader.RecordCollector;
import io.ottla.storage.record.StoredRecord;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.function.Function;

/**
 * Evaluates a queue's filter for one request. The readers of all partitions share an instance, and
 * thus its limit on parsing schemas. Not thread-safe.
 */
final class JobMatcher {
  private final FilterThrottle throttle = new FilterThrottle();
  private final ValueDecoder decoder;

  JobMatcher(SchemaProvider schemas) {
    this.decoder = new ValueDecoder(schemas, throttle);
  }

  /** Called for each page of jobs, because its records may have newer schemas. */
  void beginPage() {
    decoder.resetBarrier();
  }

  /** Returns whether the request must not examine further jobs. */
  boolean isLimitReached() {
    return decoder.isParseLimitReached();
  }

  /** Returns whether a read by a key would find a record. May block. */
  boolean hasKey(ByteBuffer key, StoredRecord record) throws LeaderCallException {
    ReadFilter read = ReadFilter.NONE.withKey(Optional.of(key));
    try {
      return decoder.decodeForFilter(
          record, read.usesKey(), /* needsValue= */ false, read::matchesKey);
    } finally {
      throttle.release();
    }
  }

  /** Returns whether a record matches. May block. */
  boolean matches(Filter filter, String topic, StoredRecord record) throws LeaderCallException {
    return verdict(filter, record, event -> filter.evaluate(new EventContent(topic, event)))
        == Verdict.MATCH;
  }

  /** Like {@link #matches}, but false if the match depends on a part that cannot be decoded. */
  boolean matchesDecoded(Filter filter, String topic, StoredRecord record)
      throws LeaderCallException {
    return verdict(
            filter,
            record,
            event -> filter.evaluateWithoutUndecodable(new EventContent(topic, event)))
        == Verdict.MATCH;
  }

  private Verdict verdict(
      Filter filter, StoredRecord record, Function<StoredRecord, Verdict> evaluation)
      throws LeaderCallException {
    throttle.beforeEvaluating(RecordCollector.sizeBytes(record));
    try {
      return decoder.decodeForFilter(record, filter.usesKey(), filter.usesValue(), evaluation);
    } finally {
      throttle.release();
    }
  }
}
