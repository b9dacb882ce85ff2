package io.ottla.http.handler;

import static io.ottla.security.authorization.Action.CONSUME;
import static io.ottla.security.authorization.Action.OPERATE;
import static io.ottla.security.authorization.Action.PRODUCE;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.serving.append.Event;
import io.ottla.http.codec.Fields;
import io.ottla.http.codec.Paging;
import io.ottla.http.codec.ProduceBody;
import io.ottla.http.codec.TransactionParser;
import io.ottla.http.handler.event.IdempotencyKey;
import io.ottla.http.handler.event.ProduceQuery;
import io.ottla.http.handler.event.TraceHeaders;
import io.ottla.http.json.KnownFields;
import io.ottla.http.problem.HttpErrors;
import io.ottla.http.routing.Deduplication;
import io.ottla.http.routing.Plans;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.head.MediaType;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.Page;
import io.ottla.platform.result.PageRequest;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.Services;
import io.ottla.service.consumer.offset.CommitRequest;
import io.ottla.service.consumer.offset.CommitResult;
import io.ottla.service.produce.ProducerSequence;
import io.ottla.service.produce.TransactionEvents.TopicEvent;
import io.ottla.service.queue.Lease;
import io.ottla.service.queue.ServedQueue;
import io.ottla.service.transaction.DescribeTransactions;
import io.ottla.service.transaction.DescribeTransactions.BlockedPartition;
import io.ottla.service.transaction.KafkaTransactions;
import io.ottla.service.transaction.PublishAndCommit;
import io.ottla.service.transaction.PublishAndCommit.CommittedTransaction;
import io.ottla.service.transaction.PublishAndCommit.TransactionRequest;
import io.ottla.state.metadata.Names;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.UnaryOperator;

/** Routes that commit, list and abort transactions, and delete transactional ids. Thread-safe. */
public final class TransactionRoutes {
  private static final Paging PAGING = new Paging("transactions");
  private static final KnownFields FIELDS =
      KnownFields.of(
          Set.of(
              "events",
              "consumer_id",
              "cursor",
              "offsets",
              "queue",
              "accept",
              "producer_id",
              "producer_uuid",
              "sequence",
              "cluster",
              "timeout_ms",
              "trace"));

  /**
   * The approximate number of extra heap copies of a body: parsed fields, batches, transaction
   * parts and the command.
   */
  private static final int BODY_COPIES = 5;

  private static final int MAX_BODY_BYTES = 4 << 20;
  private static final int UNTRACKED_BODY_BYTES = 4096;
  private static final Duration MEMORY_TIMEOUT = Duration.ofSeconds(3);

  private final Services services;

  public TransactionRoutes(Services services) {
    this.services = services;
  }

  public List<Route> routes() {
    return List.of(
        Route.of(
                "POST",
                "/transaction",
                Map.of(
                    MediaType.JSON, new Route.BodyHandler.Buffered(this::commit, MAX_BODY_BYTES)))
            .deduplicatesBy(Deduplication.IDEMPOTENCY_KEY, Deduplication.PRODUCER_SEQUENCE)
            .onAnyNode()
            .requires(PRODUCE),
        Route.listing("/transaction", this::list).onAnyNode().filtered(),
        Route.of("DELETE", "/transaction/{id}", this::abort).onAnyNode().requires(OPERATE),
        Route.of("DELETE", "/transactional-id", this::deleteIds).onAnyNode().requires(OPERATE));
  }

  @JsonInclude(Include.NON_ABSENT)
  record TransactionJson(
      String cluster,
      boolean committed,
      int count,
      Optional<Boolean> repeated,
      OptionalLong idWindowMs,
      Optional<String> group,
      Optional<List<CommitResult.Committed>> offsets) {}

  private Reply commit(Request request) throws InterruptedException {
    if (request.bodyLengthBytes() > UNTRACKED_BODY_BYTES) {
      long copiesBytes = (long) BODY_COPIES * request.bodyLengthBytes();
      ProduceBody.requireCapacity(request.memory().request(), copiesBytes);
      if (!request.memory().request().reserve(copiesBytes, MEMORY_TIMEOUT)) {
        throw HttpErrors.OVERLOADED.notAppended().exception();
      }
    }
    Fields fields = request.fields(FIELDS);
    Optional<ProducerSequence> producer =
        ProduceQuery.parseProducer(fields, request.headers()).toSequence();
    Optional<String> key = Optional.ofNullable(IdempotencyKey.of(request.headers()).key());
    if (key.isPresent() && producer.isPresent()) {
      throw fields.invalid("Idempotency-Key", "cannot be combined with a sequence");
    }
    var transaction =
        new TransactionRequest(
            fields.text("cluster"),
            parseEvents(request, fields),
            producer,
            key,
            Duration.ofMillis(fields.integer("timeout_ms", 1, 60_000).orElse(10_000)));
    CommittedTransaction result;
    try {
      result = execute(request, fields, transaction);
    } catch (ServiceException e) {
      throw e.error().mayHaveAppended() ? e : e.error().notAppended().exception();
    }
    return Reply.json(
        result.isReadable() ? 201 : 202,
        new TransactionJson(
            result.cluster(),
            true,
            transaction.events().size(),
            Optional.of(true).filter(_ -> result.isDuplicate()),
            result.keyWindowMs(),
            result.commit().map(CommitResult::group),
            result.commit().map(CommitResult::committed)));
  }

