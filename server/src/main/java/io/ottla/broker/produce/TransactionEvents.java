package io.ottla.broker.produce;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.answer.RefusalCode;
import io.ottla.broker.append.Event;
import io.ottla.broker.append.Share;
import io.ottla.broker.produce.ProduceEvents.ProduceCounts;
import io.ottla.broker.sequence.ProducerClaim.Mark;
import io.ottla.broker.serve.DataGroup;
import io.ottla.broker.serve.ServingCluster;
import io.ottla.broker.serve.TopicDirectory;
import io.ottla.broker.store.DataCommand;
import io.ottla.broker.store.DataEntry;
import io.ottla.broker.store.PartitionId;
import io.ottla.broker.transaction.Promises.PromisedPart;
import io.ottla.metadata.ClusterView;
import io.ottla.metadata.Topic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * The events of one transaction, as batches for their partitions. All that could refuse them is
 * checked here, since a promise must be kept. Used by the request's thread.
 */
public final class TransactionEvents {
  private final TopicDirectory directory;
  private final ServingCluster cluster;
  private final ProduceCounts counts;
  private final Map<String, Topic> topics = new HashMap<>();
  private final Map<PartitionId, List<Event>> events = new LinkedHashMap<>();
  private final Map<PartitionId, DataCommand> appends = new LinkedHashMap<>();
  private Mark mark = new Mark(0, 0);

  public record TopicEvent(String topic, Event event) {}

  TransactionEvents(TopicDirectory directory, ServingCluster cluster, ProduceCounts counts) {
    this.directory = directory;
    this.cluster = cluster;
    this.counts = counts;
  }

  Answer<TransactionEvents> prepare(
      List<TopicEvent> all,
      Optional<ProducerSequence> producer,
      Partitioner partitioner,
      long nowMs) {
    EventChecksum checksum = new EventChecksum();
    for (int i = 0; i < all.size(); i++) {
      Event event = all.get(i).event();
      if (check(all.get(i)) instanceof Answer.Refused<Topic>(Refusal refusal)) {
        return Answer.refused(refusal.atIndex(i));
      }
      Topic topic = topics.get(all.get(i).topic());
      events
          .computeIfAbsent(
              new PartitionId(topic.id(), partitioner.partition(topic, event, producer, i)),
              _ -> new ArrayList<>())
          .add(event);
      if (producer.isPresent()) {
        mark =
            checksum.after(
                new Mark(i, mark.checksum() + Objects.hash(topic.name(), event.partition())),
                i,
                event);
      }
    }
    Map<UUID, Topic> byId =
        topics.values().stream().collect(Collectors.toMap(Topic::id, topic -> topic));
    int delays = 0;
    for (PartitionId id : events.keySet()) {
      Topic topic = byId.get(id.topicId());
      var payload = new Share.Events(EventRules.compression(topic), events.get(id), nowMs);
      var append =
          new DataCommand.Append(
              id.topicId(),
              id.partition(),
              cluster.dataGroup(topic, id.partition()).accumulator().build(payload),
              Optional.empty(),
              Share.delaysOf(payload.events()));
      appends.put(id, append);
      delays += append.delays().size();
    }
    return delays > 0 && !cluster.hasMemoryForDelays(delays)
        ? Answer.refused(
            Refusal.of(RefusalCode.TOO_MANY_DELAYED, "too many events are delayed").retrySoon())
        : Answer.ok(this);
  }

  private Answer<Topic> check(TopicEvent one) {
    Topic known = topics.get(one.topic());
    Answer<Topic> found =
        known != null
            ? Answer.ok(known)
            : directory
                .topic(Optional.of(cluster.name()), one.topic())
                .then(ref -> Answer.ok(ref.topic()));
    return found.then(
        topic -> {
          topics.put(one.topic(), topic);
          Refusal refusal =
              one.event().id() != null
                  ? Refusal.invalid(
                      "id",
                      "events of a transaction have no ids: its cursor, lease or sequence makes it"
                          + " safe to send again")
                  : EventRules.refusal(topic)
                      .orElseGet(() -> EventRules.refusal(topic, one.event(), Optional.empty()));
          return refusal == null ? found : Answer.refused(refusal);
        });
  }

  /** Returns the checksum of all events, if they have a producer. */
  public Mark mark() {
    return mark;
  }

  /** Returns one part for each data group, if each has a leader, space and the partitions. */
  public Answer<List<PromisedPart>> parts() {
    ClusterView view = cluster.view(); // one view gives both the groups and their number
    Map<Integer, List<DataCommand>> byGroup = new LinkedHashMap<>();
    for (PartitionId id : appends.keySet()) {
      Topic topic = view.topic(id.topicId()).orElse(null);
      if (topic == null) {
        return Answer.refused(RefusalCode.TOPIC_NOT_FOUND, "a topic was deleted meanwhile");
      }
      DataGroup group = cluster.dataGroup(topic.groupOfPartition().get(id.partition()));
      Optional<String> shortage = group.shortage();
      if (shortage.isPresent()) {
        return Answer.refused(Refusal.diskFull(shortage.get()));
      }
      if (!has(group, id, Duration.ofDays(1)) && !has(group, id, Duration.ZERO)) {
        return Answer.refused(
            Refusal.of(
                    RefusalCode.NO_LEADER,
                    "partition %d of topic %s has no leader"
                        .formatted(id.partition(), topic.name()))
                .retrySoon());
      }
      byGroup.computeIfAbsent(group.number(), _ -> new ArrayList<>()).add(appends.get(id));
    }
    int groups = view.identity().orElseThrow().dataGroups();
    return Answer.ok(
        byGroup.entrySet().stream()
            .map(one -> new PromisedPart(one.getKey(), groups, DataEntry.encode(one.getValue())))
            .toList());
  }

  /**
   * A part for a partition that is not created yet would be taken for that of a deleted topic. An
   * old proof rules that out as well.
   */
  private static boolean has(DataGroup group, PartitionId id, Duration proofAge) {
    return group
        .leaderReader(System.nanoTime() - proofAge.toNanos())
        .flatMap(reader -> reader.range(id.topicId(), id.partition()))
        .isPresent();
  }

  public void countAsPublished() {
    events.forEach(
        (id, some) ->
            counts
                .traffic()
                .add(id.topicId(), some.size(), some.stream().mapToLong(Event::sizeBytes).sum()));
  }
}
