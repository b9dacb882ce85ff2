package io.ottla.service.produce;

import com.google.common.base.Suppliers;
import io.ottla.cluster.api.TopicResolver.TopicRef;
import io.ottla.cluster.api.ValueDecoder;
import io.ottla.cluster.append.Event;
import io.ottla.content.schema.ParsedSchema;
import io.ottla.content.schema.QuickValidation;
import io.ottla.content.schema.SchemaViolationException;
import io.ottla.content.schema.WireFormat;
import io.ottla.platform.memory.FairPermits;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Owner;
import io.ottla.service.produce.SchemaOrder.Failure;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.SchemaValidation;
import io.ottla.state.schema.RegisteredSchema;
import io.ottla.state.schema.SchemaRegistry;
import io.ottla.storage.record.BatchPatch;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.DecodedSize;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.record.RecordScanner;
import io.ottla.storage.record.StoredRecord;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Applies a topic's {@link SchemaValidation} to the values of one request, or of one chunk of an
 * upload. Methods may block. Not thread-safe.
 *
 * <p>Invariant: clients do not retry a rejected value, so it is rejected only by metadata that a
 * read barrier has confirmed. If the barrier fails, the error is retriable.
 */
final class ValueValidator {
  /**
   * Bounds the memory of decompressed batches, and of sorting large ones. These permits are
   * separate from the buffers of {@link BatchValidator}, so that a costly schema does not delay
   * topics without validation.
   */
  private static final FairPermits MEMORY_PERMITS =
      new FairPermits(
          Math.clamp(
              Runtime.getRuntime().maxMemory() / 16 / DecodedSize.MAX_BYTES,
              1,
              Runtime.getRuntime().availableProcessors()));

  /** The most records that are sorted by schema at once. Each needs 20 bytes. */
  private static final int MAX_SORTED_RECORDS = 256 * 1024;

  private static final int MAX_RECORDS_WITHOUT_PERMIT = 4096;

  private final TopicRef ref;
  private final Owner principal;
  private final SchemaRejections rejections;
  private final SchemaBudget budget;
  private SchemaRegistry registry;
  private SchemaValidation mode;

  /** The view from which the two fields above were taken. Waiting requests must not retain it. */
  private WeakReference<ClusterView> view = new WeakReference<>(null);

  /** The schema of the previous value, and the id or {@link Event#NO_SCHEMA} that selected it. */
  private @Nullable Selected selected;

  /** How a valid value must be stored, so that all deserializers can read it. */
  private enum Storage {
    UNCHANGED,
    WITH_MESSAGE_INDEX
  }

  private record Selected(int requestedId, RegisteredSchema schema) {
    int id() {
      return schema.id();
    }
  }

  private interface Conversion<T> {
    T apply(ParsedSchema schema) throws SchemaViolationException;
  }

  ValueValidator(TopicRef ref, Owner principal, SchemaRejections rejections, SchemaBudget budget) {
    this.ref = ref;
    this.principal = principal;
    this.rejections = rejections;
    this.budget = budget;
    this.registry = ref.cluster().schemas();
    this.mode = ref.topic().config().schemaValidation();
  }

  /** Adopts the latest local metadata, and returns whether it may have changed. */
  private boolean refresh() {
    ClusterView latest = ref.cluster().view();
    if (view.refersTo(latest)) {
      return false;
    }
    view = new WeakReference<>(latest);
    registry = latest.schemas();
    mode = latest.topic(ref.topic().id()).orElse(ref.topic()).config().schemaValidation();
    selected = null;
    return true;
  }

  /** Returns whether the event needs {@link #prepare}. */
  boolean appliesTo(Event event) {
    refresh();
    return mode != SchemaValidation.OFF || event.schemaId() != Event.NO_SCHEMA;
  }