  private static List<TopicEvent> parseEvents(Request request, Fields fields) {
    UnaryOperator<Event> tracer = TraceHeaders.of(fields, request.headers()).newMapper();
    return TransactionParser.parseEvents(fields, request.body(), request.bodyLengthBytes()).stream()
        .map(parsed -> new TopicEvent(parsed.topic(), tracer.apply(parsed.event())))
        .toList();
  }

  private CommittedTransaction execute(
      Request request, Fields fields, TransactionRequest transaction) {
    Permissions permissions = request.permissions();
    PublishAndCommit service = services.publishAndCommit(permissions, request.memory().request());
    boolean commitsOffsets =
        fields.has("consumer_id") || fields.has("cursor") || fields.hasNonEmpty("offsets");
    if (fields.has("queue") || fields.hasNonEmpty("accept")) {
      if (commitsOffsets) {
        throw fields.invalid("accept", "cannot be combined with an offset commit");
      }
      List<Lease> leases = parseLeases(fields);
      ServedQueue queue =
          services
              .queues(permissions, CONSUME)
              .find(transaction.cluster(), fields.requiredText("queue"))
              .requireNotWebhook();
      return service.accept(transaction, queue, leases).orThrow();
    }
    if (commitsOffsets) {
      long consumerId =
          fields
              .longInteger("consumer_id", 1, Long.MAX_VALUE)
              .orElseThrow(() -> fields.missing("consumer_id"));
      var offsetCommit = OffsetRoutes.parseCommit(fields, consumerId);
      if (offsetCommit instanceof CommitRequest.Position) {
        throw fields.missing("cursor");
      }
      return service.commit(transaction, offsetCommit).orThrow();
    }
    if (transaction.events().isEmpty()) {
      throw fields.invalid(
          "events",
          "must contain at least one event, unless the transaction commits offsets or"
              + " accepts leases");
    }
    return service.publish(transaction).orThrow();
  }

  private static List<Lease> parseLeases(Fields fields) {
    List<Lease> leases = new ArrayList<>();
    for (String text : fields.oneOrMoreTexts("accept")) {
      leases.add(
          Lease.parse(text)
              .orElseThrow(
                  () -> fields.invalid("accept", "must contain leases returned by /take")));
    }
    if (leases.isEmpty()
        || leases.stream().mapToInt(lease -> lease.ranges().size()).sum() > Lease.MAX_EVENTS) {
      throw fields.invalid("accept", "must contain 1 to 1,000 leases");
    }
    return leases;
  }

  record OpenTransactionJson(
      String transactionalId,
      String cluster,
      Instant since,
      int timeoutMs,
      List<BlockedPartition> partitions) {}

  record TransactionListJson(List<OpenTransactionJson> transactions, Optional<String> nextCursor) {}

  private Reply list(Request request) {
    DescribeTransactions service = services.describeTransactions(request.permissions());
    Fields fields = request.fields(Set.of("cluster", "limit", "cursor"));
    PageRequest requested = PAGING.parse(fields);
    Optional<String> clusterName = request.listedCluster(fields);
    List<ServingCluster> clusters =
        clusterName.isEmpty()
            ? service.resolver().clusters()
            : List.of(service.resolver().cluster(clusterName));
    List<OpenTransactionJson> transactions = new ArrayList<>();
    for (ServingCluster cluster : clusters) {
      for (var transaction : service.list(cluster)) {
        transaction
            .id()
            .map(id ->
                new OpenTransactionJson(
                    id.name(),
                    cluster.name(),
                    transaction.startedAt(),
                    id.timeoutMs(),
                    transaction.partitions()))
            .ifPresent(transactions::add);
      }
    }
    Page<OpenTransactionJson> page =
        requested.select(
            transactions.stream(),
            open -> PageRequest.keyOf(open.cluster(), open.transactionalId()));
    return Reply.json(200, new TransactionListJson(page.items(), PAGING.nextCursor(page)));
  }

  private Reply abort(Request request) {
    Fields fields = request.fields(Plans.fields("cluster"));
    KafkaTransactions service = services.kafkaTransactions(request.permissions());
    return Plans.noContent(
        fields,
        consent -> service.abort(findCluster(request, fields), request.pathParameter(0), consent));
  }

  private Reply deleteIds(Request request) {
    Fields fields = request.fields(Set.of("cluster", "name", "prefix", "idle_ms"));
    boolean isPrefix = fields.has("prefix");
    if (isPrefix == fields.has("name")) {
      throw fields.invalid("name", "or prefix is required, but not both");
    }
    String field = isPrefix ? "prefix" : "name";
    String name = fields.requiredText(field);
    if (!Names.isLabel(name)) {
      throw fields.invalid(field, "must have 1 to 249 printable characters");
    }
    long minIdleMs = fields.longInteger("idle_ms", 0, Long.MAX_VALUE).orElse(0);
    ServingCluster cluster = findCluster(request, fields);
    services.kafkaTransactions(request.permissions()).deleteIds(cluster, name, isPrefix, minIdleMs);
    return Reply.noContent();
  }

  private ServingCluster findCluster(Request request, Fields fields) {
    DescribeTransactions service = services.describeTransactions(request.permissions());
    return service.resolver().cluster(fields.text("cluster"));
  }
}
