package io.ottla.http.codec;

import io.ottla.cluster.append.Event;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.json.Json;
import io.ottla.http.json.Utf8;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Reads the JSON body of {@code POST /events}, which holds one event or a batch. Most bodies are
 * read by a scan of their bytes, and the others by a parser. JSON values are not copied: each is a
 * slice of the body, from its first token to its last byte. Everything is checked before the first
 * event is handed on.
 */
public final class ProduceBody {
  /** The largest number of events in one body. */
  public static final int MAX_EVENTS = 100_000;

  /** The same if events have ids, which take more memory. */
  private static final int MAX_EVENTS_WITH_IDS = 20_000;

  static final int MAX_TIMEOUT_MS = 60_000;

  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);
  private static final String EVENTS = "events";
  private static final String RESULTS = "results";

  /**
   * The fields that are given beside the body. Each is refused if the body has it too.
   *
   * @param results whether to answer by event or by partition
   */
  public record Beside(
      Optional<String> topic,
      Optional<String> cluster,
      OptionalInt timeoutMs,
      ProducerNumbers numbers,
      Optional<String> results) {
    /** No fields beside the body. */
    public static final Beside NOTHING =
        new Beside(
            Optional.empty(),
            Optional.empty(),
            OptionalInt.empty(),
            ProducerNumbers.NONE,
            Optional.empty());
  }

  /** The things that an answer reports on. */
  public enum Results {
    /** The one event of the body. */
    SINGLE,
    /** Each event. */
    EVENTS,
    /** The events of each partition. */
    PARTITIONS
  }

  /** The request of a body, and the form of its answer. */
  public record Parsed(ProduceRequest request, Results results) {
    /** Returns this request after a change of each event, in input order. */
    public Parsed with(UnaryOperator<Event> change) {
      List<Event> events = new ArrayList<>(request.events());
      events.replaceAll(change);
      return new Parsed(
          new ProduceRequest(
              request.cluster(), request.topic(), events, request.timeout(), request.producer()),
          results);
    }
  }

  private final byte[] body;
  private final int fromBytes;
  private final int toBytes;
  private final Beside beside;

  private ProduceBody(byte[] body, int lengthBytes, Beside beside) {
    this.body = body;
    this.fromBytes = Json.afterByteOrderMark(body, lengthBytes);
    this.toBytes = lengthBytes;
    this.beside = beside;
  }

  /** Reads {@code body[0, lengthBytes)}; the events keep pointing into it. */
  public static Parsed read(byte[] body, int lengthBytes, Beside beside)
      throws InvalidJsonException {
    return new ProduceBody(body, lengthBytes, beside).read();
  }

  /** Returns the memory that ids add to a body of so many events. Refuses too many events. */
  public static long heapBytesOfIds(long events) throws InvalidJsonException {
    if (events > MAX_EVENTS_WITH_IDS) {
      throw new InvalidJsonException(
          ServiceError.of(
              ErrorCode.BATCH_TOO_LARGE,
              "More than "
                  + MAX_EVENTS_WITH_IDS
                  + " events in one body with ids; lines may be more."));
    }
    return events * Event.ID_HEAP_BYTES;
  }

  private Parsed read() throws InvalidJsonException {
    if (!Utf8.isValid(body, fromBytes, toBytes)) {
      throw InvalidJsonException.body("The body is not valid UTF-8.");
    }
    ProduceFields plain = ProduceScan.read(body, fromBytes, toBytes);
    return finish(plain != null ? plain : ProduceParser.read(body, fromBytes, toBytes));
  }

  private static int checkTimeout(int timeoutMs) throws InvalidJsonException {
    if (timeoutMs < 1 || timeoutMs > MAX_TIMEOUT_MS) {
      throw InvalidJsonException.field(
          "timeout_ms", "\"timeout_ms\" must be from 1 to " + MAX_TIMEOUT_MS + ".");
    }
    return timeoutMs;
  }

  private Parsed finish(ProduceFields fields) throws InvalidJsonException {
    String topic = merge("topic", fields.topic, beside.topic());
    String results = merge(RESULTS, fields.results, beside.results());
    String cluster = merge("cluster", fields.cluster, beside.cluster());
    Duration timeout = timeout(fields);
    if (topic == null) {
      throw InvalidJsonException.field("topic", "\"topic\" is required.");
    }
    List<Event> listed = fields.events;
    if (listed != null) {
      if (fields.firstOfSingle != null) {
        throw InvalidJsonException.field(
            fields.firstOfSingle,
            "Beside \"events\" only fields of the whole request may stand; \""
                + fields.firstOfSingle
                + "\" belongs into each event.");
      }
      if (listed.isEmpty()) {
        throw InvalidJsonException.field(EVENTS, "\"events\" must hold at least one event.");
      }
    }
    ProducerNumbers inBody = new ProducerNumbers(said(fields.producerId), said(fields.sequence));
    ProduceRequest request =
        new ProduceRequest(
            Optional.ofNullable(cluster),
            topic,
            listed != null ? listed : List.of(fields.single),
            timeout,
            inBody.and(beside.numbers()).toSequence());
    return new Parsed(request, results(listed != null, results));
  }

  private Duration timeout(ProduceFields fields) throws InvalidJsonException {
    boolean inBody = fields.timeoutMs != ProduceFields.NOT_SAID;
    if (inBody && beside.timeoutMs().isPresent()) {
      throw both("timeout_ms");
    }
    if (beside.timeoutMs().isPresent()) {
      return Duration.ofMillis(checkTimeout(beside.timeoutMs().getAsInt()));
    }
    return inBody ? Duration.ofMillis(fields.timeoutMs) : DEFAULT_TIMEOUT;
  }

  private static OptionalLong said(long number) {
    return number == ProduceFields.NOT_SAID ? OptionalLong.empty() : OptionalLong.of(number);
  }

  private static Results results(boolean batch, @Nullable String results)
      throws InvalidJsonException {
    if (!batch && results != null) {
      throw InvalidJsonException.field(RESULTS, "\"results\" belongs to a batch of events.");
    }
    return switch (results) {
      case null -> batch ? Results.EVENTS : Results.SINGLE;
      case "events" -> Results.EVENTS;
      case "partitions" -> Results.PARTITIONS;
      default ->
          throw InvalidJsonException.field(
              RESULTS, "\"results\" must be \"events\" or \"partitions\".");
    };
  }

  private static @Nullable String merge(
      String name, @Nullable String inBody, Optional<String> beside) throws InvalidJsonException {
    if (inBody != null && beside.isPresent()) {
      throw both(name);
    }
    return inBody != null ? inBody : beside.orElse(null);
  }

  static InvalidJsonException both(String name) {
    return InvalidJsonException.field(
        name, "\"" + name + "\" is given both in the query and in the body.");
  }

  /**
   * The fields of the JSON body of {@code POST /events}, as the body gives them. One owner at a
   * time.
   */
  static final class ProduceFields {
    /** The value of a number that was not given. */
    static final long NOT_SAID = -1;

    @Nullable String topic;
    @Nullable String cluster;
    @Nullable String results;
    long producerId = NOT_SAID;
    long sequence = NOT_SAID;
    long timeoutMs = NOT_SAID;

    /** The list of events; null if the body has no such list. */
    @Nullable List<Event> events;

    /** The event that is made of the fields outside of a list; null only if there is a list. */
    @Nullable Event single;

    /** The name of the first event field outside of a list. */
    @Nullable String firstOfSingle;
  }
}
