package io.ottla.client.admin;

import io.ottla.client.OttlaException;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Response;
import io.ottla.client.wire.Transport;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Implements {@link Schemas#importFrom}. Reads the entire source before it writes. Single use. */
final class SchemaImport {
  private static final int NOT_FOUND = 404;

  private final Transport source;
  private final Schemas target;
  private final Set<VersionKey> visited = new HashSet<>();

  /** Each version follows those that it refers to. */
  private final Map<VersionKey, Fields> versions = new LinkedHashMap<>();

  private final Set<VersionKey> softDeleted = new HashSet<>();
  private final Map<String, String> levelsBySubject = new LinkedHashMap<>();

  private record VersionKey(String subject, int number) {}

  SchemaImport(Transport source, Schemas target) {
    this.source = source;
    this.target = target;
  }

  /** Returns the number of versions. */
  int run() {
    Response subjects = read(Request.get("subjects").query("deleted", true));
    Fields.ofArray("subjects", subjects).texts("subjects").forEach(this::readSubject);
    String defaultLevel = levelOf("the registry", read(Request.get("config")));

    setMode("IMPORT");
    try {
      versions.forEach(this::write);
    } finally {
      setMode("READWRITE");
    }
    List<VersionKey> referrersFirst = new ArrayList<>(versions.keySet());
    Collections.reverse(referrersFirst);
    referrersFirst.stream().filter(softDeleted::contains).forEach(this::softDelete);
    levelsBySubject.forEach(target::setCompatibility);
    if (defaultLevel != null) {
      target.setCompatibility(null, defaultLevel);
    }
    return versions.size();
  }

  private void readSubject(String subject) {
    Response live = source.send(Request.get("subjects", subject, "versions"));
    List<Integer> liveNumbers =
        live.status() == NOT_FOUND ? List.of() : numbersOf(requireSuccess(live));
    for (int number :
        numbersOf(read(Request.get("subjects", subject, "versions").query("deleted", true)))) {
      var key = new VersionKey(subject, number);
      readVersion(key);
      // The second request tells a deleted version from one that was added since the first.
      if (!liveNumbers.contains(number) && source.send(requestFor(key)).status() == NOT_FOUND) {
        softDeleted.add(key);
      }
    }
    Response config = source.send(Request.get("config", subject));
    String level =
        config.status() == NOT_FOUND ? null : levelOf("subject " + subject, requireSuccess(config));
    if (level != null) {
      levelsBySubject.put(subject, level);
    }
  }

  private void readVersion(VersionKey key) {
    if (!visited.add(key)) {
      return;
    }
    Fields version = Fields.of(read(requestFor(key).query("deleted", true)));
    for (Schema.Reference reference : Schema.of(version).references()) {
      readVersion(new VersionKey(reference.subject(), reference.version()));
    }
    versions.put(key, version);
  }

  private static Request requestFor(VersionKey key) {
    return Request.get("subjects", key.subject(), "versions", Integer.toString(key.number()));
  }

  private static List<Integer> numbersOf(Response response) {
    return Fields.ofArray("versions", response).integers("versions");
  }

  /** Fails if the configuration has a rule set, which would otherwise be lost unnoticed. */
  private static @Nullable String levelOf(String owner, Response response) {
    Fields config = Fields.of(response);
    for (String name : List.of("defaultRuleSet", "overrideRuleSet")) {
      if (config.members().get(name) != null) {
        throw OttlaException.of(
            "source_failed",
            "Cannot import the configuration of %s: %s is not supported.".formatted(owner, name));
      }
    }
    return config.optionalText("compatibilityLevel");
  }

  private Response read(Request request) {
    return requireSuccess(source.send(request));
  }

  private static Response requireSuccess(Response response) {
    if (response.status() >= 300) {
      throw OttlaException.of(
          "source_failed", "The source registry responded with status " + response.status() + ".");
    }
    return response;
  }

  private void setMode(String mode) {
    Fields.of(
            target.send(Request.put(target.path("mode")).query("force", true).field("mode", mode)))
        .require("mode");
  }

  /** Also sends a rule set, so that the server rejects it and it is not lost unnoticed. */
  private void write(VersionKey key, Fields version) {
    Request request = Request.post(target.path("subjects", key.subject(), "versions"));
    for (String name : List.of("id", "version", "metadata", "ruleSet")) {
      request.field(name, version.members().get(name));
    }
    try {
      Fields.of(target.send(Schema.of(version).addTo(request))).require("id");
    } catch (OttlaException e) {
      throw OttlaException.of(
          e.code(),
          "Cannot import version %s of subject %s: %s"
              .formatted(key.number(), key.subject(), e.getMessage()),
          e);
    }
  }

  private void softDelete(VersionKey key) {
    try {
      target.delete(key.subject(), key.number(), false);
    } catch (OttlaException e) {
      // An earlier import may have deleted it already.
      if (e.status() != NOT_FOUND || e.retriable()) {
        throw e;
      }
    }
  }
}
