package io.ottla.broker.transact;

import static io.ottla.broker.transaction.TransactionVerdict.DONE;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.answer.RefusalCode;
import io.ottla.broker.append.AccumulatorLimits;
import io.ottla.broker.coordinate.ConsumerLookup.FoundConsumer;
import io.ottla.broker.coordinate.CoordinatorRunner;
import io.ottla.broker.coordinate.CoordinatorRunner.DecisionContext;
import io.ottla.broker.coordinate.CoordinatorRunner.GrantedValue;
import io.ottla.broker.coordinate.LeaderWait;
import io.ottla.broker.offset.CommitOffsets;
import io.ottla.broker.offset.CommitOffsets.PlannedCommit;
import io.ottla.broker.offset.CommitRequest;
import io.ottla.broker.offset.CommitResult;
import io.ottla.broker.produce.ProduceEvents;
import io.ottla.broker.produce.ProducerSequence;
import io.ottla.broker.produce.TransactionEvents;
import io.ottla.broker.produce.TransactionEvents.TopicEvent;
import io.ottla.broker.queue.Lease;
import io.ottla.broker.queue.QueuePartition;
import io.ottla.broker.queue.ServedQueue;
import io.ottla.broker.sequence.ProducerClaim;
import io.ottla.broker.sequence.ProducerClaim.Mark;
import io.ottla.broker.sequence.ProducerClaim.ProducerKey;
import io.ottla.broker.serve.ServingCluster;
import io.ottla.broker.serve.TopicDirectory;
import io.ottla.broker.store.DataCommand.OfQueue;
import io.ottla.broker.store.DataEntry;
import io.ottla.broker.transaction.Promises.PromisedPart;
import io.ottla.broker.transaction.TransactionChange.Promise;
import io.ottla.broker.transaction.TransactionVerdict;
import io.ottla.groups.GroupReply;
import io.ottla.groups.decision.Decision;
import io.ottla.groups.queue.QueueChange.Ack;
import io.ottla.groups.queue.QueueChange.Verdict;
import io.ottla.groups.queue.QueueChange.Work;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Publishes events to any topics of a cluster, and finishes what they were made from: all of it or
 * nothing. Thread-safe.
 *
 * <p>The home is the data group that can tell a repetition: that of the consumer, of the leased
 * events, or of the producer. The request is answered at its leader's node.
 */
public final class PublishAndCommit {
  private static final long MOST_OWED_BYTES = 4 << 20;

  /** The most bytes of a commit's record without metadata, and of each character of that. */
  private static final int COMMIT_BYTES = 1500;

  private static final int ESCAPE_BYTES = 6;

  private final TopicDirectory directory;
  private final ProduceEvents produce;
  private final CommitOffsets commit;
  private final TransactionHomes homes;

  /** Creates the use case for a caller who may publish to the topics of this directory. */
  public PublishAndCommit(
      TopicDirectory directory,
      ProduceEvents produce,
      CommitOffsets commit,
      TransactionHomes homes) {
    this.directory = directory;
    this.produce = produce;
    this.commit = commit;
    this.homes = homes;
  }

  /**
   * The events of a transaction.
   *
   * @param timeout how long to wait until all events can be read
   */
  public record TransactionRequest(
      Optional<String> cluster,
      List<TopicEvent> events,
      Optional<ProducerSequence> producer,
      Duration timeout) {}

  /**
   * A transaction that is on the disks of a majority.
   *
   * @param isReadable whether all its events are known to be in their partitions
   * @param isRepeated whether an earlier request with this sequence has committed it; there is no
   *     {@code commit} then
   */
  public record CommittedTransaction(
      boolean isReadable, boolean isRepeated, Optional<CommitResult> commit) {}

  private record HomeVerdict(TransactionVerdict verdict, Optional<CommitResult> commit) {}

  /** Publishes at least one event. */
  public Answer<CommittedTransaction> publish(TransactionRequest request) {
    return directory
        .topic(request.cluster(), request.events().getFirst().topic())
        .then(
            found -> {
              ServingCluster cluster = found.cluster();
              return run(
                  cluster,
                  request,
                  "",
                  parts ->
                      request
                          .producer()
                          .map(one -> homes.of(cluster, "" + one.producerId()))
                          .orElseGet(() -> nearest(cluster, parts)),
                  PublishAndCommit::decide);
            });
  }

  private TransactionHome nearest(ServingCluster cluster, List<PromisedPart> parts) {
    return homes.of(
        cluster,
        Stream.concat(
                parts.stream().map(part -> cluster.dataGroup(part.group())),
                cluster.dataGroups().stream())
            .filter(group -> group.ledHere().isPresent())
            .findFirst()
            .orElse(cluster.dataGroup(parts.getFirst().group())));
  }

