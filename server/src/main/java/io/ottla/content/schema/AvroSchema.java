package io.ottla.content.schema;

import java.util.List;
import org.apache.avro.NameValidator;
import org.apache.avro.Schema;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.JsonNode;

/**
 * An Avro schema, parsed by Apache Avro. Immutable.
 *
 * <p>Its normal form is what Avro prints for it, with sorted attributes. That text has the
 * referenced types written out, and is what a Java serializer registers or looks up.
 */
final class AvroSchema extends AbstractSchema {
  /** The depth up to which Avro prints a schema. */
  private static final int MAX_PRINTED_DEPTH = 1000;

  private static final JsonFactory PRINTED =
      JsonTrees.FACTORY
          .rebuild()
          .streamReadConstraints(
              StreamReadConstraints.builder().maxNestingDepth(MAX_PRINTED_DEPTH).build())
          .build();

  private final Schema schema;
  private final AvroDeclarations declarations;

  private AvroSchema(
      SchemaSource source,
      String normalForm,
      long elements,
      Schema schema,
      AvroDeclarations declarations) {
    super(source, normalForm, elements);
    this.schema = schema;
    this.declarations = declarations;
  }

  static AvroSchema of(SchemaSource source) throws InvalidSchemaException {
    Budget nodes = JsonTrees.schemaBudget();
    var declarations = new AvroDeclarations();
    // AvroDeclarations checks the names.
    // Avro's check of defaults can take exponential time, and schemas from other registries often
    // fail it. AvroEncoder checks a default when a value or a comparison depends on it.
    Schema.Parser parser =
        new Schema.Parser(NameValidator.NO_VALIDATION).setValidateDefaults(false);
    for (String reference : source.references().values()) {
      // Unlike parse, this does not copy all types that were parsed before.
      parser.parseInternal(declarations.add(reference, nodes));
    }
    String text = declarations.add(source.text(), nodes);
    declarations.checkNamesAreDefined();
    Schema schema = parser.parse(text);
    var printedNodes = new Budget("the schema", Budget.MAX_STEPS, MAX_PRINTED_DEPTH);
    JsonNode printed = JsonTrees.parseSchema(PRINTED, schema.toString(), printedNodes);
    return new AvroSchema(
        source, JsonTrees.canonical(printed), nodes.steps(), schema, declarations);
  }

  @Override
  public boolean mayHaveField(List<String> path) {
    return DeclaredFields.inAvro(schema, path);
  }

  @Override
  List<String> compare(AbstractSchema writer, Budget budget) {
    return new AvroCompatibility(declarations, budget).check(schema, ((AvroSchema) writer).schema);
  }

  @Override
  void check(byte[] payload) throws SchemaViolationException {
    AvroDecoder.validate(schema, payload);
  }

  @Override
  void checkEncoded(byte[] payload) throws SchemaViolationException {
    AvroDecoder.toJson(schema, payload, Budget.forValue(payload.length), /* isValidating= */ true);
  }

  @Override
  byte[] decode(byte[] payload, Budget budget) throws SchemaViolationException {
    return AvroDecoder.toJson(schema, payload, budget, /* isValidating= */ false);
  }

  @Override
  byte[] encode(byte[] json) throws SchemaViolationException {
    return new AvroEncoder(declarations, Budget.forValue(json.length))
        .encode(schema, JsonTrees.parseForEncoding(json));
  }
}
