package io.ottla.http.handler.webhook.incoming;

import io.ottla.http.codec.Fields;
import io.ottla.http.json.KeyPointer;
import io.ottla.http.json.KnownFields;
import io.ottla.service.webhook.incoming.IncomingWebhookUpdate;
import io.ottla.state.metadata.IncomingWebhook.Encoding;
import io.ottla.state.metadata.IncomingWebhook.Mapping;
import io.ottla.state.metadata.IncomingWebhook.Verification;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** Parses the settings of an incoming webhook, in requests and in manifests. Stateless. */
public final class IncomingWebhookFields {
  private static final KnownFields SETTINGS =
      KnownFields.of(
          Set.of(
              "topic",
              "verification",
              "signature_header",
              "signature_encoding",
              "secret",
              "tolerance_ms",
              "id_from",
              "key_from",
              "keep_headers"));

  /** The fields that declare a webhook. */
  public static final KnownFields CREATION = SETTINGS.and(Set.of("name"));

  static final KnownFields UPDATE = SETTINGS.and(Set.of("previous_secret_ttl_ms"));

  private static final int MAX_KEPT_HEADERS = 20;
  private static final int MAX_POINTER_CHARS = 256;
  private static final int DAY_MS = 86_400_000;

  /** A token of RFC 9110, section 5.6.2. */
  private static final Pattern HEADER_NAME = Pattern.compile("[\\w!#$%&'*+.^`|~-]{1,100}");

  private static final Set<String> CREDENTIAL_HEADERS =
      Set.of("authorization", "proxy-authorization", "cookie", "x-gitlab-token");

  private IncomingWebhookFields() {}

  /** Parses and validates the fields, as far as that does not depend on the present settings. */
  public static IncomingWebhookUpdate parse(Fields fields) {
    Optional<String> signatureHeader =
        fields.has("signature_header")
            ? Optional.of(
                parseHeaderName(
                    fields, "signature_header", fields.requiredText("signature_header")))
            : Optional.empty();
    var given =
        new Mapping(
            parseSource(fields, "id_from"),
            parseSource(fields, "key_from"),
            parseKeptHeaders(fields));
    Predicate<String> isGiven = name -> fields.has(name) || fields.isNull(name);
    return new IncomingWebhookUpdate(
        fields.text("topic"),
        parseChoice(fields, "verification", List.of(Verification.values()), Verification::text),
        signatureHeader,
        parseChoice(fields, "signature_encoding", List.of(Encoding.values()), Encoding::text),
        fields.text("secret"),
        fields.integer("previous_secret_ttl_ms", 0, 7 * DAY_MS),
        fields.integer("tolerance_ms", 1000, DAY_MS),
        current ->
            new Mapping(
                isGiven.test("id_from") ? given.idFrom() : current.idFrom(),
                isGiven.test("key_from") ? given.keyFrom() : current.keyFrom(),
                isGiven.test("keep_headers") ? given.keepHeaders() : current.keepHeaders()));
  }

  private static <T> Optional<T> parseChoice(
      Fields fields, String field, List<T> choices, Function<T, String> nameOf) {
    Optional<String> text = fields.text(field);
    List<String> names = choices.stream().map(nameOf).toList();
    if (text.isPresent() && !names.contains(text.get())) {
      throw fields.invalid(field, "must be one of " + String.join(", ", names));
    }
    return text.map(name -> choices.get(names.indexOf(name)));
  }

  private static Optional<String> parseSource(Fields fields, String field) {
    String source = fields.text(field).orElse("");
    if (source.isEmpty()) {
      return Optional.empty();
    }
    if (field.equals("id_from") && source.equals(Mapping.BODY_HASH)) {
      return Optional.of(source);
    }
    if (!Mapping.isPointer(source)) {
      return Optional.of(parseHeaderName(fields, field, source));
    }
    if (source.length() > MAX_POINTER_CHARS) {
      throw fields.invalid(field, "must have at most " + MAX_POINTER_CHARS + " characters");
    }
    KeyPointer.parse(field, source);
    return Optional.of(source);
  }

  private static List<String> parseKeptHeaders(Fields fields) {
    Set<String> names = new LinkedHashSet<>();
    for (String name : fields.texts("keep_headers")) {
      names.add(parseHeaderName(fields, "keep_headers", name));
    }
    if (names.size() > MAX_KEPT_HEADERS) {
      throw fields.invalid("keep_headers", "must have at most " + MAX_KEPT_HEADERS + " entries");
    }
    // Such event headers would let a provider set due times, or ids that are not deduplicated.
    if (names.stream().anyMatch(name -> name.startsWith("ottla-"))) {
      throw fields.invalid("keep_headers", "must not have names that start with ottla-");
    }
    return List.copyOf(names);
  }

  private static String parseHeaderName(Fields fields, String field, String text) {
    if (!HEADER_NAME.matcher(text).matches()) {
      throw fields.invalid(
          field, "has a value that is not an HTTP header name of at most 100 characters");
    }
    String name = text.toLowerCase(Locale.ROOT);
    if (CREDENTIAL_HEADERS.contains(name)) {
      throw fields.invalid(field, "must not name " + name + ", which contains credentials");
    }
    return name;
  }
}
