package io.ottla.content.schema;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.re2j.PatternSyntaxException;
import com.networknt.schema.InputFormat;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaContext;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.SchemaRef;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SchemaRegistryConfig;
import com.networknt.schema.Specification;
import com.networknt.schema.SpecificationVersion;
import com.networknt.schema.dialect.Dialect;
import com.networknt.schema.keyword.Keyword;
import com.networknt.schema.keyword.KeywordValidator;
import com.networknt.schema.keyword.RefValidator;
import com.networknt.schema.regex.RegularExpression;
import com.networknt.schema.serialization.NodeReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.BooleanNode;
import tools.jackson.databind.node.DecimalNode;
import tools.jackson.databind.node.JsonNodeFactory;

/**
 * Compiles one JSON Schema with networknt, within a budget. It intercepts the creation of each
 * keyword, to wrap it in a {@link MeteredValidator} and to record it in a {@link Subschema}.
 *
 * <p>All references are resolved before {@link #compile} returns, and nothing is compiled later.
 * From then on the instance is immutable.
 */
final class JsonSchemaCompiler {
  /**
   * The base for relative references. The domain is reserved (RFC 2606), and is never contacted.
   */
  private static final String BASE = "https://registry.invalid/";

  private static final String ROOT = BASE + "~";
  private static final SpecificationVersion DEFAULT_DRAFT = SpecificationVersion.DRAFT_7;
  private static final int MAX_ELEMENTS = 80_000;
  private static final long ELEMENTS_PER_SUBSCHEMA = 3;
  private static final int MAX_ADDRESS_CHARS = 1_000;
  private static final int TEXT_BYTES_PER_ELEMENT = 64;
  private static final int ADDRESS_CHARS_PER_ELEMENT = 250;

  /** Keywords that assert nothing, but declare the targets of references. */
  private static final Set<String> DECLARATIONS =
      Set.of("$anchor", "$defs", "$dynamicAnchor", "definitions");

  /** Keywords that apply schemas to the value itself, rather than to its parts. */
  private static final List<String> IN_PLACE_APPLICATORS =
      List.of(
          "$ref",
          "allOf",
          "anyOf",
          "oneOf",
          "not",
          "if",
          "then",
          "else",
          "dependencies",
          "dependentSchemas");

  private static final Map<SpecificationVersion, Schema> META_SCHEMAS = new ConcurrentHashMap<>();

  private final Map<String, String> references;
  private final Budget budget = new Budget("the schema", MAX_ELEMENTS, SchemaSource.MAX_DEPTH);
  private final Budget nodes = JsonTrees.schemaBudget();
  private final Map<SpecificationVersion, Dialect> dialects =
      new EnumMap<>(SpecificationVersion.class);
  private final IdentityHashMap<JsonNode, Subschema> subschemas = new IdentityHashMap<>();
  private final Map<String, Optional<EcmaPattern>> patterns = new HashMap<>();
  private final Deque<Reference> unresolved = new ArrayDeque<>();

  /** The subschemas in the order of their compilation, so that errors are reproducible. */
  private final List<Subschema> compiled = new ArrayList<>();

  private Optional<String> obstacle = Optional.empty();
  private boolean isComplete;

  private record Reference(Subschema container, String keyword, String address, SchemaRef target) {}

  JsonSchemaCompiler(Map<String, String> references) {
    this.references = references;
  }

  Schema compile(String text) throws InvalidSchemaException {
    JsonNode document = JsonTrees.parseSchema(JsonTrees.FACTORY, text, nodes);
    JsonNode declared = document.path("$schema");
    var evaluation = new JsonEvaluation("the schema", SchemaSource.MAX_TOTAL_BYTES);
    SpecificationVersion draft =
        declared.isString() ? draft(declared.stringValue()) : undeclaredDraft(document);
    checkSyntax(document, draft, "#", evaluation);
    Schema root = newRegistry(draft).getSchema(SchemaLocation.of(ROOT), document);
    // A reference can point to any part of a document, even one that the meta-schema ignores.
    for (Subschema target : resolveReferences()) {
      checkSyntax(target.node(), draft(target.validator()), target.location(), evaluation);
    }
    Map<Subschema, Long> counts = new HashMap<>();
    for (Subschema subschema : compiled) {
      countInPlace(subschema, counts);
    }
    return root;
  }

