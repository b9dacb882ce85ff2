package io.ottla.service.produce;

import com.google.common.base.Suppliers;
import io.ottla.cluster.api.TopicResolver.TopicRef;
import io.ottla.cluster.api.ValueDecoder;
import io.ottla.cluster.serving.append.Event;
import io.ottla.content.schema.ConversionLimits;
import io.ottla.content.schema.ParsedSchema;
import io.ottla.content.schema.QuickValidation;
import io.ottla.content.schema.SchemaViolationException;
import io.ottla.content.schema.WireFormat;
import io.ottla.platform.memory.DecodingMemory;
import io.ottla.platform.memory.FairPermits;
import io.ottla.platform.memory.HeldBatches;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Owner;
import io.ottla.service.produce.SchemaOrder.Failure;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.SchemaValidation;
import io.ottla.state.metadata.Topic;
import io.ottla.state.schema.RegisteredSchema;
import io.ottla.state.schema.SchemaRegistry;
import io.ottla.storage.record.BatchPart;
import io.ottla.storage.record.BatchPatch;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.record.RecordScanner;
import io.ottla.storage.record.StoredRecord;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Applies a topic's {@link SchemaValidation} to the keys and values of one request, or of one chunk
 * of an upload. Methods may block. Not thread-safe.
 *
 * <p>Invariant: clients do not retry a rejected value, so it is rejected only by metadata that a
 * read barrier has confirmed. If the barrier fails, the error is retriable.
 */
final class ValueValidator {
  /**
   * Bounds the validations that hold a part of a batch while they wait for a processor or a schema.
   */
  private static final FairPermits MEMORY_PERMITS =
      new FairPermits(
          Math.min(HeldBatches.VALIDATIONS.permits(), Runtime.getRuntime().availableProcessors()));

  private static final int MAX_RECORDS_WITHOUT_PERMIT = 4096;

  private final TopicRef ref;
  private final Owner principal;
  private final Supplier<ClusterView> latestView;
  private final @Nullable SchemaRejections rejections;
  private final SchemaBudget budget;
  private SchemaRegistry registry;
  private SchemaValidation mode;
  private boolean validatesKeys;

  /** The view from which the three fields above were taken. Waiting requests must not retain it. */
  private WeakReference<ClusterView> view = new WeakReference<>(null);

  /** The schema of the previous value, and the id or {@link Event#NO_SCHEMA} that selected it. */
  private @Nullable Selected selected;

  /** How a valid value must be stored, so that all deserializers can read it. */
  private enum Storage {
    UNCHANGED,
    WITH_MESSAGE_INDEX
  }

  private enum Part {
    KEY,
    VALUE;

    String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  private record Selected(Part part, int requestedId, RegisteredSchema schema) {
    int id() {
      return schema.id();
    }
  }

  private interface Conversion<T> {
    T apply(ParsedSchema schema) throws SchemaViolationException;
  }

  ValueValidator(TopicRef ref, Owner principal, SchemaRejections rejections, SchemaBudget budget) {
    this(ref, ref.cluster()::view, principal, rejections, budget);
  }

  private ValueValidator(
      TopicRef ref,
      Supplier<ClusterView> latestView,
      Owner principal,
      @Nullable SchemaRejections rejections,
      SchemaBudget budget) {
    this.ref = ref;
    this.latestView = latestView;
    this.principal = principal;
    this.rejections = rejections;
    this.budget = budget;
    this.registry = ref.cluster().schemas();
    this.mode = ref.topic().config().schemaValidation();
  }

  /** Adopts the latest local metadata, and returns whether it may have changed. */
  private boolean refresh() {
    ClusterView latest = latestView.get();
    if (view.refersTo(latest)) {
      return false;
    }
    view = new WeakReference<>(latest);
    registry = latest.schemas();
    mode = latest.topic(ref.topic().id()).orElse(ref.topic()).config().schemaValidation();
    validatesKeys = mode.validatesKeys(registry, ref.topic().name());
    selected = null;
    return true;
  }

  /** Returns whether the event needs {@link #prepare}. */
  boolean appliesTo(Event event) {
    refresh();
    return mode != SchemaValidation.OFF || event.encoding().requiresSchema();
  }