  /**
   * Publishes and accepts, if the leases still hold all their events. They must be of one
   * partition, as those of one take are.
   */
  public Answer<CommittedTransaction> accept(
      TransactionRequest request, ServedQueue queue, List<Lease> leases) {
    long place = leases.getFirst().place();
    QueuePartition partition =
        queue.partitions().stream()
            .filter(one -> Lease.placeOf(one.key()) == place)
            .findAny()
            .orElse(null);
    if (partition == null || leases.stream().anyMatch(lease -> lease.place() != place)) {
      return Answer.refused(
          Refusal.invalid(
              "accept", "accept must have leases that one take of this queue has answered"));
    }
    List<Ack> acks = new ArrayList<>();
    leases.forEach(
        lease ->
            lease
                .ranges()
                .forEach(
                    (first, end) -> acks.add(new Ack(Verdict.ACCEPT, lease.id(), first, end))));
    ByteBuffer accept =
        DataEntry.encode(
            List.of(new OfQueue(partition.key(), new Work(partition.rules(), 0, 0, false, acks))));
    String input =
        leases.stream()
            .map(lease -> lease.id() + "" + lease.ranges())
            .collect(Collectors.joining());
    return run(
        queue.cluster(),
        request,
        input,
        _ -> homes.of(queue.cluster(), partition.group()),
        (home, promise) -> {
          var own = new PromisedPart(home.group().number(), PromisedPart.ANY_GROUPS, accept);
          Answer<HomeVerdict> answer =
              decide(home, promise.and(new Promise(Optional.empty(), List.of(own))));
          partition.wakeWorkers();
          return answer;
        });
  }

  /** Publishes and commits, unless the commit's cursor is committed already. */
  public Answer<CommittedTransaction> commit(
      TransactionRequest request, CommitRequest.ByConsumer read) {
    String input =
        switch (read) {
          case CommitRequest.UpToCursor upTo -> upTo.cursor();
          case CommitRequest.Offsets given ->
              given.offsets().stream()
                  .map(one -> one.partition() + "@" + one.offset() + one.metadata().orElse(""))
                  .collect(Collectors.joining(","));
          case CommitRequest.Position _ ->
              throw new IllegalArgumentException("a position cannot tell a repetition");
        };
    return commit
        .plan(read)
        .then(
            plan -> {
              ServingCluster cluster = plan.found().cluster();
              long commitBytes =
                  (long) plan.partitions() * COMMIT_BYTES + (long) input.length() * ESCAPE_BYTES;
              return run(
                  cluster,
                  request,
                  input,
                  _ -> homes.of(cluster, plan.found().consumer().group()),
                  (home, promise) ->
                      promise.sizeBytes() + commitBytes > AccumulatorLimits.MAX_SHARE_BYTES
                              || commitBytes > CoordinatorRunner.MOST_RECORD_BYTES
                          ? tooLarge()
                          : decide(home, promise, plan));
            });
  }

  /**
   * @param input what is finished, for the checksum of a sequence
   */
  private Answer<CommittedTransaction> run(
      ServingCluster cluster,
      TransactionRequest request,
      String input,
      Function<List<PromisedPart>, TransactionHome> homeOf,
      BiFunction<TransactionHome, Promise, Answer<HomeVerdict>> decide) {
    long startNanos = System.nanoTime();
    if (request.cluster().filter(name -> !name.equals(cluster.name())).isPresent()) {
      return Answer.refused(
          Refusal.invalid("cluster", "the consumer belongs to cluster " + cluster.name()));
    }
    return produce
        .prepare(cluster, request.events(), request.producer())
        .then(
            events -> {
              Mark mark = new Mark(0, events.mark().checksum() + input.hashCode());
              Optional<ProducerClaim> claim =
                  request
                      .producer()
                      .map(
                          one ->
                              new ProducerClaim(
                                  ProducerKey.ofHttp(one.producerId()),
                                  one.sequence(),
                                  Mark.START,
                                  mark,
                                  0));
              return LeaderWait.in(
                  cluster,
                  () ->
                      events
                          .parts()
                          .then(
                              parts -> {
                                TransactionHome home = homeOf.apply(parts);
                                return admit(cluster, home, new Promise(claim, parts))
                                    .then(promise -> decide.apply(home, promise))
                                    .then(PublishAndCommit::committed)
                                    .then(
                                        ruled -> {
                                          boolean isReadable =
                                              home.keep(
                                                  parts.stream().map(PromisedPart::group).toList(),
                                                  startNanos + request.timeout().toNanos());
                                          if (ruled.verdict() == DONE) {
                                            count(events, startNanos);
                                          }
                                          return Answer.ok(
                                              new CommittedTransaction(
                                                  isReadable,
                                                  ruled.verdict() != DONE,
                                                  ruled.commit()));
                                        });
                              }));
            });
  }

  private void count(TransactionEvents events, long startNanos) {
    events.countAsPublished();
    homes.counts().count("committed", "http");
    homes.counts().httpNanos().addSince(startNanos);
  }