  /** Pydantic writes draft 2020-12 without declaring it, and draft 7 would ignore its tuples. */
  private static SpecificationVersion undeclaredDraft(JsonNode document) {
    return document.findValues("prefixItems").stream().anyMatch(JsonNode::isArray)
        ? SpecificationVersion.DRAFT_2020_12
        : DEFAULT_DRAFT;
  }

  /** Returns an estimate of the number of objects that the compiled schema retains. */
  long elements() {
    return budget.steps() + nodes.steps() / 2 + ELEMENTS_PER_SUBSCHEMA * compiled.size();
  }

  Optional<String> obstacle() {
    return obstacle;
  }

  Subschema subschema(JsonNode node) {
    return node.equals(BooleanNode.FALSE)
        ? Subschema.NONE
        : subschemas.getOrDefault(node, Subschema.ANY);
  }

  Optional<EcmaPattern> pattern(String source) {
    return patterns.getOrDefault(source, Optional.empty());
  }

  static String withoutBase(String address) {
    return address.replace(ROOT, "").replace(BASE, "");
  }

  private SchemaRegistry newRegistry(SpecificationVersion defaultDraft) {
    return SchemaRegistry.builder()
        .defaultDialectId(defaultDraft.getDialectId())
        .dialectRegistry((id, _) -> dialect(draft(id)))
        .schemaLoader(new JsonSchemaLoader(references))
        .nodeReader(new ReferenceReader())
        .schemaRegistryConfig(
            SchemaRegistryConfig.builder()
                .locale(Locale.ROOT)
                .preloadSchema(false)
                .regularExpressionFactory(this::compilePattern)
                .build())
        .build();
  }

  /** Returns the targets. Uses a queue, where the library would recurse along each chain. */
  private List<Subschema> resolveReferences() {
    List<Subschema> targets = new ArrayList<>();
    while (!unresolved.isEmpty()) {
      Reference reference = unresolved.remove();
      Schema target = reference.target().getSchema();
      if (target == null) {
        throw new IllegalArgumentException(
            "the reference " + reference.address() + " cannot be resolved");
      }
      reference.container().put(reference.keyword(), target.getSchemaNode());
      targets.add(subschema(target.getSchemaNode()));
    }
    isComplete = true;
    return targets.stream().filter(target -> target.node().isObject()).distinct().toList();
  }

  /**
   * Counts the schemas that apply to one value. Rejects cycles, which would never be left because
   * they consume no part of the value, and references that multiply exponentially.
   */
  private long countInPlace(Subschema schema, Map<Subschema, Long> counts)
      throws InvalidSchemaException {
    Long known = counts.putIfAbsent(schema, 0L);
    if (known != null) {
      if (known == 0) {
        throw new InvalidSchemaException(
            schema.location() + " refers to itself without descending into a property or item");
      }
      return known;
    }
    long count = 1;
    budget.enter();
    for (String keyword : IN_PLACE_APPLICATORS) {
      for (Subschema child : schema.children(keyword)) {
        count += countInPlace(child, counts);
      }
    }
    budget.exit();
    if (count > MAX_ELEMENTS) {
      throw new InvalidSchemaException(
          "the schema is too complex: "
              + schema.location()
              + " applies more than "
              + MAX_ELEMENTS
              + " schemas to one value");
    }
    counts.put(schema, count);
    return count;
  }