  /**
   * Validates and encodes events of one cluster that have passed {@link EventRules}.
   *
   * @param validatorAt returns the validator for the topic of the event at an index
   */
  static ValidPrefix<Event> prepare(
      List<Event> events, IntFunction<ValueValidator> validatorAt, EncodingBudget encoding) {
    Supplier<Boolean> barrier =
        Suppliers.memoize(() -> validatorAt.apply(0).ref.cluster().awaitCurrentView());
    List<Event> prepared = new ArrayList<>(events);
    Optional<Failure> failure =
        SchemaOrder.firstFailure(
            events.size(),
            i -> validatorAt.apply(i).schemaIdOf(events.get(i)),
            i ->
                validatorAt
                    .apply(i)
                    .prepareEvent(events.get(i), barrier)
                    .then(encoding::reserve)
                    .map(event -> prepared.set(i, event)));
    failure.ifPresent(
        first -> validatorAt.apply(first.index()).recordViolation("http", first.error()));
    return new ValidPrefix<>(
        prepared.subList(0, failure.map(Failure::index).orElse(events.size())),
        failure.map(Failure::error));
  }

  private ServiceResult<Event> prepareEvent(Event event, Supplier<Boolean> barrier) {
    return appliesTo(event)
        ? confirmRejection(barrier, () -> check(event))
        : ServiceResult.ok(event);
  }

  /** Returns the id of the schema that the event needs if it is valid. */
  private int schemaIdOf(Event event) {
    ByteBuffer value = event.value();
    if (value == null || !appliesTo(event)) {
      return Event.NO_SCHEMA;
    }
    int id = WireFormat.schemaId(value).orElse(event.schemaId());
    return id != Event.NO_SCHEMA ? id : select(id).toOptional().map(Selected::id).orElse(id);
  }

  /**
   * Validates the values of a well-formed batch. A violation has the index of the first invalid
   * one.
   *
   * @return the batch to store instead, if values lack Protobuf's message indexes
   */
  ServiceResult<Optional<ByteBuffer>> validate(RecordBatch batch) {
    refresh();
    var result = confirmRejection(ref.cluster()::awaitCurrentView, () -> check(batch));
    if (result instanceof ServiceResult.Rejected<?> rejected) {
      recordViolation("kafka", rejected.error());
    }
    return result;
  }

  private <T> ServiceResult<T> confirmRejection(
      Supplier<Boolean> barrier, Supplier<ServiceResult<T>> check) {
    ServiceResult<T> result = check.get();
    if (!(result instanceof ServiceResult.Rejected<T>(ServiceError error))
        || error.code().retriable()) {
      return result;
    }
    if (!barrier.get()) {
      return ServiceResult.rejected(ref.cluster().staleViewError().notAppended());
    }
    return refresh() ? check.get() : result;
  }

  private void recordViolation(String protocol, ServiceError error) {
    if (error.code() == ErrorCode.SCHEMA_VIOLATION) {
      rejections.record(ref, protocol, principal, error);
    }
  }

  private ServiceResult<Event> check(Event event) {
    ByteBuffer value = event.value();
    boolean hasSchemaId = event.schemaId() != Event.NO_SCHEMA;
    boolean mayEncode =
        mode == SchemaValidation.FRAMED || (mode == SchemaValidation.OFF && hasSchemaId);
    // JSON never starts with the magic byte.
    boolean needsEncoding = mayEncode && value != null && WireFormat.schemaId(value).isEmpty();
    if (hasSchemaId && !needsEncoding) {
      return ServiceResult.rejected(
          ServiceError.invalid(
                  "schema_id",
                  "schema_id requires a JSON value, and a topic without schema_validation=plain")
              .notAppended());
    }
    if (value == null) {
      return ServiceResult.ok(event);
    }
    return needsEncoding
        ? select(event.schemaId()).then(schema -> encode(schema, event, value))
        : checkStored(value)
            .then(
                storage ->
                    storage == Storage.UNCHANGED
                        ? ServiceResult.ok(event)
                        : withValue(event, WireFormat.withFirstMessageIndex(value)));
  }

  private ServiceResult<Optional<ByteBuffer>> check(RecordBatch batch) {
    budget.beginBatch();
    boolean needsPermit =
        batch.compression() != Compression.NONE || batch.recordCount() > MAX_RECORDS_WITHOUT_PERMIT;
    try (var _ = needsPermit ? MEMORY_PERMITS.acquire() : null) {
      RecordScanner records = batch.scanner();
      var incomplete = new BitSet();
      for (int first = 0; first < batch.recordCount(); first += MAX_SORTED_RECORDS) {
        int count = Math.min(MAX_SORTED_RECORDS, batch.recordCount() - first);
        Failure failure = checkRecords(records, first, count, incomplete).orElse(null);
        if (failure != null) {
          return ServiceResult.rejected(failure.error().atIndex(first + failure.index()));
        }
      }
      if (incomplete.isEmpty()) {
        return ServiceResult.ok(Optional.empty());
      }
      return uncompressedBytes(batch) <= RecordBatch.MAX_BYTES
          ? addMessageIndexes(batch, incomplete)
          : violation(
              "a batch without Protobuf's message indexes is limited to 4 MiB uncompressed", "");
    } catch (CorruptBatchException e) {
      return violation("the batch cannot be read: " + e.getMessage(), "");
    }
  }

