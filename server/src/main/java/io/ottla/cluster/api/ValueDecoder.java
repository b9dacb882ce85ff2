package io.ottla.cluster.api;

import io.ottla.content.filter.FilterThrottle;
import io.ottla.content.schema.ConversionLimits;
import io.ottla.content.schema.ParsedSchema;
import io.ottla.content.schema.SchemaViolationException;
import io.ottla.content.schema.WireFormat;
import io.ottla.platform.memory.DecodingMemory;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.schema.RegisteredSchema;
import io.ottla.state.schema.SchemaRegistry;
import io.ottla.storage.record.DecodedValue;
import io.ottla.storage.record.StoredRecord;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Decodes keys and values in Confluent's wire format to JSON, for one response or scan. Not
 * thread-safe.
 *
 * <h2>Invariants</h2>
 *
 * <ol>
 *   <li>A value is decoded if its schema was registered before it was committed, however stale this
 *       node's metadata is. An unknown id therefore waits for a read barrier. An instance waits
 *       only once, so records that were committed after its first use need {@link #resetBarrier}.
 *   <li>Nothing waits while it holds JSON that no reservation covers. Small results are produced
 *       after the last wait. All others exist only under a {@link DecodingMemory}, which ends when
 *       the reader's function returns. A reader that keeps one must have reserved memory of its own
 *       by then.
 * </ol>
 */
public final class ValueDecoder {
  /** The encoding of a key that is {@linkplain TextKeys#isPlain plain} UTF-8. */
  public static final int TEXT_KEY = 0;

  /** The encoding of any other key without a registered id, such as one of another registry. */
  public static final int BINARY_KEY = -1;

  private static final long MAX_PARSED_BYTES = 32L << 20;

  /** Larger keys and values are unlikely to have a small result, and need many objects. */
  private static final int SMALL_PAYLOAD_BYTES = 16 * 1024;

  private final SchemaProvider provider;
  private final FilterThrottle throttle;
  private final SchemaLookup lookup;
  private boolean isRegistryCurrent;
  private boolean holdsMemory;

  /** Provides the schemas of a cluster. Thread-safe. */
  public interface SchemaProvider {
    /** Returns the latest locally known registry. Never blocks. */
    SchemaRegistry schemas();

    /** Blocks until {@link #schemas} has every change that was acknowledged before this call. */
    void awaitCurrentSchemas() throws LeaderCallException;
  }

  /**
   * Creates a decoder.
   *
   * @param throttle the caller's only throttle, which it must release after decoding
   */
  public ValueDecoder(SchemaProvider provider, FilterThrottle throttle) {
    this.provider = provider;
    this.throttle = throttle;
    this.lookup = new SchemaLookup(throttle);
  }

  /** Returns whether a key or value starts with what may be a schema id. */
  public static boolean isFramed(@Nullable ByteBuffer value) {
    return schemaIdOf(value) != 0;
  }

  /**
   * Returns the encoding of a key: the registered id with which it starts, or else {@link
   * #TEXT_KEY} or {@link #BINARY_KEY}.
   */
  public static int encodingOf(SchemaRegistry registry, ByteBuffer key) {
    int id = schemaIdOf(key);
    if (id != 0 && registry.schema(id).isPresent()) {
      return id;
    }
    String text = StandardCharsets.UTF_8.decode(key.duplicate()).toString();
    boolean isText = ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)).equals(key);
    return isText && TextKeys.isPlain(text) ? TEXT_KEY : BINARY_KEY;
  }

  /** Returns whether the key or the value {@link #isFramed}. */
  public static boolean hasFramedPart(StoredRecord record) {
    return isFramed(record.key()) || isFramed(record.value());
  }

  /** Makes the next unknown id wait for a new read barrier. Does not reset the parse limit. */
  public void resetBarrier() {
    isRegistryCurrent = false;
  }

  /** Returns a number that changes whenever decoding a record again may give another result. */
  public long revision() {
    return provider.schemas().revision();
  }

  /**
   * Returns whether the read should end with the events that it has. If they alternate between more
   * schemas than the cache holds, a schema is parsed for each of them.
   */
  public boolean isParseLimitReached() {
    return lookup.parsedBytes() > MAX_PARSED_BYTES;
  }

  /**
   * Applies a function to the record with its {@link StoredRecord#decodedKey} and {@link
   * StoredRecord#decoded} value. Leaves each of them unchanged if it is not framed or already
   * decoded, or if the registry has never been used. May block.
   *
   * @param isForFilter whether to reserve as {@link #decodeForFilter} does
   * @param mayConvert gets the maximum size of the JSON before a conversion that may wait for
   *     memory. It must not block
   * @param reader may wait for the throttle, but for nothing else, and must not decode
   * @return the reader's result, or empty if {@code mayConvert} refused
   * @throws LeaderCallException if an id is unknown and the metadata cannot be confirmed
   */
  public <T> Optional<T> decode(
      StoredRecord record,
      boolean isForFilter,
      LongPredicate mayConvert,
      Function<StoredRecord, Optional<T>> reader)
      throws LeaderCallException {
    PendingRecord pending = prepareForReader(record);
    long parsingBytes =
        isForFilter ? parsingBytes(record.readableKey()) + parsingBytes(record.readableValue()) : 0;
    StoredRecord small =
        parsingBytes == 0 && pending.mayBeSmall() ? tryConvertSmall(pending) : null;
    if (small != null) {
      return reader.apply(small);
    }
    long maxJsonBytes = pending.maxJsonBytes();
    return maxJsonBytes == 0 || mayConvert.test(maxJsonBytes)
        ? applyReserved(pending, parsingBytes, reader)
        : Optional.empty();
  }

  /**
   * Like {@link #decode}, but only for the parts that a filter needs, and also if the registry has
   * never been used. The reservation also covers the trees that are parsed from them, whether or
   * not they have a schema.
   */
  public <T> T decodeForFilter(
      StoredRecord record, boolean needsKey, boolean needsValue, Function<StoredRecord, T> reader)
      throws LeaderCallException {
    long parsingBytes =
        parsingBytes(needsKey ? record.readableKey() : null)
            + parsingBytes(needsValue ? record.readableValue() : null);
    PendingRecord pending = prepare(record, needsKey, needsValue);
    StoredRecord small =
        parsingBytes == 0 && pending.mayBeSmall() ? tryConvertSmall(pending) : null;
    return small != null ? reader.apply(small) : applyReserved(pending, parsingBytes, reader);
  }

  /**
   * Returns whether the running reader function holds a {@link DecodingMemory}. Other owners may be
   * waiting for it, so a function with many filters must then limit its time.
   */
  public boolean holdsMemory() {
    return holdsMemory;
  }

  private static long parsingBytes(@Nullable ByteBuffer text) {
    return text == null || text.remaining() <= ConversionLimits.SMALL_RESULT_BYTES
        ? 0
        : ConversionLimits.neededFor(text.remaining());
  }

  /**
   * Decodes all records or none, for a cache. Unlike {@link #decode}, it does not wait for memory.
   *
   * @param maxBytes the limit for the JSON and the errors of all records
   * @param reader gets the decoded records, or empty if they exceed that limit or the parse limit.
   *     It is not called if memory is lacking
   * @return the reader's result, or empty if it was not called
   */
  public <T> Optional<T> tryDecodeAll(
      List<StoredRecord> records, long maxBytes, Function<Optional<List<StoredRecord>>, T> reader)
      throws LeaderCallException {
    List<PendingRecord> pending = new ArrayList<>(records.size());
    long workingBytes = 0;
    for (StoredRecord record : records) {
      pending.add(prepareForReader(record));
      if (!pending.getLast().mayBeSmall()) {
        workingBytes = Math.max(workingBytes, pending.getLast().memoryBytes());
      }
    }
    try (var memory = DecodingMemory.tryReserve(maxBytes + workingBytes)) {
      return memory == null
          ? Optional.empty()
          : Optional.of(reader.apply(convertAll(pending, maxBytes)));
    }
  }

  private Optional<List<StoredRecord>> convertAll(List<PendingRecord> pending, long maxBytes) {
    List<StoredRecord> decoded = new ArrayList<>(pending.size());
    long decodedBytes = 0;
    for (PendingRecord next : pending) {
      StoredRecord record = next.mayBeSmall() ? tryConvertSmall(next) : convert(next);
      if (record == null) {
        return Optional.empty();
      }
      decoded.add(record);
      decodedBytes += sizeBytes(record.decodedKey()) + sizeBytes(record.decoded());
      if (decodedBytes > maxBytes || isParseLimitReached()) {
        return Optional.empty();
      }
    }
    return Optional.of(decoded);
  }

  /** Returns the size of the JSON or of the reason, which is zero for null. */
  public static int sizeBytes(@Nullable DecodedValue decoded) {
    return switch (decoded) {
      case null -> 0;
      case DecodedValue.AsJson asJson -> asJson.json().remaining();
      case DecodedValue.Failed failed -> failed.reason().length();
    };
  }

  /** A key or value whose schema is registered. */
  private record Part(
      String name, ByteBuffer payload, SchemaRegistry registry, RegisteredSchema schema) {
    int maxJsonBytes() {
      return ConversionLimits.maxResultBytes(payload.remaining());
    }
  }

  /** A record, and those of its parts that remain to be converted. */
  private record PendingRecord(StoredRecord record, @Nullable Part key, @Nullable Part value) {
    boolean mayBeSmall() {
      return (key == null || key.payload().remaining() <= SMALL_PAYLOAD_BYTES)
          && (value == null || value.payload().remaining() <= SMALL_PAYLOAD_BYTES);
    }

    long maxJsonBytes() {
      return (key == null ? 0L : key.maxJsonBytes()) + (value == null ? 0L : value.maxJsonBytes());
    }

    long memoryBytes() {
      return (key == null ? 0 : ConversionLimits.neededFor(key.maxJsonBytes()))
          + (value == null ? 0 : ConversionLimits.neededFor(value.maxJsonBytes()));
    }
  }

  /** Omits the errors while the registry has never been used, as the bytes may have no schema. */
  private PendingRecord prepareForReader(StoredRecord record) throws LeaderCallException {
    PendingRecord pending = prepare(record, /* needsKey= */ true, /* needsValue= */ true);
    return revision() == 0 ? new PendingRecord(record, null, null) : pending;
  }

  /** Finds the schemas of a record, which may need a read barrier. */
  private PendingRecord prepare(StoredRecord record, boolean needsKey, boolean needsValue)
      throws LeaderCallException {
    int keyId = needsKey && record.decodedKey() == null ? schemaIdOf(record.key()) : 0;
    int valueId = needsValue && record.decoded() == null ? schemaIdOf(record.value()) : 0;
    if (keyId == 0 && valueId == 0) {
      return new PendingRecord(record, null, null);
    }
    if (!isRegistryCurrent && (isUnknown(keyId) || isUnknown(valueId))) {
      throttle.release();
      provider.awaitCurrentSchemas();
      isRegistryCurrent = true;
    }
    SchemaRegistry registry = provider.schemas();
    Part key = find("key", record.key(), registry, keyId);
    Part value = find("value", record.value(), registry, valueId);
    return new PendingRecord(
        record.withDecoded(
            keyId != 0 && key == null ? notRegistered(keyId) : record.decodedKey(),
            valueId != 0 && value == null ? notRegistered(valueId) : record.decoded()),
        key,
        value);
  }

  /** Returns zero unless the bytes are framed. */
  private static int schemaIdOf(@Nullable ByteBuffer bytes) {
    return bytes == null ? 0 : Math.max(0, WireFormat.schemaId(bytes).orElse(0));
  }

  private boolean isUnknown(int id) {
    return id != 0 && provider.schemas().schema(id).isEmpty();
  }

  private static @Nullable Part find(
      String name, @Nullable ByteBuffer bytes, SchemaRegistry registry, int id) {
    RegisteredSchema schema = id == 0 ? null : registry.schema(id).orElse(null);
    return bytes == null || schema == null
        ? null
        : new Part(name, WireFormat.payload(bytes), registry, schema);
  }

  private static DecodedValue notRegistered(int id) {
    return new DecodedValue.Failed(
        "schema " + id + " is not registered", /* isRegistered= */ false);
  }

  private <T> T applyReserved(
      PendingRecord pending, long parsingBytes, Function<StoredRecord, T> reader) {
    try (var _ = reserve(parsingBytes + pending.memoryBytes())) {
      holdsMemory = true;
      return reader.apply(convert(pending));
    } finally {
      holdsMemory = false;
    }
  }

  /** Returns with a permit of the throttle, since the caller is about to do a lot of work. */
  private DecodingMemory reserve(long bytes) {
    DecodingMemory memory = DecodingMemory.reserve(bytes);
    throttle.beforeEvaluating(bytes);
    return memory;
  }

  /**
   * Waits for both schemas, and then converts without waiting.
   *
   * @return null if a result is not small, or if the key's schema has left the cache meanwhile
   */
  private @Nullable StoredRecord tryConvertSmall(PendingRecord pending) {
    Part key = pending.key();
    Part value = pending.value();
    DecodedValue decodedKey = pending.record().decodedKey();
    DecodedValue decoded = pending.record().decoded();
    if (key != null) {
      var _ = lookup.acquireResult(key.registry(), key.schema(), 0);
    }
    if (value != null) {
      var schema = lookup.acquireResult(value.registry(), value.schema(), 0);
      decoded = toJson(value, schema, ParsedSchema::toSmallJson);
      if (decoded == null) {
        return null;
      }
    }
    if (key != null) {
      ServiceResult<ParsedSchema> schema = lookup.find(key.schema());
      decodedKey = schema == null ? null : toJson(key, schema, ParsedSchema::toSmallJson);
      if (decodedKey == null) {
        return null;
      }
    }
    return key == null && value == null
        ? pending.record()
        : pending.record().withDecoded(decodedKey, decoded);
  }

  /** Requires a reservation of {@link PendingRecord#memoryBytes}. */
  private StoredRecord convert(PendingRecord pending) {
    StoredRecord record = pending.record();
    return record.withDecoded(
        pending.key() == null ? record.decodedKey() : convert(pending.key()),
        pending.value() == null ? record.decoded() : convert(pending.value()));
  }

  private @Nullable DecodedValue convert(Part part) {
    return toJson(
        part,
        lookup.acquireResult(part.registry(), part.schema(), part.maxJsonBytes()),
        (schema, payload) -> Optional.of(schema.toJson(payload)));
  }

  private interface Conversion {
    Optional<byte[]> apply(ParsedSchema schema, ByteBuffer payload) throws SchemaViolationException;
  }

  /** Returns null if the conversion has no result. */
  private static @Nullable DecodedValue toJson(
      Part part, ServiceResult<ParsedSchema> schema, Conversion conversion) {
    int id = part.schema().id();
    try {
      return switch (schema) {
        case ServiceResult.Ok<ParsedSchema>(ParsedSchema parsed) ->
            conversion
                .apply(parsed, part.payload())
                .map(json -> new DecodedValue.AsJson(id, ByteBuffer.wrap(json).asReadOnlyBuffer()))
                .orElse(null);
        case ServiceResult.Rejected<ParsedSchema>(ServiceError error) ->
            failure(part, error.detail());
      };
    } catch (SchemaViolationException e) {
      return failure(part, e.getMessage());
    }
  }

  private static DecodedValue failure(Part part, @Nullable String cause) {
    String reason =
        "the "
            + part.name()
            + " cannot be decoded with schema "
            + part.schema().id()
            + ": "
            + cause;
    return new DecodedValue.Failed(ServiceError.abbreviate(reason), /* isRegistered= */ true);
  }
}
