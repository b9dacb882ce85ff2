package io.ottla.content.schema;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.Optional;
import org.apache.avro.LogicalType;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.DecimalNode;

/** The JSON forms of Avro's decimals, dates and times (Avro specification, "Logical Types"). */
final class AvroLogicalTypes {
  /** Enough for {@link #MAX_DECIMAL_DIGITS}. */
  static final int MAX_DECIMAL_BYTES = 128;

  /** Decimals with a larger precision are treated as bytes. */
  private static final int MAX_DECIMAL_DIGITS = 300;

  private static final int MILLI_DIGITS = 3;
  private static final int MICRO_DIGITS = 6;
  private static final int NANO_DIGITS = 9;

  private AvroLogicalTypes() {}

  /** Returns the logical type of a schema whose values are JSON numbers instead of base64. */
  static LogicalTypes.@Nullable Decimal decimalType(Schema schema) {
    return schema.getLogicalType() instanceof LogicalTypes.Decimal decimal
            && decimal.getPrecision() <= MAX_DECIMAL_DIGITS
            && (schema.getType() == Schema.Type.BYTES || schema.getFixedSize() <= MAX_DECIMAL_BYTES)
        ? decimal
        : null;
  }

  /** Returns the integer that stores a number, or empty if the number would be rounded. */
  static Optional<BigInteger> unscaled(LogicalTypes.Decimal type, JsonNode number) {
    return Optional.of(number.decimalValue().stripTrailingZeros().movePointRight(type.getScale()))
        .filter(digits -> digits.scale() == 0 && digits.precision() <= type.getPrecision())
        .map(BigDecimal::toBigInteger);
  }

  /** Returns whether the schema's values are numbers that can also be written as strings. */
  static boolean hasTextForm(Schema schema) {
    return switch (schema.getType()) {
      case INT, LONG -> schema.getLogicalType() != null;
      default -> decimalType(schema) != null;
    };
  }

  /**
   * Parses a decimal, or a date or time in ISO 8601, for a schema that {@link #hasTextForm}.
   *
   * @return the number that the text stands for, which has a fraction if the text is too precise.
   *     Empty if it is malformed
   */
  static Optional<JsonNode> parse(Schema schema, String text) {
    LogicalType type = schema.getLogicalType();
    try {
      Optional<BigDecimal> number =
          type instanceof LogicalTypes.Decimal
              ? JsonTrees.parseNumber(text)
              : Optional.of(parseTime(type.getName(), text).stripTrailingZeros());
      return number.map(DecimalNode::valueOf);
    } catch (DateTimeException e) {
      return Optional.empty();
    }
  }

  private static BigDecimal parseTime(String typeName, String text) {
    if (typeName.equals("date")) {
      return BigDecimal.valueOf(LocalDate.parse(text).toEpochDay());
    }
    Instant time;
    if (typeName.startsWith("timestamp-")) {
      time = OffsetDateTime.parse(text).toInstant();
    } else if (typeName.startsWith("local-timestamp-")) {
      time = LocalDateTime.parse(text).toInstant(ZoneOffset.UTC);
    } else {
      time = Instant.EPOCH.plusNanos(LocalTime.parse(text).toNanoOfDay());
    }
    int digits =
        switch (typeName.substring(typeName.lastIndexOf('-') + 1)) {
          case "millis" -> MILLI_DIGITS;
          case "micros" -> MICRO_DIGITS;
          default -> NANO_DIGITS;
        };
    return BigDecimal.valueOf(time.getEpochSecond())
        .add(BigDecimal.valueOf(time.getNano(), NANO_DIGITS))
        .movePointRight(digits);
  }
}