  private static void checkSyntax(
      JsonNode schema, SpecificationVersion draft, String location, JsonEvaluation evaluation)
      throws InvalidSchemaException {
    try {
      evaluation.validate(
          META_SCHEMAS.computeIfAbsent(draft, JsonSchemaCompiler::compileMetaSchema), schema);
    } catch (SchemaViolationException e) {
      throw new InvalidSchemaException(
          location + e.pointer() + " is not valid in " + draft.getDialectId() + ": " + e.reason(),
          e);
    }
  }

  private static Schema compileMetaSchema(SpecificationVersion draft) {
    var compiler = new JsonSchemaCompiler(Map.of());
    Schema schema = compiler.newRegistry(draft).getSchema(SchemaLocation.of(draft.getDialectId()));
    compiler.resolveReferences();
    return schema;
  }

  private static SpecificationVersion draft(Schema schema) {
    return schema.getSchemaContext().getDialect().getSpecificationVersion();
  }

  private static SpecificationVersion draft(String id) {
    return switch (id.replaceAll("^https?://json-schema\\.org/|#$", "")) {
      case "draft-04/schema" -> SpecificationVersion.DRAFT_4;
      case "draft-06/schema" -> SpecificationVersion.DRAFT_6;
      case "draft-07/schema" -> SpecificationVersion.DRAFT_7;
      case "draft/2019-09/schema" -> SpecificationVersion.DRAFT_2019_09;
      case "draft/2020-12/schema" -> SpecificationVersion.DRAFT_2020_12;
      case "schema" -> DEFAULT_DRAFT;
      default ->
          throw new IllegalArgumentException(
              "$schema must name draft 4, 6, 7, 2019-09 or 2020-12, but is " + id);
    };
  }

  private static boolean isBefore2019(SpecificationVersion draft) {
    return draft.getOrder() < SpecificationVersion.DRAFT_2019_09.getOrder();
  }

  private Dialect dialect(SpecificationVersion draft) {
    requireIncomplete();
    return dialects.computeIfAbsent(draft, this::newDialect);
  }

  /** Omits annotations, {@code format} and the library's own keywords. */
  private Dialect newDialect(SpecificationVersion draft) {
    Dialect standard = Specification.getDialect(draft);
    Dialect.Builder dialect =
        Dialect.builder(standard.getId())
            .specificationVersion(draft)
            .idKeyword(standard.getIdKeyword())
            .unknownKeywordFactory((_, _) -> {
              requireIncomplete();
              budget.charge(1);
              return null;
            });
    Stream.of(
            Subschema.APPLICATORS,
            Subschema.NAMED_APPLICATORS,
            Subschema.ASSERTIONS,
            Subschema.DYNAMIC_REFERENCES,
            DECLARATIONS,
            Set.of("true", "false"))
        .flatMap(Set::stream)
        .filter(name -> standard.getKeywords().containsKey(name) && !isObsolete(name, draft))
        .forEach(name -> dialect.keyword(new InterceptedKeyword(standard.getKeywords().get(name))));
    return dialect.build();
  }

  private static boolean isObsolete(String keyword, SpecificationVersion draft) {
    return keyword.equals("dependencies") && !isBefore2019(draft);
  }

  private RegularExpression compilePattern(String source) {
    if (!patterns.containsKey(source)) {
      try {
        patterns.put(source, Optional.of(EcmaPattern.compile(source, budget)));
      } catch (PatternSyntaxException e) {
        patterns.put(source, Optional.empty());
        obstacle =
            Optional.of(
                Messages.abbreviate(
                    "a pattern cannot be used for validation ("
                        + e.getDescription()
                        + "): "
                        + source));
      }
    }
    Optional<EcmaPattern> pattern = patterns.get(source);
    return text -> JsonEvaluation.find(pattern.orElseThrow(), text);
  }

  private Subschema register(Schema schema) {
    Subschema subschema = subschemas.get(schema.getSchemaNode());
    if (subschema == null) {
      subschema = new Subschema(schema.getSchemaNode(), schema, this);
      subschemas.put(schema.getSchemaNode(), subschema);
      compiled.add(subschema);
      budget.charge(1);
    } else if (draft(subschema.validator()) != draft(schema)) {
      throw new IllegalArgumentException(
          subschema.location() + " is used with two different drafts");
    }
    return subschema;
  }

