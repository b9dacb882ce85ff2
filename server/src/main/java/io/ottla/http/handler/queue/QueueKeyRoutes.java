package io.ottla.http.handler.queue;

import static io.ottla.security.authorization.Action.MANAGE_QUEUE;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.ottla.cluster.api.TextKeys;
import io.ottla.content.filter.EventContent;
import io.ottla.http.codec.Fields;
import io.ottla.http.routing.Plans;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.service.Services;
import io.ottla.service.queue.ScannedQueues;
import io.ottla.service.queue.ScannedQueues.KeyBacklog;
import io.ottla.service.queue.ServedQueue;
import io.ottla.state.queue.QueueResult.ClearKeyResult;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

/** Reports and clears the backlog of a key, in a queue that is ordered by key. Thread-safe. */
public final class QueueKeyRoutes {
  /** Bounds the size of a queue's description. */
  private static final int MAX_REPORTED_KEY_BYTES = 1024;

  private final Services services;

  public QueueKeyRoutes(Services services) {
    this.services = services;
  }

  public List<Route> routes() {
    return List.of(Route.of("POST", "/queue/{name}/clear-key", this::clear).requires(MANAGE_QUEUE));
  }

  @JsonInclude(JsonInclude.Include.NON_ABSENT)
  record BlockedKeyJson(
      String topic,
      int partition,
      long offset,
      long blocked,
      Optional<String> key,
      Optional<String> keyBase64) {
    static BlockedKeyJson of(KeyBacklog backlog, Optional<byte[]> key) {
      Optional<String> text =
          key.map(bytes -> new String(bytes, UTF_8))
              .filter(decoded -> Arrays.equals(decoded.getBytes(UTF_8), key.get()))
              .filter(TextKeys::isPlain);
      return new BlockedKeyJson(
          backlog.partition().topic().name(),
          backlog.partition().key().partition(),
          backlog.key().headOffset(),
          backlog.key().blocked(),
          text,
          key.filter(_ -> text.isEmpty()).map(Base64.getEncoder()::encodeToString));
    }
  }

  record ClearedKeyJson(long dead, boolean complete) {}

  /** A key is part of an event, so it is included only for a principal that may consume it. */
  static List<BlockedKeyJson> blockedKeys(
      Services services, ServedQueue queue, ServedQueue readable) {
    List<BlockedKeyJson> keys = new ArrayList<>();
    for (KeyBacklog backlog : queue.awaitLeaders(ScannedQueues::largestBacklogs)) {
      Optional<byte[]> key =
          readable
              .partition(backlog.partition().topic().name(), backlog.partition().key().partition())
              .flatMap(partition ->
                  services.queueReader().readKey(partition, backlog.key().headOffset()))
              .filter(bytes -> bytes.length <= MAX_REPORTED_KEY_BYTES);
      keys.add(BlockedKeyJson.of(backlog, key));
    }
    return keys;
  }

  private Reply clear(Request request) {
    Fields fields = request.fields(Plans.fields("cluster", "topic", "key", "key_base64"));
    fields.rejectNull("topic");
    ServedQueue queue =
        JobSelectors.narrow(fields, QueueRoutes.findQueue(services, request, fields, MANAGE_QUEUE));
    ByteBuffer key = fields.key().orElseThrow(() -> fields.missing("key"));
    if (fields.hasPlainTextKey()) {
      validateTextKey(fields, queue, key);
    }
    return Plans.reply(
        fields,
        consent -> {
          ClearKeyResult cleared = ScannedQueues.clearKey(queue, key, consent);
          return Reply.json(200, new ClearedKeyJson(cleared.deadLetters(), cleared.isComplete()));
        });
  }

  /** Rejects text that is not a blocked key, and may stand for a key with a schema id. */
  private void validateTextKey(Fields fields, ServedQueue queue, ByteBuffer text) {
    List<ByteBuffer> blocked =
        queue.awaitLeaders(ScannedQueues::largestBacklogs).stream()
            .map(each -> services.queueReader().readKey(each.partition(), each.key().headOffset()))
            .flatMap(Optional::stream)
            .map(ByteBuffer::wrap)
            .toList();
    if (blocked.contains(text)) {
      return;
    }
    if (blocked.stream().anyMatch(key -> EventContent.possibleTexts(key).contains(text))) {
      throw fields.invalid(
          "key", "is stored with a schema id: give the key as \"blocked_keys\" shows it");
    }
    JobSelectors.validateTextKey(fields, queue);
  }
}