  private static long uncompressedBytes(RecordBatch batch) throws CorruptBatchException {
    long sizeBytes = 0;
    for (RecordScanner records = batch.scanner(); records.next(); ) {
      sizeBytes += records.recordBytes();
    }
    return sizeBytes;
  }

  /**
   * Checks the scanner's next records, and marks those that lack message indexes as incomplete.
   *
   * @param first the index of the next record in its batch; a failure's index is relative to it
   */
  private Optional<Failure> checkRecords(
      RecordScanner records, int first, int count, BitSet incomplete) throws CorruptBatchException {
    budget.beginSortedPart();
    byte[][] arrays = new byte[count][];
    int[] starts = new int[count];
    int[] lengths = new int[count];
    var tombstones = new BitSet();
    for (int i = 0; i < count && records.next(); i++) {
      arrays[i] = records.array();
      starts[i] = records.valueStart();
      lengths[i] = records.valueEnd() - records.valueStart();
      tombstones.set(i, !records.hasValue());
    }
    IntFunction<ByteBuffer> values = i -> ByteBuffer.wrap(arrays[i], starts[i], lengths[i]).slice();
    return SchemaOrder.firstFailure(
        count,
        i -> WireFormat.schemaId(values.apply(i)).orElse(Event.NO_SCHEMA),
        i -> {
          ServiceResult<Storage> result =
              tombstones.get(i)
                  ? ServiceResult.ok(Storage.UNCHANGED)
                  : checkStored(values.apply(i));
          if (result instanceof ServiceResult.Ok<Storage>(Storage storage)) {
            incomplete.set(first + i, storage == Storage.WITH_MESSAGE_INDEX);
          }
          return result;
        });
  }

  private ServiceResult<Optional<ByteBuffer>> addMessageIndexes(
      RecordBatch batch, BitSet incomplete) throws CorruptBatchException {
    // The permit bounds the number of builders, each with a copy of its batch.
    budget.throttle().beforeConverting(batch.sizeBytes());
    try {
      var builder = new RecordBatchBuilder(batch.compression());
      RecordScanner records = batch.scanner();
      for (int index = 0; records.next(); index++) {
        StoredRecord record = records.record();
        ByteBuffer value =
            incomplete.get(index)
                ? WireFormat.withFirstMessageIndex(records.value())
                : record.value();
        if (!builder.hasSpaceFor(record.key(), value, record.headers())) {
          return violation("the batch is too large to add Protobuf's message indexes", "");
        }
        builder.append(record.timestampMs(), record.key(), value, record.headers());
      }
      ByteBuffer rebuilt = builder.buildSparse(builder.recordCount());
      BatchPatch.copyProducer(batch, rebuilt);
      return ServiceResult.ok(Optional.of(rebuilt));
    } finally {
      budget.throttle().release();
    }
  }

  /** Validates a value that the client has encoded. */
  private ServiceResult<Storage> checkStored(ByteBuffer value) {
    boolean isFramed = ValueDecoder.isFramed(value);
    return switch (mode) {
      case OFF -> ServiceResult.ok(Storage.UNCHANGED);
      case PLAIN ->
          isFramed
              ? violation(
                  "the value starts with a schema id, but the topic requires plain JSON", "")
              : select(Event.NO_SCHEMA)
                  .then(version -> convert(version, value, schema -> checkPlain(schema, value)));
      case FRAMED ->
          isFramed
              ? select(WireFormat.schemaId(value).orElseThrow())
                  .then(version -> convert(version, value, schema -> checkFramed(schema, value)))
              : violation(
                  "the value does not start with a schema id: use a schema registry serializer",
                  "");
    };
  }

