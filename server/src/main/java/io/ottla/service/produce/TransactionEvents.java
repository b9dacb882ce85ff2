package io.ottla.service.produce;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.cluster.append.Event;
import io.ottla.cluster.append.PartitionAppend;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.produce.ProduceEvents.ProduceCounts;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.DataCommand;
import io.ottla.state.partition.DataEntryCodec;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.producer.SequenceDedupToken.Mark;
import io.ottla.state.transaction.TransactionOutbox.TransactionPart;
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

  ServiceResult<TransactionEvents> prepare(
      List<TopicEvent> all,
      Optional<ProducerSequence> producer,
      Partitioner partitioner,
      long nowMs) {
    EventChecksum checksum = new EventChecksum();
    for (int i = 0; i < all.size(); i++) {
      Event event = all.get(i).event();
      if (check(all.get(i)) instanceof ServiceResult.Rejected<Topic>(ServiceError refusal)) {
        return ServiceResult.rejected(refusal.atIndex(i));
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
      var payload =
          new PartitionAppend.Events(EventRules.compression(topic), events.get(id), nowMs);
      var append =
          new DataCommand.Append(
              id.topicId(),
              id.partition(),
              cluster.dataGroup(topic, id.partition()).accumulator().buildBatch(payload),
              Optional.empty(),
              PartitionAppend.delaysOf(payload.events()));
      appends.put(id, append);
      delays += append.delays().size();
    }
    return delays > 0 && !cluster.hasMemoryForDelays(delays)
        ? ServiceResult.rejected(
            ServiceError.of(ErrorCode.TOO_MANY_DELAYED, "too many events are delayed").retrySoon())
        : ServiceResult.ok(this);
  }

  private ServiceResult<Topic> check(TopicEvent one) {
    Topic known = topics.get(one.topic());
    ServiceResult<Topic> found =
        known != null
            ? ServiceResult.ok(known)
            : directory
                .topic(Optional.of(cluster.name()), one.topic())
                .then(ref -> ServiceResult.ok(ref.topic()));
    return found.then(
        topic -> {
          topics.put(one.topic(), topic);
          ServiceError refusal =
              one.event().id() != null
                  ? ServiceError.invalid(
                      "id",
                      "events of a transaction have no ids: its cursor, lease or sequence makes it"
                          + " safe to send again")
                  : EventRules.refusal(topic)
                      .orElseGet(() -> EventRules.refusal(topic, one.event(), Optional.empty()));
          return refusal == null ? found : ServiceResult.rejected(refusal);
        });
  }

  /** Returns the checksum of all events, if they have a producer. */
  public Mark mark() {
    return mark;
  }

  /** Returns one part for each data group, if each has a leader, space and the partitions. */
  public ServiceResult<List<TransactionPart>> parts() {
    ClusterView view = cluster.view(); // one view gives both the groups and their number
    Map<Integer, List<DataCommand>> byGroup = new LinkedHashMap<>();
    for (PartitionId id : appends.keySet()) {
      Topic topic = view.topic(id.topicId()).orElse(null);
      if (topic == null) {
        return ServiceResult.rejected(ErrorCode.TOPIC_NOT_FOUND, "a topic was deleted meanwhile");
      }
      DataGroup group = cluster.dataGroup(topic.groupOfPartition().get(id.partition()));
      Optional<String> shortage = group.diskFullReason();
      if (shortage.isPresent()) {
        return ServiceResult.rejected(ServiceError.diskFull(shortage.get()));
      }
      if (!has(group, id, Duration.ofDays(1)) && !has(group, id, Duration.ZERO)) {
        return ServiceResult.rejected(
            ServiceError.of(
                    ErrorCode.NO_LEADER,
                    "partition %d of topic %s has no leader"
                        .formatted(id.partition(), topic.name()))
                .retrySoon());
      }
      byGroup.computeIfAbsent(group.number(), _ -> new ArrayList<>()).add(appends.get(id));
    }
    int groups = view.identity().orElseThrow().dataGroupCount();
    return ServiceResult.ok(
        byGroup.entrySet().stream()
            .map(
                one ->
                    new TransactionPart(
                        one.getKey(), groups, DataEntryCodec.encode(one.getValue())))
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