  private boolean appliesTo(Part part, Event event) {
    return appliesTo(event)
        && (part == Part.VALUE || validatesKeys || event.encoding().requiresKeySchema());
  }

  /**
   * Validates and encodes events of one cluster that have passed {@link EventRules}.
   *
   * @param validatorAt returns the validator for the topic of the event at an index
   */
  static ValidPrefix<Event> prepare(
      List<Event> events, IntFunction<ValueValidator> validatorAt, EncodingBudget encoding) {
    return prepare(events, validatorAt, encoding, 0);
  }

  /** Like the other method, but skips up to {@code maxSkipped} events that are invalid. */
  static ValidPrefix<Event> prepare(
      List<Event> events,
      IntFunction<ValueValidator> validatorAt,
      EncodingBudget encoding,
      int maxSkipped) {
    Supplier<Boolean> barrier =
        Suppliers.memoize(() -> validatorAt.apply(0).ref.cluster().awaitCurrentView());
    List<Event> prepared = new ArrayList<>(events);
    SortedMap<Integer, ServiceError> skipped = new TreeMap<>();
    Optional<Failure> failure = Optional.empty();
    for (Part part : Part.values()) {
      IntConsumer check =
          i -> {
            if (skipped.containsKey(i)) {
              return;
            }
            try {
              prepared.set(
                  i, validatorAt.apply(i).preparePart(part, prepared.get(i), barrier, encoding));
            } catch (ServiceException e) {
              if (skipped.size() >= maxSkipped || !isCausedByEvent(e.error())) {
                throw e;
              }
              skipped.put(i, e.error());
            }
          };
      Optional<Failure> earlier = failure;
      failure =
          SchemaOrder.firstFailure(
                  earlier.map(Failure::index).orElse(events.size()),
                  i -> validatorAt.apply(i).schemaIdOf(part, events.get(i)),
                  check)
              .or(() -> earlier);
    }
    int length = failure.map(Failure::index).orElse(events.size());
    skipped.tailMap(length).clear();
    skipped.forEach((i, error) -> validatorAt.apply(i).recordViolation("http", error));
    failure.ifPresent(
        first -> validatorAt.apply(first.index()).recordViolation("http", first.error()));
    List<Event> valid = prepared.subList(0, length);
    skipped.reversed().keySet().forEach(i -> valid.remove(i.intValue()));
    return new ValidPrefix<>(valid, skipped, failure.map(Failure::error));
  }

  /**
   * Validates and encodes one event by the given metadata, which the caller has confirmed or is
   * planning. Records no rejection.
   */
  static Event prepareIn(ClusterView view, TopicRef ref, Owner principal, Event event) {
    var validator = new ValueValidator(ref, () -> view, principal, null, new SchemaBudget());
    var encoding = new EncodingBudget(MemoryReservation.unbounded());
    Event prepared = event;
    for (Part part : Part.values()) {
      prepared = validator.preparePart(part, prepared, () -> true, encoding);
    }
    return prepared;
  }

  private static boolean isCausedByEvent(ServiceError error) {
    return !error.code().retriable() && error.code() != ErrorCode.BATCH_TOO_LARGE;
  }

  private Event preparePart(
      Part part, Event event, Supplier<Boolean> barrier, EncodingBudget encoding) {
    if (!appliesTo(part, event)) {
      return event;
    }
    Event encoded =
        confirmRejection(barrier, () -> part == Part.KEY ? checkKey(event) : checkValue(event));
    return encoding.reserveBeyond(event.encodedHeapBytes(), encoded);
  }

  /** Returns the id of the schema that a part of the event needs if it is valid. */
  private int schemaIdOf(Part part, Event event) {
    ByteBuffer bytes = part == Part.KEY ? event.key() : event.value();
    if (bytes == null || !appliesTo(part, event)) {
      return Event.NO_SCHEMA;
    }
    int id =
        WireFormat.schemaId(bytes)
            .orElse(
                part == Part.KEY ? event.encoding().keySchemaId() : event.encoding().schemaId());
    return id != Event.NO_SCHEMA
        ? id
        : ServiceResult.of(() -> select(part, id)).toOptional().map(Selected::id).orElse(id);
  }

