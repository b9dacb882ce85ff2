package io.ottla.http.handler.queue;

import static io.ottla.http.routing.RequestHandler.orProblem;
import static io.ottla.security.authorization.Action.CONSUME;
import static io.ottla.security.authorization.Action.OPERATE;

import io.ottla.cluster.append.Event;
import io.ottla.http.codec.EventJson;
import io.ottla.http.codec.Fields;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.json.JsonBuffer;
import io.ottla.http.json.KnownFields;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.service.Services;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.service.queue.Lease;
import io.ottla.service.queue.QueueEvent;
import io.ottla.service.queue.QueuePartition;
import io.ottla.service.queue.ServedQueue;
import io.ottla.service.queue.TakeEvents.LeaseScope;
import io.ottla.service.queue.TakeEvents.TakeRequest;
import io.ottla.service.queue.TakeEvents.TakeResult;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueTable.QueueKey;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The routes that take and finish the events of a queue, and those of its dead letters.
 * Thread-safe.
 */
public final class QueueEventRoutes {
  private static final int MAX_BYTES = 4 << 20;
  private static final int MAX_REASON_CHARS = 200;
  private static final int MOST_ACKS = 2 * Lease.MAX_EVENTS;
  private static final List<String> VERDICTS = List.of("reject", "release", "accept", "renew");
  private static final KnownFields ACK = known("cluster", "delay_ms", "reason");
  private static final KnownFields TAKE =
      known("cluster", "delay_ms", "reason", "id", "max_events", "wait_ms");
  private static final Pattern CURSOR = Pattern.compile("(\\d{1,9})-(\\d{1,18})");

  private final Services use;

  public QueueEventRoutes(Services use) {
    this.use = use;
  }

  private static KnownFields known(String... names) {
    return KnownFields.of(Set.copyOf(Stream.concat(VERDICTS.stream(), Stream.of(names)).toList()));
  }

  public List<Route> routes() {
    return List.of(
        Route.of("POST", "/queue/{name}/take", request -> work(request, true))
            .ofNode()
            .needs(CONSUME),
        Route.of("POST", "/queue/{name}/ack", request -> work(request, false))
            .ofNode()
            .needs(CONSUME),
        Route.of("GET", "/queue/{name}/dead", this::listDead).needs(CONSUME),
        Route.of("POST", "/queue/{name}/redrive", r -> settle(r, AckType.REDRIVE)).needs(OPERATE),
        Route.of("DELETE", "/queue/{name}/dead", r -> settle(r, AckType.DISCARD)).needs(OPERATE));
  }

  /** An ack, with the lease as the worker has written it. */
  private record SentAck(String text, Lease lease, Ack ack) {}

  private Reply work(Request request, boolean takes)
      throws InvalidJsonException, ProblemException, InterruptedException {
    Fields fields = request.fields(takes ? TAKE : ACK);
    List<SentAck> sent = acks(fields);
    ReadLimits limits = limits(request, fields, takes ? 1 : 0);
    StringBuilder identity = new StringBuilder(fields.text("id").orElse(""));
    sent.stream()
        .filter(one -> one.ack.type() != AckType.RENEW)
        .map(SentAck::text)
        .distinct()
        .forEach(identity::append);
    ServedQueue queue =
        orProblem(QueueRoutes.find(use, request, fields, CONSUME).requireNotWebhook());
    Map<Long, QueueKey> places = new HashMap<>();
    queue.partitions().forEach(one -> places.put(Lease.partitionHashOf(one.key()), one.key()));
    Map<QueueKey, List<Ack>> acks = new HashMap<>();
    for (SentAck one : sent) {
      QueueKey key = places.get(one.lease.partitionHash());
      if (key != null) {
        acks.computeIfAbsent(key, _ -> new ArrayList<>()).add(one.ack);
      }
    }
    long lease = identity.isEmpty() ? Lease.randomId() : Lease.idForRequest(identity.toString());
    LeaseScope scope = identity.isEmpty() ? LeaseScope.ATTEMPT : LeaseScope.REQUEST;
    TakeResult result =
        use.takeEvents().take(queue, new TakeRequest(lease, scope, acks, limits, request.caller()));
    if (result.error().isPresent()) {
      throw new ProblemException(Problem.of(result.error().get()));
    }

    Set<String> lost = new LinkedHashSet<>();
    for (SentAck one : sent) {
      QueueKey key = places.get(one.lease.partitionHash());
      if (key == null || result.ackResults().get(key).staleAcks().contains(one.ack)) {
        lost.add('"' + one.text + '"');
      }
    }
    JsonBuffer out = new JsonBuffer(512 * (1 + result.events().size()));
    out.raw("{\"lost\":[").raw(String.join(",", lost)).raw(']');
    List<QueueEvent> events = result.events();
    out.raw(",\"lease_ms\":")
        .number(
            events.isEmpty()
                ? queue.queue().settings().leaseMs()
                : events.getFirst().partition().rules().leaseMs());
    if (takes) {
      out.raw(",\"lease\":")
          .raw(events.isEmpty() ? "null" : '"' + Lease.encode(lease, events) + '"');
      write(
          out,
          events,
          one -> out.raw(",\"lease\":\"").raw(Lease.encode(lease, List.of(one))).raw('"'));
    }
    return Reply.json(200, out.raw('}'));
  }

  private static ReadLimits limits(Request request, Fields fields, int usualEvents)
      throws InvalidJsonException {
    int maxEvents = fields.integer("max_events", 1, Lease.MAX_EVENTS).orElse(usualEvents);
    return new ReadLimits(maxEvents, MAX_BYTES, fields.maxWait(), request.memory().answer());
  }

