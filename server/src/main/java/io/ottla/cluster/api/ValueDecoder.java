package io.ottla.cluster.api;

import io.ottla.content.filter.FilterThrottle;
import io.ottla.content.schema.ParsedSchema;
import io.ottla.content.schema.SchemaViolationException;
import io.ottla.content.schema.WireFormat;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.schema.RegisteredSchema;
import io.ottla.state.schema.SchemaRegistry;
import io.ottla.storage.record.DecodedValue;
import io.ottla.storage.record.StoredRecord;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Decodes keys and values in Confluent's wire format to JSON, for one response or scan. Not
 * thread-safe.
 *
 * <p>Invariant: a value is decoded if its schema was registered before it was committed, however
 * stale this node's metadata is. An unknown id therefore waits for a read barrier. An instance
 * waits only once, so records that were committed after its first use need {@link #resetBarrier}.
 */
public final class ValueDecoder {
  private static final long MAX_PARSED_BYTES = 32L << 20;

  private final SchemaProvider provider;
  private final FilterThrottle throttle;
  private final SchemaLookup lookup;
  private boolean isRegistryCurrent;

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
    return value != null && WireFormat.schemaId(value).orElse(0) > 0;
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
   * Returns the record with its {@link StoredRecord#decodedKey} and {@link StoredRecord#decoded}
   * value. Leaves each of them unchanged if it is not framed or already decoded, or if the registry
   * has never been used. May block.
   *
   * @throws LeaderCallException if an id is unknown and the metadata cannot be confirmed
   */
  public StoredRecord decode(StoredRecord record) throws LeaderCallException {
    return decode(record, /* needsKey= */ true, /* needsValue= */ true);
  }

  /** Like {@link #decode(StoredRecord)}, but only for the parts that a filter needs. */
  public StoredRecord decode(StoredRecord record, boolean needsKey, boolean needsValue)
      throws LeaderCallException {
    DecodedValue key =
        needsKey && record.decodedKey() == null ? decodePart("key", record.key()) : null;
    DecodedValue value =
        needsValue && record.decoded() == null ? decodePart("value", record.value()) : null;
    return key == null && value == null
        ? record
        : record.withDecoded(
            key == null ? record.decodedKey() : key, value == null ? record.decoded() : value);
  }

  private @Nullable DecodedValue decodePart(String part, @Nullable ByteBuffer bytes)
      throws LeaderCallException {
    if (bytes == null || !isFramed(bytes)) {
      return null;
    }
    int id = WireFormat.schemaId(bytes).orElseThrow();
    if (!isRegistryCurrent && provider.schemas().schema(id).isEmpty()) {
      throttle.release();
      provider.awaitCurrentSchemas();
      isRegistryCurrent = true;
    }
    SchemaRegistry registry = provider.schemas();
    if (registry.revision() == 0) {
      return null;
    }
    Optional<RegisteredSchema> schema = registry.schema(id);
    if (schema.isEmpty()) {
      return new DecodedValue.Failed("schema " + id + " is not registered");
    }
    return switch (lookup.acquire(registry, schema.get(), bytes.remaining())) {
      case ServiceResult.Ok<ParsedSchema>(ParsedSchema parsed) -> toJson(parsed, id, part, bytes);
      case ServiceResult.Rejected<ParsedSchema>(ServiceError error) ->
          new DecodedValue.Failed(ServiceError.abbreviate(error.detail()));
    };
  }

  private static DecodedValue toJson(ParsedSchema schema, int id, String part, ByteBuffer bytes) {
    try {
      byte[] json = schema.toJson(WireFormat.payload(bytes));
      return new DecodedValue.AsJson(id, ByteBuffer.wrap(json).asReadOnlyBuffer());
    } catch (SchemaViolationException e) {
      return new DecodedValue.Failed(
          ServiceError.abbreviate(
              "the " + part + " does not match schema " + id + ": " + e.getMessage()));
    }
  }
}