  /**
   * Validates the records of a well-formed batch. A violation has the index of the first invalid
   * one.
   *
   * @return the batch to store instead, if values lack Protobuf's message indexes
   */
  Optional<ByteBuffer> validate(RecordBatch batch) {
    refresh();
    try {
      return confirmRejection(ref.cluster()::awaitCurrentView, () -> check(batch));
    } catch (ServiceException e) {
      recordViolation("kafka", e.error());
      throw e;
    }
  }

  private <T> T confirmRejection(Supplier<Boolean> barrier, Supplier<T> check) {
    try {
      return check.get();
    } catch (ServiceException e) {
      if (e.code().retriable()) {
        throw e;
      }
      if (!barrier.get()) {
        throw ref.cluster().staleViewError().notAppended().exception();
      }
      if (!refresh()) {
        throw e;
      }
      return check.get();
    }
  }

  private void recordViolation(String protocol, ServiceError error) {
    if (rejections != null && error.code() == ErrorCode.SCHEMA_VIOLATION) {
      rejections.record(ref, protocol, principal, error);
    }
  }

  private Event checkKey(Event event) {
    ByteBuffer key = event.key();
    Event.Encoding encoding = event.encoding();
    boolean hasSchemaId = encoding.keySchemaId() != Event.NO_SCHEMA;
    if (key == null && hasSchemaId) {
      throw EventRules.invalid("key_schema_id", "key_schema_id requires a key");
    }
    if (key == null) {
      return event;
    }
    if (!hasSchemaId && !validatesKeys && encoding.isKeyJson()) {
      throw EventRules.invalid(
          "key",
          "write the key as a string, such as \"42\". Any other key requires key_schema_id, or a"
              + " framed topic with the subject "
              + Topic.keySubject(ref.topic().name()));
    }
    if (!hasSchemaId && (!validatesKeys || ValueDecoder.isFramed(key))) {
      checkStoredKey(key);
      return event;
    }
    Conversion<byte[]> encode =
        schema -> encoding.isKeyJson() ? schema.keyFromJson(key) : schema.keyFromText(key);
    Selected version = select(Part.KEY, encoding.keySchemaId());
    byte[] framed =
        convert(version, key, schema -> WireFormat.frame(version.id(), encode.apply(schema)));
    return checkSize(event.withEncodedKey(ByteBuffer.wrap(framed)));
  }

  /**
   * A key that lacks Protobuf's message indexes stays as it is, because its producer has chosen the
   * partition by its bytes.
   */
  private void checkStoredKey(ByteBuffer key) {
    if (validatesKeys) {
      checkFramed(Part.KEY, key);
    }
  }

  private Event checkValue(Event event) {
    ByteBuffer value = event.value();
    int schemaId = event.encoding().schemaId();
    boolean hasSchemaId = schemaId != Event.NO_SCHEMA;
    boolean mayEncode =
        mode == SchemaValidation.FRAMED || (mode == SchemaValidation.OFF && hasSchemaId);
    // JSON never starts with the magic byte.
    boolean needsEncoding = mayEncode && value != null && WireFormat.schemaId(value).isEmpty();
    if (hasSchemaId && !needsEncoding) {
      throw EventRules.invalid(
          "schema_id",
          "schema_id requires a JSON value, and a topic without schema_validation=plain");
    }
    if (value == null) {
      return event;
    }
    if (needsEncoding) {
      Selected version = select(Part.VALUE, schemaId);
      byte[] framed =
          convert(version, value, schema -> WireFormat.frame(version.id(), schema.fromJson(value)));
      return checkSize(event.withEncodedValue(ByteBuffer.wrap(framed)));
    }
    return checkStored(value) == Storage.UNCHANGED
        ? event
        : checkSize(event.withEncodedValue(WireFormat.withFirstMessageIndex(value)));
  }