  /** Returns the schema with the given id, or the subject's latest for {@link Event#NO_SCHEMA}. */
  private ServiceResult<Selected> select(int requestedId) {
    if (selected != null && selected.requestedId() == requestedId) {
      return ServiceResult.ok(selected);
    }
    return resolveId(requestedId)
        .map(
            id -> {
              selected = new Selected(requestedId, registry.schema(id).orElseThrow());
              return selected;
            });
  }

  private ServiceResult<Integer> resolveId(int requestedId) {
    if (mode == SchemaValidation.OFF) {
      return registry.schema(requestedId).isPresent()
          ? ServiceResult.ok(requestedId)
          : violation("schema " + requestedId + " is not registered", "");
    }
    String name = ref.topic().valueSubject();
    if (requestedId == Event.NO_SCHEMA) {
      return registry
          .subject(name)
          .latest()
          .map(version -> ServiceResult.ok(version.schemaId()))
          .orElseGet(() -> violation("subject " + name + " has no versions", ""));
    }
    return registry.subject(name).liveVersionOf(requestedId).isPresent()
        ? ServiceResult.ok(requestedId)
        : violation("subject " + name + " has no version with schema " + requestedId, "");
  }

  private static Storage checkPlain(ParsedSchema schema, ByteBuffer value)
      throws SchemaViolationException {
    schema.validate(value);
    return Storage.UNCHANGED;
  }

  private static Storage checkFramed(ParsedSchema schema, ByteBuffer value)
      throws SchemaViolationException {
    ByteBuffer payload = WireFormat.payload(value);
    if (schema.lacksMessageIndexes(payload)) {
      schema.validate(WireFormat.payload(WireFormat.withFirstMessageIndex(value)));
      return Storage.WITH_MESSAGE_INDEX;
    }
    schema.validate(payload);
    return Storage.UNCHANGED;
  }

  private ServiceResult<Event> encode(Selected version, Event event, ByteBuffer json) {
    return convert(version, json, schema -> WireFormat.frame(version.id(), schema.fromJson(json)))
        .then(framed -> withValue(event, ByteBuffer.wrap(framed)));
  }

  /** A value with expensive patterns is throttled like a large one. */
  private <T> ServiceResult<T> convert(
      Selected version, ByteBuffer value, Conversion<T> conversion) {
    try {
      return convertThrottled(
          version,
          value.remaining(),
          schema -> QuickValidation.attempt(() -> conversion.apply(schema)));
    } catch (QuickValidation.AbandonedException e) {
      return convertThrottled(version, RecordBatch.MAX_BYTES, conversion);
    }
  }

  private <T> ServiceResult<T> convertThrottled(
      Selected version, int valueBytes, Conversion<T> conversion) {
    try {
      return switch (budget.acquire(registry, version.schema(), valueBytes)) {
        case ServiceResult.Ok<ParsedSchema>(ParsedSchema schema) ->
            ServiceResult.ok(conversion.apply(schema));
        case ServiceResult.Rejected<ParsedSchema>(ServiceError error) ->
            error.code() == ErrorCode.INVALID_SCHEMA
                ? violation(error.detail(), "")
                : ServiceResult.rejected(error.notAppended());
      };
    } catch (SchemaViolationException e) {
      return violation(version, e);
    } finally {
      budget.throttle().release();
    }
  }

  private ServiceResult<Event> withValue(Event event, ByteBuffer value) {
    Event encoded = event.withEncodedValue(value);
    Optional<ServiceError> tooLarge = EventRules.validateSize(ref.topic(), encoded);
    return tooLarge.isEmpty()
        ? ServiceResult.ok(encoded)
        : ServiceResult.rejected(tooLarge.get().withContext("after encoding"));
  }

  private static <T> ServiceResult<T> violation(Selected version, SchemaViolationException cause) {
    return violation(
        "the value does not match schema " + version.id() + ": " + cause.getMessage(),
        cause.pointer());
  }

  private static <T> ServiceResult<T> violation(String detail, String pointer) {
    return ServiceResult.rejected(
        ServiceError.of(ErrorCode.SCHEMA_VIOLATION, detail)
            .inField("value")
            .with(new ErrorDetail.Pointer(pointer))
            .notAppended());
  }
}
