package io.ottla.content.schema;

import java.math.BigDecimal;
import java.util.List;
import java.util.OptionalInt;
import java.util.function.BiPredicate;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;
import tools.jackson.databind.JsonNode;

/**
 * Decides which branch of an Avro union a JSON number or string belongs to.
 *
 * <p><b>Invariant:</b> {@link AvroEncoder} and {@link AvroDecoder} both ask this class. The decoder
 * names the branch whenever the bare value would select another, so no value changes its type.
 */
final class AvroUnions {
  /** The member that holds the value, if an object names a branch that is not a record. */
  static final String VALUE_FIELD = "value";

  /** In order of preference. Rounding comes last. */
  private static final List<BiPredicate<Schema, JsonNode>> FOR_NUMBERS =
      List.of(
          (branch, n) ->
              branch.getType() == Schema.Type.INT && n.isIntegralNumber() && fits(branch, n),
          (branch, n) ->
              branch.getType() == Schema.Type.LONG && n.isIntegralNumber() && fits(branch, n),
          (branch, n) -> AvroLogicalTypes.decimalType(branch) != null && fits(branch, n),
          (branch, n) -> branch.getType() == Schema.Type.DOUBLE && fits(branch, n),
          (branch, n) -> branch.getType() == Schema.Type.FLOAT && fits(branch, n),
          AvroUnions::fits,
          (branch, _) -> branch.getType() == Schema.Type.DOUBLE,
          (branch, _) -> branch.getType() == Schema.Type.FLOAT);

  /** In order of preference. */
  private static final List<BiPredicate<Schema, JsonNode>> FOR_STRINGS =
      List.of(
          (branch, s) ->
              branch.getType() == Schema.Type.ENUM && branch.hasEnumSymbol(s.stringValue()),
          (branch, _) -> branch.getType() == Schema.Type.STRING,
          (branch, s) -> branch.getType() == Schema.Type.DOUBLE && JsonTrees.isNonFinite(s),
          (branch, s) -> branch.getType() == Schema.Type.FLOAT && JsonTrees.isNonFinite(s),
          (branch, s) ->
              AvroLogicalTypes.hasTextForm(branch)
                  && AvroLogicalTypes.parse(branch, s.stringValue())
                      .filter(number -> fits(branch, number))
                      .isPresent(),
          AvroUnions::fitsAsBase64);

  private AvroUnions() {}

  /** Returns whether a union has several branches other than null. */
  static boolean hasAlternatives(Schema union) {
    int count = union.getTypes().size();
    return count > 2 || (count == 2 && union.getIndexNamed("null") == null);
  }

  /** Returns the index of the branch for a number or string, or empty if none accepts it. */
  static OptionalInt select(Schema union, JsonNode scalar, Budget budget) {
    List<Schema> branches = union.getTypes();
    budget.charge(branches.size());
    budget.chargeBytes((long) branches.size() * scalar.asString().length());
    for (BiPredicate<Schema, JsonNode> rule : scalar.isNumber() ? FOR_NUMBERS : FOR_STRINGS) {
      for (int i = 0; i < branches.size(); i++) {
        if (rule.test(branches.get(i), scalar)) {
          return OptionalInt.of(i);
        }
      }
    }
    return OptionalInt.empty();
  }

  /** Returns whether a number that is stored as this type is read as the same number. */
  static boolean fits(Schema type, JsonNode number) {
    return switch (type.getType()) {
      case INT -> number.canConvertToExactIntegral() && number.canConvertToInt();
      case LONG -> number.canConvertToExactIntegral() && number.canConvertToLong();
      case FLOAT -> isSameNumber(Float.toString(Float.parseFloat(number.asString())), number);
      case DOUBLE -> isSameNumber(Double.toString(Double.parseDouble(number.asString())), number);
      default -> {
        LogicalTypes.Decimal decimal = AvroLogicalTypes.decimalType(type);
        yield decimal != null && AvroLogicalTypes.unscaled(decimal, number).isPresent();
      }
    };
  }

  private static boolean isSameNumber(String printed, JsonNode number) {
    return !printed.endsWith("Infinity")
        && new BigDecimal(printed).compareTo(number.decimalValue()) == 0;
  }

  private static boolean fitsAsBase64(Schema branch, JsonNode text) {
    if ((branch.getType() != Schema.Type.BYTES && branch.getType() != Schema.Type.FIXED)
        || AvroLogicalTypes.decimalType(branch) != null) {
      return false;
    }
    try {
      int length = JsonTrees.fromBase64(text.stringValue()).length;
      return branch.getType() == Schema.Type.BYTES || branch.getFixedSize() == length;
    } catch (SchemaViolationException e) {
      return false;
    }
  }
}