  private Optional<ByteBuffer> check(RecordBatch batch) {
    budget.beginBatch();
    boolean needsPermit =
        batch.compression() != Compression.NONE || batch.recordCount() > MAX_RECORDS_WITHOUT_PERMIT;
    try (var _ = needsPermit ? MEMORY_PERMITS.acquire() : null) {
      var incomplete = new BitSet();
      for (int first = 0; first < batch.recordCount(); ) {
        BatchPart part = batch.partAt(batch.baseOffset() + first);
        int count = (int) (part.nextOffset() - part.baseOffset());
        Failure failure = checkRecords(part.scanner(), first, count, incomplete).orElse(null);
        if (failure != null) {
          throw failure.error().atIndex(first + failure.index()).exception();
        }
        first += count;
      }
      if (incomplete.isEmpty()) {
        return Optional.empty();
      }
      if (uncompressedBytes(batch) > RecordBatch.MAX_BYTES) {
        throw violation(
            Part.VALUE,
            "a batch without Protobuf's message indexes is limited to 4 MiB uncompressed");
      }
      return addMessageIndexes(batch, incomplete);
    } catch (CorruptBatchException e) {
      throw violation(Part.VALUE, "the batch cannot be read: " + e.getMessage());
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
   * Checks the records of one part, and marks those that lack message indexes as incomplete.
   *
   * @param first the index of the part's first record in its batch; a failure's index is relative
   *     to it
   */
  private Optional<Failure> checkRecords(
      RecordScanner records, int first, int count, BitSet incomplete) throws CorruptBatchException {
    budget.beginSortedPart();
    byte[] array = records.array();
    int[] starts = new int[count];
    int[] lengths = new int[count];
    var tombstones = new BitSet();
    // A length of -1 stands for no key.
    int[] keyStarts = new int[validatesKeys ? count : 0];
    int[] keyLengths = new int[keyStarts.length];
    for (int i = 0; i < count && records.next(); i++) {
      starts[i] = records.valueStart();
      lengths[i] = records.valueEnd() - records.valueStart();
      tombstones.set(i, !records.hasValue());
      if (validatesKeys) {
        keyStarts[i] = records.keyStart();
        keyLengths[i] = records.hasKey() ? records.keyEnd() - records.keyStart() : -1;
      }
    }
    Optional<Failure> keyFailure =
        checkKeys(
            keyStarts.length,
            i ->
                keyLengths[i] < 0
                    ? Optional.empty()
                    : Optional.of(ByteBuffer.wrap(array, keyStarts[i], keyLengths[i]).slice()));
    IntFunction<ByteBuffer> values = i -> ByteBuffer.wrap(array, starts[i], lengths[i]).slice();
    return SchemaOrder.firstFailure(
            keyFailure.map(Failure::index).orElse(count),
            i -> WireFormat.schemaId(values.apply(i)).orElse(Event.NO_SCHEMA),
            i ->
                incomplete.set(
                    first + i,
                    !tombstones.get(i)
                        && checkStored(values.apply(i)) == Storage.WITH_MESSAGE_INDEX))
        .or(() -> keyFailure);
  }

  private Optional<Failure> checkKeys(int count, IntFunction<Optional<ByteBuffer>> keys) {
    return SchemaOrder.firstFailure(
        count,
        i ->
            keys.apply(i)
                .map(key -> WireFormat.schemaId(key).orElse(Event.NO_SCHEMA))
                .orElse(Event.NO_SCHEMA),
        i -> keys.apply(i).ifPresent(this::checkStoredKey));
  }

  private Optional<ByteBuffer> addMessageIndexes(RecordBatch batch, BitSet incomplete)
      throws CorruptBatchException {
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
          throw violation(Part.VALUE, "the batch is too large to add Protobuf's message indexes");
        }
        builder.append(record.timestampMs(), record.key(), value, record.headers());
      }
      ByteBuffer rebuilt = builder.build(true);
      BatchPatch.copyProducer(batch, rebuilt);
      return Optional.of(rebuilt);
    } finally {
      budget.throttle().release();
    }
  }

  /** Validates a value that the client has encoded. */
  private Storage checkStored(ByteBuffer value) {
    return switch (mode) {
      case OFF -> Storage.UNCHANGED;
      case PLAIN -> {
        if (ValueDecoder.isFramed(value)) {
          throw violation(
              Part.VALUE, "the value starts with a schema id, but the topic requires plain JSON");
        }
        Selected version = select(Part.VALUE, Event.NO_SCHEMA);
        yield convert(version, value, schema -> checkPlain(schema, value));
      }
      case FRAMED -> checkFramed(Part.VALUE, value);
    };
  }

