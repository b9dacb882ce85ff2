package io.ottla.http.codec;

import io.ottla.cluster.serving.append.Event;
import io.ottla.platform.json.Utf8;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.text.ByteOrderMark;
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
 * Parses the JSON body of {@code POST /events}, which contains one event or a batch.
 *
 * <p>{@link ProduceScanner} is the fast path for typical bodies, and {@link ProduceParser} handles
 * the rest. Event values are not copied: each is a slice of the body, without surrounding
 * whitespace. The entire body is validated before any event is returned.
 */
public final class ProduceBody {
  /** The maximum number of events in one body. */
  public static final int MAX_EVENTS = 100_000;

  /** The maximum number of events in one body if they have ids, which need extra memory. */
  private static final int MAX_EVENTS_WITH_IDS = 20_000;

  static final int MAX_TIMEOUT_MS = 60_000;

  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);
  private static final String EVENTS = "events";
  private static final String RESULTS = "results";

  /**
   * Parameters from the query string and headers. It is an error if the body also sets one of them.
   *
   * @param results {@code events} or {@code partitions}, the granularity of the response
   */
  public record RequestParams(
      Optional<String> topic,
      Optional<String> cluster,
      OptionalInt timeoutMs,
      ProducerParams producerParams,
      Optional<String> results) {
    /** No parameters outside the body. */
    public static final RequestParams NONE =
        new RequestParams(
            Optional.empty(),
            Optional.empty(),
            OptionalInt.empty(),
            ProducerParams.NONE,
            Optional.empty());
  }

  /** The granularity at which the response reports results. */
  public enum ResultFormat {
    /** The result of the body's only event. */
    SINGLE,
    /** One result per event. */
    EVENTS,
    /** One result per partition. */
    PARTITIONS
  }

  /** A parsed produce request and the format of its response. */
  public record Parsed(ProduceRequest request, ResultFormat resultFormat) {
    /** Returns a copy with {@code mapper} applied to each event, in input order. */
    public Parsed mapEvents(UnaryOperator<Event> mapper) {
      List<Event> events = new ArrayList<>(request.events());
      events.replaceAll(mapper);
      return new Parsed(request.withEvents(events), resultFormat);
    }
  }

  private final byte[] body;
  private final int fromBytes;
  private final int toBytes;
  private final RequestParams params;

  private ProduceBody(byte[] body, int lengthBytes, RequestParams params) {
    this.body = body;
    this.fromBytes = ByteOrderMark.length(body, 0, lengthBytes);
    this.toBytes = lengthBytes;
    this.params = params;
  }

  /**
   * Parses {@code body[0, lengthBytes)}. The returned events reference the array, so it must not be
   * modified while they are in use.
   *
   * @throws ServiceException if the body is invalid or conflicts with {@code params}
   */
  public static Parsed read(byte[] body, int lengthBytes, RequestParams params) {
    return new ProduceBody(body, lengthBytes, params).read();
  }

  /** Throws {@code BATCH_TOO_LARGE} if not even an idle server could reserve the given memory. */
  public static void requireCapacity(MemoryReservation memory, long bytes) {
    if (memory.wouldExceedCapacity(bytes)) {
      throw ServiceError.of(
              ErrorCode.BATCH_TOO_LARGE,
              "The events exceed the server's memory for requests. Send fewer, or use NDJSON.")
          .notAppended()
          .exception();
    }
  }

  /**
   * Returns the additional heap memory, in bytes, for the ids of the given number of events.
   *
   * @throws ServiceException if the number exceeds the limit for events with ids
   */
  public static long idHeapBytes(long eventCount) {
    if (eventCount > MAX_EVENTS_WITH_IDS) {
      throw new ServiceException(
          ErrorCode.BATCH_TOO_LARGE,
          "A JSON body may contain at most "
              + MAX_EVENTS_WITH_IDS
              + " events with ids. Use application/x-ndjson to send more.");
    }
    return eventCount * Event.ID_HEAP_BYTES;
  }

  private Parsed read() {
    if (!Utf8.isValid(body, fromBytes, toBytes)) {
      throw new ServiceException(ErrorCode.INVALID_REQUEST, "The body is not valid UTF-8.");
    }
    ProduceFields scanned = ProduceScanner.read(body, fromBytes, toBytes);
    return buildRequest(scanned != null ? scanned : ProduceParser.read(body, fromBytes, toBytes));
  }

  private static int checkTimeout(int timeoutMs) {
    if (timeoutMs < 1 || timeoutMs > MAX_TIMEOUT_MS) {
      throw ServiceException.invalid(
          "timeout_ms", "\"timeout_ms\" must be between 1 and " + MAX_TIMEOUT_MS + ".");
    }
    return timeoutMs;
  }

  private Parsed buildRequest(ProduceFields fields) {
    String topic = merge("topic", fields.topic, params.topic());
    String results = merge(RESULTS, fields.results, params.results());
    String cluster = merge("cluster", fields.cluster, params.cluster());
    Duration timeout = timeout(fields);
    if (topic == null) {
      throw ServiceException.invalid("topic", "\"topic\" is required.");
    }
    List<Event> events = fields.events;
    if (events != null) {
      if (fields.fieldBesideEvents != null) {
        throw ServiceException.invalid(
            fields.fieldBesideEvents,
            "\""
                + fields.fieldBesideEvents
                + "\" is not allowed at the top level together with \"events\". Set it on each"
                + " event.");
      }
      if (events.isEmpty()) {
        throw ServiceException.invalid(EVENTS, "\"events\" must contain at least one event.");
      }
    }
    ProducerParams bodyParams =
        new ProducerParams(
            toOptional(fields.producerId),
            Optional.ofNullable(fields.producerUuid),
            toOptional(fields.sequence));
    ProduceRequest request =
        new ProduceRequest(
            Optional.ofNullable(cluster),
            topic,
            events != null ? events : List.of(fields.singleEvent),
            timeout,
            bodyParams.merge(params.producerParams()).toSequence());
    return new Parsed(request, parseResultFormat(events != null, results));
  }

  private Duration timeout(ProduceFields fields) {
    boolean inBody = fields.timeoutMs != ProduceFields.UNSET;
    if (inBody && params.timeoutMs().isPresent()) {
      throw duplicateField("timeout_ms");
    }
    if (params.timeoutMs().isPresent()) {
      return Duration.ofMillis(checkTimeout(params.timeoutMs().getAsInt()));
    }
    return inBody ? Duration.ofMillis(fields.timeoutMs) : DEFAULT_TIMEOUT;
  }

  private static OptionalLong toOptional(long number) {
    return number == ProduceFields.UNSET ? OptionalLong.empty() : OptionalLong.of(number);
  }

  private static ResultFormat parseResultFormat(boolean isBatch, @Nullable String results) {
    if (!isBatch && results != null) {
      throw ServiceException.invalid(RESULTS, "\"results\" requires a batch in \"events\".");
    }
    return switch (results) {
      case null -> isBatch ? ResultFormat.EVENTS : ResultFormat.SINGLE;
      case "events" -> ResultFormat.EVENTS;
      case "partitions" -> ResultFormat.PARTITIONS;
      default ->
          throw ServiceException.invalid(
              RESULTS, "\"results\" must be \"events\" or \"partitions\".");
    };
  }

  private static @Nullable String merge(
      String name, @Nullable String bodyValue, Optional<String> queryValue) {
    if (bodyValue != null && queryValue.isPresent()) {
      throw duplicateField(name);
    }
    return bodyValue != null ? bodyValue : queryValue.orElse(null);
  }

  static ServiceException duplicateField(String name) {
    return ServiceException.invalid(
        name, "\"" + name + "\" is given both in the query and in the body.");
  }

  /**
   * The fields of a {@code POST /events} body, before query parameters and defaults are applied.
   * Not thread-safe.
   */
  static final class ProduceFields {
    /** The value of a numeric field that is absent. */
    static final long UNSET = -1;

    @Nullable String topic;
    @Nullable String cluster;
    @Nullable String results;
    @Nullable String producerUuid;
    long producerId = UNSET;
    long sequence = UNSET;
    long timeoutMs = UNSET;

    /** The {@code events} array, or null if the body has none. */
    @Nullable List<Event> events;

    /** The event built from the top-level fields. May be null only if {@link #events} is set. */
    @Nullable Event singleEvent;

    /**
     * The first event field that is set at the top level of a body with {@link #events}, if any.
     */
    @Nullable String fieldBesideEvents;
  }
}
