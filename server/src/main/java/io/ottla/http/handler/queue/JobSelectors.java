package io.ottla.http.handler.queue;

import io.ottla.cluster.api.TextKeys;
import io.ottla.http.codec.Fields;
import io.ottla.http.json.KnownFields;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.queue.JobSelector;
import io.ottla.service.queue.Jobs;
import io.ottla.service.queue.QueuePartition;
import io.ottla.service.queue.ServedQueue;
import io.ottla.state.queue.JobState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Stream;

/** Parses the fields by which all routes of {@link JobRoutes} select jobs. Stateless. */
final class JobSelectors {
  /** The fields of which any may be combined. */
  private static final List<String> CONDITIONS =
      List.of("state", "key", "key_base64", "filter", "error");

  /** The fields that exclude each other and the conditions. */
  private static final List<String> NAMES = List.of("id", "offset", "events");

  private static final Set<String> POSITION_FIELDS = Set.of("topic", "partition", "offset");

  /** All fields except {@code events}, which a query string cannot hold. */
  static final KnownFields FIELDS =
      KnownFields.of(Set.of("cluster", "topic", "partition", "id", "offset", "all", "cursor"))
          .and(Set.copyOf(CONDITIONS));

  private JobSelectors() {}

  /** Checks that there is exactly one selector, so that an unset variable selects nothing. */
  static void validate(Fields fields) {
    fields.rejectNull("topic", "partition", "all");
    for (String name : Stream.concat(NAMES.stream(), CONDITIONS.stream()).toList()) {
      fields.rejectNull(name);
      if (fields.hasText(name, "") || (name.equals("events") && isEmptyList(fields, name))) {
        throw fields.invalid(name, "must not be empty");
      }
    }
    boolean isAll = fields.bool("all").orElse(false);
    boolean hasCondition = CONDITIONS.stream().anyMatch(fields::has);
    List<String> names = NAMES.stream().filter(fields::has).toList();
    if (names.size() + (isAll ? 1 : 0) + (hasCondition ? 1 : 0) != 1) {
      throw ServiceException.invalid(
          hasCondition || names.isEmpty() ? "state" : names.getFirst(),
          "Select jobs in exactly one way: by \"id\", by \"offset\", by \"events\", by any of"
              + " \"state\", \"key\", \"filter\" and \"error\", or with \"all\": true.");
    }
    for (String name : List.of("topic", "partition")) {
      if (fields.has(name) && (isAll || fields.has("events"))) {
        throw fields.invalid(name, "cannot be combined with \"all\" or \"events\"");
      }
      if (!fields.has(name) && fields.has("offset")) {
        throw fields.missing(name);
      }
    }
  }

  private static boolean isEmptyList(Fields fields, String name) {
    return fields.has(name) && !fields.hasNonEmpty(name);
  }

  /** Returns the queue with only the topic and the partition that the request names. */
  static ServedQueue narrow(Fields fields, ServedQueue queue) {
    Optional<String> topic = fields.text("topic");
    OptionalInt number = fields.partition();
    ServedQueue narrowed = queue;
    if (topic.isPresent()) {
      narrowed = narrowed.filtered(partition -> partition.topic().name().equals(topic.get()));
      if (narrowed.partitions().isEmpty()) {
        throw fields.invalid("topic", "is not a topic of this queue");
      }
    }
    if (number.isPresent()) {
      narrowed = narrowed.filtered(partition -> partition.key().partition() == number.getAsInt());
      if (narrowed.partitions().isEmpty()) {
        throw fields.invalid("partition", "is not a partition of this queue");
      }
    }
    return narrowed;
  }

  /** Parses fields that have passed {@link #validate}. */
  static JobSelector parse(Fields fields, ServedQueue queue) {
    if (fields.has("id")) {
      return new JobSelector.ById(fields.requiredText("id"));
    }
    if (fields.has("offset")) {
      return parsePositions(List.of(fields), queue);
    }
    if (fields.has("events")) {
      return parsePositions(fields.objects("events", POSITION_FIELDS), queue);
    }
    validateTextKey(fields, queue);
    JobState[] states =
        Stream.of(JobState.values()).filter(JobState::isTracked).toArray(JobState[]::new);
    return new JobSelector.Matching(
        fields.oneOf("state", states, JobState::publicName),
        fields.key(),
        fields.filter(),
        fields.text("error"));
  }

  private static JobSelector parsePositions(List<Fields> events, ServedQueue queue) {
    List<Jobs.Position> positions = new ArrayList<>();
    for (Fields event : events) {
      int number = event.partition().orElseThrow(() -> event.missing("partition"));
      long offset =
          event.longInteger("offset", 0, Long.MAX_VALUE).orElseThrow(() -> event.missing("offset"));
      QueuePartition partition =
          queue
              .partition(event.requiredText("topic"), number)
              .orElseThrow(() -> event.invalid("partition", "is not a partition of this queue"));
      positions.add(new Jobs.Position(partition, offset));
    }
    return JobSelector.ByPosition.of(positions);
  }

  /** Applies the rule of {@link TextKeys} to each topic of the queue. */
  static void validateTextKey(Fields fields, ServedQueue queue) {
    if (fields.hasPlainTextKey()) {
      queue.partitions().stream()
          .map(QueuePartition::topic)
          .distinct()
          .forEach(topic -> TextKeys.validate(queue.cluster(), topic, "key"));
    }
  }
}