  private Storage checkFramed(Part part, ByteBuffer bytes) {
    if (!ValueDecoder.isFramed(bytes)) {
      throw violation(
          part,
          "the "
              + part.text()
              + " does not start with a schema id: use a schema registry serializer");
    }
    Selected version = select(part, WireFormat.schemaId(bytes).orElseThrow());
    return convert(version, bytes, schema -> checkPayload(schema, bytes));
  }

  /** Returns the schema with the given id, or the subject's latest for {@link Event#NO_SCHEMA}. */
  private Selected select(Part part, int requestedId) {
    if (selected != null && selected.part() == part && selected.requestedId() == requestedId) {
      return selected;
    }
    int id = resolveId(part, requestedId);
    selected = new Selected(part, requestedId, registry.schema(id).orElseThrow());
    return selected;
  }

  private int resolveId(Part part, int requestedId) {
    if (part == Part.KEY ? !validatesKeys : mode == SchemaValidation.OFF) {
      if (registry.schema(requestedId).isEmpty()) {
        throw violation(part, "schema " + requestedId + " is not registered");
      }
      return requestedId;
    }
    String name =
        part == Part.KEY ? Topic.keySubject(ref.topic().name()) : ref.topic().valueSubject();
    var subject = registry.subject(name);
    if (requestedId == Event.NO_SCHEMA) {
      return subject
          .latest()
          .orElseThrow(() -> violation(part, "subject " + name + " has no versions"))
          .schemaId();
    }
    if (subject.liveVersionOf(requestedId).isEmpty()) {
      throw violation(part, "subject " + name + " has no version with schema " + requestedId);
    }
    return requestedId;
  }

  private static Storage checkPlain(ParsedSchema schema, ByteBuffer value)
      throws SchemaViolationException {
    schema.validate(value);
    return Storage.UNCHANGED;
  }

  private static Storage checkPayload(ParsedSchema schema, ByteBuffer value)
      throws SchemaViolationException {
    ByteBuffer payload = WireFormat.payload(value);
    if (schema.lacksMessageIndexes(payload)) {
      schema.validate(WireFormat.payload(WireFormat.withFirstMessageIndex(value)));
      return Storage.WITH_MESSAGE_INDEX;
    }
    schema.validate(payload);
    return Storage.UNCHANGED;
  }

  /** A large value needs memory for its tree and for its result. */
  private <T> T convert(Selected version, ByteBuffer value, Conversion<T> conversion) {
    if (value.remaining() <= ConversionLimits.SMALL_RESULT_BYTES) {
      return convertQuicklyIfPossible(version, value, conversion);
    }
    int resultBytes = ConversionLimits.maxResultBytes(value.remaining());
    try (var _ = DecodingMemory.reserve(ConversionLimits.neededFor(resultBytes))) {
      return convertQuicklyIfPossible(version, value, conversion);
    }
  }

  /** A value with expensive patterns is throttled like a large one. */
  private <T> T convertQuicklyIfPossible(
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

  private <T> T convertThrottled(Selected version, int valueBytes, Conversion<T> conversion) {
    try {
      return conversion.apply(budget.acquire(registry, version.schema(), valueBytes));
    } catch (ServiceException e) {
      throw e.code() == ErrorCode.INVALID_SCHEMA
          ? violation(version.part(), e.error().detail())
          : e.error().notAppended().exception();
    } catch (SchemaViolationException e) {
      String detail =
          "the %s does not match schema %s: %s"
              .formatted(version.part().text(), version.id(), e.getMessage());
      throw violation(version.part(), detail, e.pointer());
    } finally {
      budget.throttle().release();
    }
  }

  private Event checkSize(Event encoded) {
    try {
      EventRules.validateSize(ref.topic(), encoded);
      return encoded;
    } catch (ServiceException e) {
      throw e.error().withContext("after encoding").exception();
    }
  }

  private static ServiceException violation(Part part, String detail) {
    return violation(part, detail, /* pointer= */ "");
  }

  private static ServiceException violation(Part part, String detail, String pointer) {
    return ServiceError.of(ErrorCode.SCHEMA_VIOLATION, detail)
        .inField(part.text())
        .with(new ErrorDetail.Pointer(pointer))
        .notAppended()
        .exception();
  }
}
