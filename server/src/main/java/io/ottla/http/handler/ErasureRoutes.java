package io.ottla.http.handler;

import static io.ottla.security.authorization.Action.ERASE;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import io.ottla.cluster.api.ErasureStatus;
import io.ottla.cluster.api.TextKeys;
import io.ottla.http.codec.Fields;
import io.ottla.http.codec.Paging;
import io.ottla.http.routing.Plans;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.json.Utf8;
import io.ottla.platform.result.Page;
import io.ottla.service.Services;
import io.ottla.service.admin.Erasures;
import io.ottla.state.metadata.Erasure;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;

/** Routes that erase the events of keys. No response or error repeats a key. Thread-safe. */
public final class ErasureRoutes {
  private static final Paging PAGING = new Paging("erasures");
  private static final int MAX_DELAYS = 10;

  private final Services services;

  public ErasureRoutes(Services services) {
    this.services = services;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("POST", "/topic/{name}/erasures", this::start).requires(ERASE),
        Route.listing("/topic/{name}/erasures", this::list).requires(ERASE),
        Route.listing("/topic/{name}/erasures/{id}", this::describe).requires(ERASE));
  }

  record DelayJson(int partition, String reason) {}

  record ErasureJson(
      UUID id,
      String topic,
      String state,
      Instant requestedAt,
      Optional<Instant> completedAt,
      int keyCount,
      long erasedEvents,
      long cancelledJobs,
      OptionalLong remainingOffsets,
      List<DelayJson> waiting,
      @JsonInclude(Include.NON_ABSENT) Optional<List<Integer>> unmatchedKeys) {
    static ErasureJson of(ErasureStatus status) {
      Erasure erasure = status.erasure();
      return new ErasureJson(
          erasure.id(),
          erasure.topic(),
          erasure.isRunning() ? "running" : status.hasOtherKeyEncodings() ? "partial" : "completed",
          Instant.ofEpochMilli(erasure.requestedAtMs()),
          erasure.completedAtMs().map(Instant::ofEpochMilli),
          erasure.keys().size(),
          status.erasedEvents(),
          erasure.cancelledJobs(),
          status.remainingOffsets(),
          status.delays().entrySet().stream()
              .limit(MAX_DELAYS)
              .map(delay ->
                  new DelayJson(delay.getKey(), delay.getValue().name().toLowerCase(Locale.ROOT)))
              .toList(),
          status.unmatchedKeys().filter(_ -> !erasure.isRunning()));
    }
  }

  /** {@code POST /topic/{name}/erasures}: starts to erase the events of some keys. */
  private Reply start(Request request) {
    Fields fields = request.fields(Plans.fields("cluster", "keys", "keys_base64", "force"));
    return Plans.reply(
        fields,
        consent -> {
          var erasure =
              new Erasures.ErasureRequest(
                  fields.text("cluster"),
                  request.pathParameter(0),
                  parseKeys(fields),
                  fields.texts("keys").stream().anyMatch(TextKeys::isPlain),
                  consent);
          return Reply.json(
              202, ErasureJson.of(services.erasures(request.permissions()).start(erasure)));
        });
  }

  private static List<byte[]> parseKeys(Fields fields) {
    List<byte[]> keys = new ArrayList<>();
    for (String text : nonEmptyTexts(fields, "keys")) {
      keys.add(Utf8.encode(text, "keys"));
    }
    for (String text : nonEmptyTexts(fields, "keys_base64")) {
      try {
        keys.add(Base64.getDecoder().decode(text));
      } catch (IllegalArgumentException e) {
        throw fields.invalid("keys_base64", "must contain only Base64");
      }
    }
    if (keys.isEmpty() || keys.size() > Erasure.MAX_KEYS) {
      throw fields.invalid(
          "keys", "and \"keys_base64\" must together have from 1 to " + Erasure.MAX_KEYS + " keys");
    }
    return keys;
  }

  /** An unset variable must not pass for a key whose events were erased. */
  private static List<String> nonEmptyTexts(Fields fields, String name) {
    List<String> texts = fields.texts(name);
    if (texts.contains("")) {
      throw fields.invalid(name, "must not contain an empty key");
    }
    return texts;
  }

  record ErasureListJson(List<ErasureJson> erasures, Optional<String> nextCursor) {}

  /** {@code GET /topic/{name}/erasures}: lists the erasures of a topic, newest first. */
  private Reply list(Request request) {
    Fields fields = request.fields(Set.of("cluster", "limit", "cursor"));
    Page<ErasureJson> page =
        services
            .erasures(request.permissions())
            .list(fields.text("cluster"), request.pathParameter(0), PAGING.parse(fields))
            .map(ErasureJson::of);
    return Reply.json(200, new ErasureListJson(page.items(), PAGING.nextCursor(page)));
  }

  /** {@code GET /topic/{name}/erasures/{id}}: returns the status of an erasure. */
  private Reply describe(Request request) {
    Optional<String> cluster = request.fields(Set.of("cluster")).text("cluster");
    ErasureStatus status =
        services
            .erasures(request.permissions())
            .describe(cluster, request.pathParameter(0), request.pathParameter(1));
    return Reply.json(200, ErasureJson.of(status));
  }
}