  private void requireIncomplete() {
    if (isComplete) {
      throw new LimitExceededException(
          "the schema has a dynamic reference that cannot be resolved in advance");
    }
  }

  private final class InterceptedKeyword implements Keyword {
    private final Keyword standard;

    InterceptedKeyword(Keyword standard) {
      this.standard = standard;
    }

    @Override
    public String getValue() {
      return standard.getValue();
    }

    @Override
    public @Nullable KeywordValidator newValidator(
        SchemaLocation location, JsonNode argument, Schema parent, SchemaContext context)
        throws Exception {
      requireIncomplete();
      String keyword = getValue();
      // The library keeps the address of each definition and reference as a string.
      int addressChars = location.toString().length();
      if (location.getAbsoluteIri().toString().length() > MAX_ADDRESS_CHARS) {
        throw new LimitExceededException("an $id exceeds " + MAX_ADDRESS_CHARS + " characters");
      }
      budget.charge(
          (1 + MeteredValidator.entries(argument))
              * (1 + addressChars / ADDRESS_CHARS_PER_ELEMENT));
      if (keyword.equals("true") || keyword.equals("false")) {
        // These are the library's names for boolean schemas, and mean nothing as properties.
        return parent.getSchemaNode().isBoolean()
            ? new MeteredValidator(
                keyword,
                location,
                argument,
                standard.newValidator(location, argument, parent, context)::validate)
            : null;
      }
      if (DECLARATIONS.contains(keyword)) {
        standard.newValidator(location, argument, parent, context);
        return null;
      }
      if (parent.hasKeyword("$ref") && !keyword.equals("$ref") && isBefore2019(draft(parent))) {
        return null;
      }
      Subschema container = register(parent);
      container.put(keyword, argument);
      if (keyword.equals("$ref") || keyword.equals("$dynamicRef")) {
        // Resolving a dynamic reference as a static one loads the document that it names.
        SchemaRef target = new RefValidator(location, argument, parent, context).getSchemaRef();
        unresolved.add(new Reference(container, keyword, argument.asString(), target));
        budget.charge(argument.asString().length() / TEXT_BYTES_PER_ELEMENT);
      }
      MeteredValidator.Check check =
          MeteredValidator.replacement(keyword, argument, budget).orElse(null);
      if (check == null) {
        check =
            standard.newValidator(location, adapt(keyword, argument), parent, context)::validate;
      }
      var validator = new MeteredValidator(keyword, location, argument, check);
      budget.charge(validator.errorBytes() / TEXT_BYTES_PER_ELEMENT);
      return validator;
    }

    /**
     * The library truncates values to compare them with integer bounds, and keeps sizes as ints.
     */
    private static JsonNode adapt(String keyword, JsonNode argument) {
      if (!argument.isNumber()) {
        return argument;
      }
      return switch (keyword) {
        case "minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum" ->
            DecimalNode.valueOf(argument.decimalValue());
        default ->
            argument.canConvertToInt()
                ? argument
                : JsonNodeFactory.instance.numberNode(Integer.MAX_VALUE);
      };
    }
  }

  /** Parses referenced documents. One document can be loaded under many addresses. */
  private final class ReferenceReader implements NodeReader {
    @Override
    public JsonNode readTree(String content, InputFormat format) {
      requireIncomplete();
      budget.charge(content.length() / TEXT_BYTES_PER_ELEMENT);
      try {
        return JsonTrees.parseSchema(JsonTrees.FACTORY, content, nodes);
      } catch (InvalidSchemaException e) {
        throw new IllegalArgumentException(e);
      }
    }

    @Override
    public JsonNode readTree(InputStream content, InputFormat format) {
      try {
        return readTree(new String(content.readAllBytes(), UTF_8), format);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
