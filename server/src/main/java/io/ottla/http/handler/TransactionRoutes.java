package io.ottla.http.handler;

import static io.ottla.http.routing.RequestHandler.orProblem;
import static io.ottla.security.authorization.Action.CONSUME;
import static io.ottla.security.authorization.Action.DESCRIBE;
import static io.ottla.security.authorization.Action.OPERATE;
import static io.ottla.security.authorization.Action.PRODUCE;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.http.codec.Fields;
import io.ottla.http.codec.ProducerNumbers;
import io.ottla.http.codec.TransactionParser;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.json.KnownFields;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.head.Media;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.Services;
import io.ottla.service.consumer.offset.CommitRequest;
import io.ottla.service.consumer.offset.CommitResult;
import io.ottla.service.queue.Lease;
import io.ottla.service.queue.ServedQueue;
import io.ottla.service.transaction.DescribeTransactions;
import io.ottla.service.transaction.DescribeTransactions.BlockedPartition;
import io.ottla.service.transaction.PublishAndCommit;
import io.ottla.service.transaction.PublishAndCommit.CommittedTransaction;
import io.ottla.service.transaction.PublishAndCommit.TransactionRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The routes of {@code /transaction}. Stateless. */
public final class TransactionRoutes {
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
              "sequence",
              "cluster",
              "timeout_ms"));

  /** A body is on the heap about so many more times: as fields, batches, parts and a command. */
  private static final int COPIES = 5;

  private static final int MAX_BODY_BYTES = 4 << 20;
  private static final int FREE_BYTES = 4096;
  private static final Duration PATIENCE = Duration.ofSeconds(3);

  private final Services use;

  public TransactionRoutes(Services use) {
    this.use = use;
  }

  public List<Route> routes() {
    return List.of(
        Route.of(
                "POST",
                "/transaction",
                Map.of(Media.JSON, new Route.Handling.OfWhole(this::post, MAX_BODY_BYTES)))
            .ofNode()
            .needs(PRODUCE),
        Route.listing("/transaction", this::list).ofNode().needs(DESCRIBE),
        Route.of("DELETE", "/transaction/{id}", this::abort).ofNode().needs(OPERATE));
  }

  @JsonInclude(Include.NON_ABSENT)
  record TransactionJson(
      boolean committed,
      int count,
      Optional<Boolean> repeated,
      Optional<String> group,
      Optional<List<CommitResult.Committed>> offsets) {}

  private Reply post(Request request)
      throws InvalidJsonException, ProblemException, InterruptedException {
    if (request.bodyLengthBytes() > FREE_BYTES
        && !request
            .memory()
            .request()
            .reserve((long) COPIES * request.bodyLengthBytes(), PATIENCE)) {
      throw ProblemException.overloaded().notAppended();
    }
    Fields fields = request.fields(FIELDS);
    var wanted =
        new TransactionRequest(
            fields.text("cluster"),
            TransactionParser.events(fields, request.body(), request.bodyLengthBytes()),
            ProducerNumbers.of(fields, "producer_id", "sequence").toSequence(),
            Duration.ofMillis(fields.integer("timeout_ms", 1, 60_000).orElse(10_000)));
    CommittedTransaction done =
        switch (run(request.rights(), fields, wanted)) {
          case ServiceResult.Ok<CommittedTransaction>(var committed) -> committed;
          case ServiceResult.Rejected<CommittedTransaction>(ServiceError refusal) ->
              throw new ProblemException(
                  Problem.of(refusal.mayHaveAppended() ? refusal : refusal.notAppended()));
        };
    return Reply.json(
        done.isReadable() ? 201 : 202,
        new TransactionJson(
            true,
            wanted.events().size(),
            Optional.of(true).filter(_ -> done.isDuplicate()),
            done.commit().map(CommitResult::group),
            done.commit().map(CommitResult::committed)));
  }

  private ServiceResult<CommittedTransaction> run(
      Permissions caller, Fields fields, TransactionRequest wanted) throws InvalidJsonException {
    PublishAndCommit transaction = use.publishAndCommit(caller);
    boolean commits = fields.has("consumer_id") || fields.has("cursor") || fields.has("offsets");
    if (fields.has("queue") || fields.has("accept")) {
      if (commits) {
        throw fields.invalid("accept", "cannot stand beside the commit of a consumer");
      }
      List<Lease> leases = leases(fields);
      return use.queues(caller, CONSUME)
          .find(wanted.cluster(), fields.requiredText("queue"))
          .then(ServedQueue::requireNotWebhook)
          .then(queue -> transaction.accept(wanted, queue, leases));
    }
    if (commits) {
      var read =
          OffsetRoutes.commitOf(
              fields,
              fields
                  .longInteger("consumer_id", 1, Long.MAX_VALUE)
                  .orElseThrow(() -> fields.missing("consumer_id")));
      if (read instanceof CommitRequest.Position) {
        throw fields.missing("cursor");
      }
      return transaction.commit(wanted, read);
    }
    if (wanted.events().isEmpty()) {
      throw fields.invalid(
          "events", "must hold at least one event, unless something is committed or accepted");
    }
    return transaction.publish(wanted);
  }

  private static List<Lease> leases(Fields fields) throws InvalidJsonException {
    List<Lease> leases = new ArrayList<>();
    for (String text : fields.oneOrMoreTexts("accept")) {
      leases.add(
          Lease.parse(text)
              .orElseThrow(
                  () -> fields.invalid("accept", "must have leases that take has answered")));
    }
    if (leases.isEmpty()
        || leases.stream().mapToInt(lease -> lease.ranges().size()).sum() > Lease.MAX_EVENTS) {
      throw fields.invalid("accept", "must have 1 to 1,000 leases");
    }
    return leases;
  }

  record OpenJson(
      String transactionalId,
      String cluster,
      Instant since,
      int timeoutMs,
      List<BlockedPartition> partitions) {}

  record OpenListJson(List<OpenJson> transactions) {}

  private Reply list(Request request) throws InvalidJsonException, ProblemException {
    DescribeTransactions describe = use.describeTransactions(request.rights());
    Optional<String> named = request.fields(Set.of("cluster")).text("cluster");
    List<OpenJson> all = new ArrayList<>();
    for (ServingCluster cluster :
        named.isEmpty()
            ? describe.directory().clusters()
            : List.of(orProblem(describe.directory().cluster(named)))) {
      describe
          .listOpen(cluster)
          .forEach(
              one ->
                  all.add(
                      new OpenJson(
                          one.id().name(),
                          cluster.name(),
                          Instant.ofEpochMilli(one.id().phaseStartMs()),
                          one.id().timeoutMs(),
                          one.partitions())));
    }
    return Reply.json(200, new OpenListJson(all));
  }

  private Reply abort(Request request) throws InvalidJsonException, ProblemException {
    ServingCluster cluster =
        orProblem(
            use.describeTransactions(request.rights())
                .directory()
                .cluster(request.fields(Set.of("cluster")).text("cluster")));
    orProblem(use.kafkaTransactions(request.rights()).abort(cluster, request.pathParameter(0)));
    return Reply.noContent();
  }
}