  /**
   * Reads the acks. Those of single events come first, so they are exceptions to their answer's.
   */
  private static List<SentAck> acks(Fields fields) throws InvalidJsonException {
    long delayMs = fields.longInteger("delay_ms", 0, Event.MAX_DELAY_MS).orElse(Ack.BACK_OFF);
    String reason = fields.text("reason").orElse("");
    if (reason.codePointCount(0, reason.length()) > MAX_REASON_CHARS) {
      throw fields.invalid("reason", "must have at most " + MAX_REASON_CHARS + " characters");
    }
    List<SentAck> acks = new ArrayList<>();
    long events = 0;
    for (String name : VERDICTS) {
      for (String text : fields.oneOrMoreTexts(name)) {
        AckType verdict = AckType.valueOf(name.toUpperCase(Locale.ROOT));
        Lease lease =
            Lease.parse(text)
                .orElseThrow(() -> fields.invalid(name, "must have leases that take has answered"));
        for (var range : lease.ranges().entrySet()) {
          Ack ack = new Ack(verdict, lease.id(), range.getKey(), range.getValue(), delayMs, reason);
          acks.add(new SentAck(text, lease, ack));
          events += ack.end() - ack.first();
        }
        if (acks.size() > MOST_ACKS || events > ServedQueue.PARTITION_CAPACITY) {
          throw fields.invalid(
              name, "is too long: a request may name 2,000 leases with 10,000 events");
        }
      }
    }
    acks.sort(
        Comparator.comparingLong(
            one -> one.lease.ranges().lastEntry().getValue() - one.lease.ranges().firstKey()));
    return acks;
  }

  /** Writes the member {@code events}. Each event gets its delivery, and more members. */
  private static void write(JsonBuffer out, List<QueueEvent> events, Consumer<QueueEvent> more) {
    out.raw(",\"events\":[");
    byte[] start = {};
    for (int i = 0; i < events.size(); i++) {
      QueueEvent event = events.get(i);
      QueuePartition of = event.partition();
      if (i == 0 || !of.key().equals(events.get(i - 1).partition().key())) {
        start = EventJson.startOf(of.topic().name(), of.key().partition());
      }
      EventJson.writeEvent(out.raw(i > 0 ? "," : ""), start, event.record(), false);
      out.truncateTo(out.lengthBytes() - 1);
      out.raw(",\"delivery\":").number(event.range().deliveries());
      more.accept(event);
      out.raw('}');
    }
    out.raw(']');
  }

  private Reply listDead(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(Set.of("cluster", "max_events", "cursor"));
    ReadLimits limits = limits(request, fields, 100);
    Matcher cursor = CURSOR.matcher(fields.text("cursor").orElse("0-0"));
    if (!cursor.matches()) {
      throw fields.invalid("cursor", "must be that of an earlier answer");
    }
    ServedQueue queue = QueueRoutes.find(use, request, fields, CONSUME);
    int from = Integer.parseInt(cursor.group(1));
    List<QueueEvent> events =
        orProblem(
            use.queueReader()
                .readDeadLetters(queue, from, Long.parseLong(cursor.group(2)), limits));
    JsonBuffer out = new JsonBuffer(512).raw("{\"cursor\":");
    if (events.isEmpty()) {
      out.raw("null");
    } else {
      QueueEvent last = events.getLast();
      out.string(queue.partitions().indexOf(last.partition()) + "-" + (last.offset() + 1));
    }
    write(
        out,
        events,
        event -> {
          long keptMs = event.partition().topic().config().retentionMs();
          Instant expiry = Instant.ofEpochMilli(event.record().timestampMs()).plusMillis(keptMs);
          out.raw(",\"reason\":").string(event.range().reason());
          out.raw(",\"expires_at\":").raw(keptMs < 0 ? "null" : "\"" + expiry + "\"");
        });
    return Reply.json(200, out.raw('}'));
  }

  record SettledLetters(long count) {}

  /** Redrives or discards the named dead letters, or all. */
  private Reply settle(Request request, AckType verdict)
      throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(Set.of("cluster", "events"));
    if (fields.isNull("events")) {
      throw fields.invalid("events", "cannot be null; leave it out to mean all");
    }
    List<Fields> events = fields.objects("events", Set.of("topic", "partition", "offset"));
    ServedQueue queue = QueueRoutes.find(use, request, fields, OPERATE);
    Map<QueueKey, List<Ack>> named = new HashMap<>();
    for (Fields event : events) {
      int number = event.partition().orElseThrow(() -> event.missing("partition"));
      long offset =
          event.longInteger("offset", 0, Long.MAX_VALUE).orElseThrow(() -> event.missing("offset"));
      QueuePartition partition =
          queue
              .partition(event.requiredText("topic"), number)
              .orElseThrow(() -> event.invalid("partition", "is no partition of this queue"));
      named
          .computeIfAbsent(partition.key(), _ -> new ArrayList<>())
          .add(new Ack(verdict, 0, offset, offset + 1));
    }
    List<Ack> all = List.of(new Ack(verdict, 0, 0, Long.MAX_VALUE));
    long count = 0;
    for (QueuePartition partition : queue.partitions()) {
      List<Ack> acks = fields.has("events") ? named.get(partition.key()) : all;
      if (acks != null) {
        count += orProblem(partition.ack(acks)).settledCounts().stream().reduce(0L, Long::sum);
      }
    }
    return Reply.json(200, new SettledLetters(count));
  }
}
