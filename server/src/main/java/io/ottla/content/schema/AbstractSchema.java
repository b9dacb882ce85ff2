package io.ottla.content.schema;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Throwables;
import com.google.common.base.Utf8;
import io.ottla.platform.memory.FairPermits;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import tools.jackson.databind.node.StringNode;

/** What the formats share: permits for expensive operations, and the translation of errors. */
abstract sealed class AbstractSchema implements ParsedSchema
    permits AvroSchema, JsonSchema, ProtobufSchema {
  /** The number of incompatibilities after which a comparison reports no more. */
  static final int MAX_INCOMPATIBILITIES = 10;

  private static final int MAX_COMPARISON_STEPS = 500_000;
  private static final int MAX_COMPARISON_DEPTH = 300;
  private static final int BASE_WEIGHT_BYTES = 4096;
  private static final int WEIGHT_PER_TEXT_BYTE = 4;
  private static final int WEIGHT_PER_ELEMENT_BYTES = 160;

  /** A schema that does not fit into the smallest cache would be parsed again for each use. */
  private static final int MAX_WEIGHT_BYTES = 15 << 20;

  /** Virtual threads are not preempted, and one operation can need tens of megabytes. */
  private static final FairPermits PERMITS =
      new FairPermits(Math.clamp(Runtime.getRuntime().availableProcessors() / 2, 1, 2));

  private final SchemaSource source;
  private final String normalForm;
  private final int weightBytes;

  /** Creates a schema whose parsed form consists of about {@code elements} small objects. */
  AbstractSchema(SchemaSource source, String normalForm, long elements) {
    this.source = source;
    this.normalForm = normalForm;
    this.weightBytes =
        Math.toIntExact(
            BASE_WEIGHT_BYTES
                + normalForm.length()
                + WEIGHT_PER_TEXT_BYTE * source.totalBytes()
                + WEIGHT_PER_ELEMENT_BYTES * elements);
  }

  static ParsedSchema parse(SchemaSource source) throws InvalidSchemaException {
    source.checkLimits();
    return parseAnySize(source);
  }

  /** Parses the normal form of this schema, which may be longer than a submitted text. */
  final ParsedSchema parseNormalForm() throws InvalidSchemaException {
    return parseAnySize(new SchemaSource(format(), normalForm, source.references()));
  }

  private static ParsedSchema parseAnySize(SchemaSource source) throws InvalidSchemaException {
    try (var _ = PERMITS.acquire()) {
      ParsedSchema schema =
          switch (source.format()) {
            case AVRO -> AvroSchema.of(source);
            case JSON -> JsonSchema.of(source);
            case PROTOBUF -> ProtobufSchema.of(source);
          };
      if (schema.weightBytes() > MAX_WEIGHT_BYTES) {
        throw new InvalidSchemaException(
            "the schema is too complex: with its references it needs more than "
                + MAX_WEIGHT_BYTES
                + " bytes of memory");
      }
      return schema;
    } catch (RuntimeException e) {
      // The libraries report malformed schemas with many kinds of unchecked exceptions.
      Throwable cause = Throwables.getRootCause(e);
      boolean isExplained = cause.getMessage() != null && !(cause instanceof NullPointerException);
      throw new InvalidSchemaException(
          isExplained ? cause.getMessage() : "the schema is malformed", e);
    } catch (StackOverflowError e) {
      // Brackets are counted beforehand, but a library can also recurse along a chain of names.
      throw new InvalidSchemaException("the schema is nested too deeply", e);
    }
  }

  @Override
  public final SchemaFormat format() {
    return source.format();
  }

  @Override
  public final String normalForm() {
    return normalForm;
  }

  @Override
  public String text() {
    return source.text();
  }

  @Override
  public final int weightBytes() {
    return weightBytes;
  }

  @Override
  public final List<String> incompatibilities(ParsedSchema writer) {
    if (!(writer instanceof AbstractSchema other) || writer.format() != format()) {
      return List.of(
          "the reader's format is " + format() + ", but the writer's is " + writer.format());
    }
    if (normalForm.equals(other.normalForm)
        && source.references().equals(other.source.references())) {
      return List.of();
    }
    try (var _ = PERMITS.acquire()) {
      var budget = new Budget("the comparison", MAX_COMPARISON_STEPS, MAX_COMPARISON_DEPTH);
      return compare(other, budget).stream().map(Messages::abbreviate).toList();
    } catch (LimitExceededException e) {
      return List.of("compatibility cannot be shown, because " + e.getMessage());
    }
  }

  @Override
  public final void validate(ByteBuffer payload) throws SchemaViolationException {
    requireNoObstacle();
    try {
      check(copy(payload));
    } catch (LimitExceededException e) {
      throw new SchemaViolationException(e.getMessage());
    }
  }

  @Override
  public final byte[] toJson(ByteBuffer payload) throws SchemaViolationException {
    try {
      return decode(copy(payload), Budget.forValue(payload.remaining()));
    } catch (LimitExceededException e) {
      throw new SchemaViolationException(e.getMessage());
    }
  }

  @Override
  public final Optional<byte[]> toSmallJson(ByteBuffer payload) throws SchemaViolationException {
    try {
      var budget = Budget.forValue(payload.remaining(), ConversionLimits.SMALL_RESULT_BYTES);
      return Optional.of(decode(copy(payload), budget));
    } catch (BoundedOutput.FullException e) {
      return Optional.empty();
    } catch (LimitExceededException e) {
      throw new SchemaViolationException(e.getMessage());
    }
  }

  @Override
  public final byte[] fromJson(ByteBuffer json) throws SchemaViolationException {
    return checked(() -> encode(copy(json)));
  }

  /** Runs an encoder, and checks that its result is valid and can be read as JSON. */
  final byte[] checked(ScopedValue.CallableOp<byte[], SchemaViolationException> encoder)
      throws SchemaViolationException {
    requireNoObstacle();
    try {
      byte[] payload = encoder.call();
      // The payload is usually smaller than the JSON, so its readers have a smaller budget.
      checkEncoded(payload);
      return payload;
    } catch (LimitExceededException e) {
      throw new SchemaViolationException(e.getMessage());
    }
  }

  @Override
  public final byte[] keyFromText(ByteBuffer text) throws SchemaViolationException {
    byte[] bytes = copy(text);
    if (!Utf8.isWellFormed(bytes)) {
      throw new SchemaViolationException(
          "expected text in UTF-8, or bytes that start with a schema id");
    }
    try {
      return keyFromJson(UTF_8.encode(StringNode.valueOf(new String(bytes, UTF_8)).toString()));
    } catch (SchemaViolationException asString) {
      if (!JsonTrees.isJson(bytes)) {
        throw asString;
      }
      return keyFromJson(text);
    }
  }

  /** Implements {@link #incompatibilities} for a writer of the same class. */
  abstract List<String> compare(AbstractSchema writer, Budget budget);

  /** Implements {@link #validate}. */
  abstract void check(byte[] payload) throws SchemaViolationException;

  /** Implements {@link #toJson}. */
  abstract byte[] decode(byte[] payload, Budget budget) throws SchemaViolationException;

  /** Fails if {@link #check} or {@link #decode} would for a result of {@link #encode}. */
  abstract void checkEncoded(byte[] payload) throws SchemaViolationException;

  /** Implements {@link #fromJson}, except for the conditions that {@link #checkEncoded} tests. */
  abstract byte[] encode(byte[] json) throws SchemaViolationException;

  final void requireNoObstacle() throws SchemaViolationException {
    Optional<String> obstacle = validationObstacle();
    if (obstacle.isPresent()) {
      throw new SchemaViolationException(obstacle.get());
    }
  }

  static byte[] copy(ByteBuffer buffer) {
    byte[] bytes = new byte[buffer.remaining()];
    buffer.get(buffer.position(), bytes);
    return bytes;
  }
}