  private static Answer<Promise> admit(
      ServingCluster cluster, TransactionHome home, Promise promise) {
    return home.state()
        .then(
            state -> {
              if (state.promises().owedBytes() > MOST_OWED_BYTES) {
                return Answer.refused(
                    Refusal.of(
                            RefusalCode.OVERLOADED,
                            "too many events of transactions wait for their partitions")
                        .retrySoon());
              }
              if (promise
                  .claim()
                  .filter(claim -> !state.hasMemoryFor(claim.producer()))
                  .isPresent()) {
                return Answer.refused(
                    Refusal.of(
                            RefusalCode.TOO_MANY_PRODUCERS,
                            "there is no memory for one more producer")
                        .retrySoon());
              }
              return home.group()
                  .shortage()
                  .map(Refusal::diskFull)
                  .or(cluster::allowTransactions)
                  .<Answer<Promise>>map(Answer::refused)
                  .orElse(Answer.ok(promise));
            });
  }

  private static Answer<HomeVerdict> decide(TransactionHome home, Promise promise) {
    return promise.sizeBytes() > AccumulatorLimits.MAX_SHARE_BYTES
        ? tooLarge()
        : home.decide(promise)
            .then(ruled -> Answer.ok(new HomeVerdict(ruled.verdict(), Optional.empty())));
  }

  private static Answer<HomeVerdict> decide(
      TransactionHome home, Promise promise, PlannedCommit plan) {
    Answer<GrantedValue<HomeVerdict>> answer =
        home.state()
            .then(
                state -> {
                  if (commitsByItself(home, plan.found())) {
                    return Answer.refused(
                        Refusal.invalid(
                            "consumer_id",
                            "this consumer commits by itself, and so before its transaction: create"
                                + " it with auto_commit=false"));
                  }
                  return plan.runner()
                      .decideWith(
                          promise,
                          context ->
                              decision(
                                  state.judge(promise.claim(), context.nowMs()), plan, context));
                });
    if (answer instanceof Answer.Refused<?>(Refusal refusal)
        && refusal.code() == RefusalCode.COORDINATOR_CHANGED) {
      return Answer.refused(refusal.perhapsAppended());
    }
    // The first attempt of this sequence may have been under way during the decision.
    return answer.then(
        granted ->
            Answer.ok(
                granted.value().verdict() == TransactionVerdict.ALREADY_COMMITTED
                        && home.group()
                            .ledHere()
                            .filter(
                                led ->
                                    led.transactions().judge(promise.claim(), 0)
                                        == TransactionVerdict.REPEATED)
                            .isPresent()
                    ? new HomeVerdict(TransactionVerdict.REPEATED, Optional.empty())
                    : granted.value()));
  }

  private static boolean commitsByItself(TransactionHome home, FoundConsumer found) {
    return home.group()
        .ledHere()
        .flatMap(led -> led.groups().group(found.consumer().group()))
        .flatMap(group -> group.member(found.memberId()))
        .filter(member -> member.subscription().autoCommit())
        .isPresent();
  }

  /**
   * A cursor that raises no commit is granted too, so that its answer waits for the round that has
   * committed it.
   */
  private static Decision<HomeVerdict> decision(
      TransactionVerdict ofClaim, PlannedCommit plan, DecisionContext context) {
    if (ofClaim != DONE) {
      return new Decision<>(
          List.of(), 0, new Decision.Granted<>(new HomeVerdict(ofClaim, Optional.empty())));
    }
    Decision<GroupReply.Committed> made = plan.decision().apply(context);
    return switch (made.outcome()) {
      case Decision.Denied<GroupReply.Committed>(var refusal) -> Decision.denied(refusal);
      case Decision.Granted<GroupReply.Committed>(var reply) ->
          new Decision<>(
              made.records(),
              made.sequence(),
              new Decision.Granted<>(
                  new HomeVerdict(
                      made.records().isEmpty() ? TransactionVerdict.ALREADY_COMMITTED : DONE,
                      Optional.of(plan.result(reply)))));
    };
  }

  private static Answer<HomeVerdict> committed(HomeVerdict ruled) {
    return switch (ruled.verdict()) {
      case DONE, REPEATED -> Answer.ok(ruled);
      case BUSY ->
          Answer.refused(
              Refusal.of(
                      RefusalCode.NO_LEADER,
                      "the transaction cannot be decided now: a backup begins, or the queue's"
                          + " partition moves")
                  .retrySoon());
      case ALREADY_COMMITTED ->
          Answer.refused(
              RefusalCode.ALREADY_COMMITTED,
              "what was read is finished already, perhaps by an earlier attempt of this request: go"
                  + " on");
      case LEASE_LOST ->
          Answer.refused(
              RefusalCode.LEASE_LOST,
              "the lease no longer holds all its events: take the next ones");
      case SEQUENCE_REUSED ->
          Answer.refused(
              RefusalCode.SEQUENCE_REUSED,
              "this producer has sent another transaction under this sequence");
      case SEQUENCE_TOO_OLD ->
          Answer.refused(
              Refusal.of(RefusalCode.SEQUENCE_TOO_OLD, "what became of this sequence is forgotten")
                  .perhapsAppended());
      case NEEDS_ID, FENCED, UNKNOWN_ID, NOT_OPEN ->
          throw new IllegalStateException("not the verdict on a promise: " + ruled);
    };
  }

  private static <T> Answer<T> tooLarge() {
    return Answer.refused(
        RefusalCode.BATCH_TOO_LARGE,
        "a transaction must fit into 3.5 MiB, with its compressed events and its commits");
  }
}
