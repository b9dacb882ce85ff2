package io.ottla.service.admin.schema;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.cluster.api.CompiledSchemas;
import io.ottla.content.filter.FilterThrottle;
import io.ottla.content.schema.ParsedSchema;
import io.ottla.content.schema.SchemaFormat;
import io.ottla.platform.memory.FairPermits;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.text.Shell;
import io.ottla.state.schema.Compatibility;
import io.ottla.state.schema.RegisteredSchema;
import io.ottla.state.schema.SchemaDefinition;
import io.ottla.state.schema.SchemaRegistry;
import io.ottla.state.schema.SubjectVersion;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/** A submitted schema that is valid, for comparison with those of a registry. Immutable. */
final class Candidate {
  /** Ids start high, to leave the sequential ids of other registries free for imports. */
  private static final int MIN_ID = 1 << 24;

  private static final int ID_COUNT = (1 << 30) - MIN_ID;
  private static final int MAX_REPORTED_REASONS = 10;
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  /**
   * Limits the text that a Protobuf descriptor yields, since only the descriptor counts as usage.
   */
  private static final int MAX_TEXT_EXPANSION = 3;

  private static final int UNCOUNTED_TEXT_CHARS = 1024;

  /** Through references, a small request can need megabytes, and a transitive check seconds. */
  private static final FairPermits PERMITS = new FairPermits(2);

  private final SchemaRegistry registry;
  private final SchemaDefinition definition;
  private final ParsedSchema parsed;

  /** The hash of the content, followed by that of the metadata if there is any. */
  private final String fingerprint;

  private Candidate(SchemaRegistry registry, SchemaDefinition definition, ParsedSchema parsed) {
    this.registry = registry;
    this.definition = definition;
    this.parsed = parsed;
    List<String> content = new ArrayList<>(List.of(definition.type(), parsed.normalForm()));
    // Avro's normal form contains the referenced types, so that its inlined form is the same
    // schema.
    if (parsed.format() != SchemaFormat.AVRO) {
      // Version numbers differ between clusters, so a reference counts by its content.
      definition.references().stream()
          .map(reference ->
              reference.name()
                  + "="
                  + registry.resolve(reference).orElseThrow().schema().fingerprint())
          .sorted()
          .forEach(content::add);
    }
    this.fingerprint =
        hash(content) + definition.metadata().map(json -> hash(List.of(json))).orElse("");
  }

  /**
   * Parses a schema and passes it to a function, which must neither retain it nor perform I/O.
   * Blocks for a permit.
   */
  static <T> T use(
      SchemaRegistry registry, SchemaDefinition definition, Function<Candidate, T> function) {
    try (var permit = PERMITS.tryAcquire(TIMEOUT).orElse(null)) {
      if (permit == null) {
        throw new ServiceException(ErrorCode.OVERLOADED, "too many schemas are being checked");
      }
      ParsedSchema parsed = CompiledSchemas.parse(registry, definition);
      return function.apply(new Candidate(registry, definition, parsed));
    }
  }

  /** Fails if listings would return far more than the registry stores. */
  void checkTextSize() {
    if (parsed.text().length()
        > MAX_TEXT_EXPANSION * definition.text().length() + UNCOUNTED_TEXT_CHARS) {
      throw new ServiceException(
          ErrorCode.INVALID_SCHEMA,
          "Invalid schema: its text is much larger than its descriptor; register the text"
              + " instead");
    }
  }

  ParsedSchema parsed() {
    return parsed;
  }

  /**
   * Returns the last version that has this schema. Serializers send no metadata, so a candidate
   * without any matches regardless of it.
   */
  Optional<SubjectVersion> findIn(List<SubjectVersion> versions) {
    return versions.reversed().stream()
        .filter(version -> version.schema().fingerprint().startsWith(fingerprint))
        .findFirst();
  }

  RegisteredSchema withId(int id) {
    return new RegisteredSchema(id, fingerprint, definition);
  }

  /** Returns the id that this schema has in another subject, or else derives a free one. */
  int chooseId() {
    return registry
        .versions()
        .filter(version -> version.schema().fingerprint().equals(fingerprint))
        .mapToInt(SubjectVersion::schemaId)
        .min()
        .orElseGet(this::deriveId);
  }

  private int deriveId() {
    int slot = Math.floorMod(hash(List.of(fingerprint)).hashCode(), ID_COUNT);
    while (registry.schema(MIN_ID + slot).isPresent()) {
      slot = (slot + 1) % ID_COUNT;
    }
    return MIN_ID + slot;
  }

  /**
   * Returns why this schema cannot follow the given versions, or an empty list if it can. Stops at
   * the latest version that conflicts. The last element names a way out.
   */
  List<String> incompatibilities(List<SubjectVersion> versions, Compatibility level) {
    if (versions.isEmpty() || level == Compatibility.NONE) {
      return List.of();
    }
    long startNanos = System.nanoTime();
    List<SubjectVersion> relevant = level.isTransitive() ? versions : List.of(versions.getLast());
    for (SubjectVersion version : relevant.reversed()) {
      if (System.nanoTime() - startNanos > TIMEOUT.toNanos()) {
        throw new ServiceException(
            ErrorCode.OVERLOADED,
            "the compatibility check timed out; delete old versions, or use a level that is not"
                + " transitive");
      }
      FilterThrottle.yieldIfVirtual();
      List<String> reasons =
          compare(CompiledSchemas.get(registry, version.schema()), version, level);
      if (!reasons.isEmpty()) {
        return reasons;
      }
    }
    return List.of();
  }

  private List<String> compare(ParsedSchema earlier, SubjectVersion version, Compatibility level) {
    int number = version.number();
    List<String> reasons = new ArrayList<>();
    if (level.isBackward()) {
      for (String reason : parsed.incompatibilities(earlier)) {
        reasons.add("the new schema cannot read data of version " + number + ": " + reason);
      }
    }
    if (level.isForward()) {
      for (String reason : earlier.incompatibilities(parsed)) {
        reasons.add("version " + number + " cannot read data of the new schema: " + reason);
      }
    }
    if (reasons.isEmpty()) {
      return reasons;
    }
    String wayOut =
        "if your consumers can handle this change, allow it with another level, such as: ottla"
            + " schema compatibility "
            + Shell.quote(version.subject())
            + " --set NONE. Otherwise, use a new topic";
    return Stream.concat(reasons.stream().limit(MAX_REPORTED_REASONS), Stream.of(wayOut)).toList();
  }

  private static String hash(List<String> parts) {
    try {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      parts.forEach(part -> digest.update((part.length() + ":" + part).getBytes(UTF_8)));
      return Base64.getUrlEncoder().withoutPadding().encodeToString(digest.digest());
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform provides SHA-256", e);
    }
  }
}
