package io.ottla.service.produce;

import io.ottla.cluster.api.SchemaLookup;
import io.ottla.content.filter.FilterThrottle;
import io.ottla.content.schema.ParsedSchema;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.schema.RegisteredSchema;
import io.ottla.state.schema.SchemaRegistry;
import java.util.HashSet;
import java.util.Set;

/**
 * Limits the parsing that one request can cause despite {@link SchemaOrder}. A batch can name
 * thousands of large schemas, and a Kafka request can have thousands of batches. Sizes are those of
 * {@link ParsedSchema#weightBytes}. Not thread-safe.
 *
 * <p>Invariant: a final error depends only on the batch. An error that depends on the cache or on
 * the request's other batches is retriable. For that retry to succeed, the limit per batch counts
 * every parse that the sorted order needs with an empty cache.
 *
 * <p>A write may use 256 MiB of distinct schemas per batch, and 512 MiB of parsing per request.
 * Reads have no such budget: a read or a listing of jobs ends early after it has parsed 32 MiB, and
 * a queue's scan and a resend check their time limits after each event. Two submitted schemas are
 * checked at a time, and a waiting request refers to parsed schemas only weakly.
 */
public final class SchemaBudget {
  private static final long MAX_BATCH_BYTES = 256L << 20;

  private final long maxBatchBytes;
  private final long maxParsedBytes;
  private final FilterThrottle throttle = new FilterThrottle();
  private final SchemaLookup lookup = new SchemaLookup(throttle);
  private final Set<Integer> countedIds = new HashSet<>();
  private long batchBytes;

  /** Creates a budget for 256 MiB of distinct schemas per batch, and 512 MiB of cache misses. */
  public SchemaBudget() {
    this(MAX_BATCH_BYTES, 2 * MAX_BATCH_BYTES);
  }

  SchemaBudget(long maxBatchBytes, long maxParsedBytes) {
    this.maxBatchBytes = maxBatchBytes;
    this.maxParsedBytes = maxParsedBytes;
  }

  FilterThrottle throttle() {
    return throttle;
  }

  void beginBatch() {
    batchBytes = 0;
  }

  /** Called for each separately sorted part of a batch, which may parse its schemas again. */
  void beginSortedPart() {
    countedIds.clear();
  }

  /**
   * Like {@link SchemaLookup#acquire}, but fails with {@code BATCH_TOO_LARGE} or {@code OVERLOADED}
   * if earlier calls have exceeded a limit.
   */
  ParsedSchema acquire(SchemaRegistry registry, RegisteredSchema schema, int valueBytes) {
    boolean isNew = !countedIds.contains(schema.id());
    if (isNew && batchBytes > maxBatchBytes) {
      throw new ServiceException(
          ErrorCode.BATCH_TOO_LARGE,
          "the schemas of these events need more than %s MiB when parsed: use fewer in one batch"
              .formatted(maxBatchBytes >> 20));
    }
    if (lookup.parsedBytes() > maxParsedBytes) {
      throw ServiceError.of(
              ErrorCode.OVERLOADED,
              "too many schemas had to be parsed for this request: retry, or send fewer events")
          .retrySoon()
          .exception();
    }
    countedIds.add(schema.id());
    ParsedSchema parsed = lookup.acquire(registry, schema, valueBytes);
    if (isNew) {
      batchBytes += parsed.weightBytes();
    }
    return parsed;
  }
}
