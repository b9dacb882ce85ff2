package io.ottla.service.resource;

import io.ottla.state.metadata.IncomingWebhook;
import io.ottla.state.metadata.Queue;
import io.ottla.state.metadata.Schedule;
import io.ottla.state.metadata.Topic;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.metadata.TopicSetting;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The difference between two states of a resource. Contains no secrets, so it may be shown and
 * logged. Immutable.
 *
 * @param kind {@code schema}, {@code topic}, {@code queue}, {@code webhook}, {@code
 *     incoming_webhook} or {@code schedule}
 * @param fields the fields that differ; empty if the resource is unchanged
 */
public record ResourceChange(
    String kind, String name, boolean isCreation, List<FieldChange> fields) {
  private static final List<TopicSetting> COMPACTION_DELAYS =
      List.of(TopicSetting.MIN_COMPACTION_LAG_MS, TopicSetting.DELETE_RETENTION_MS);

  /**
   * The change of one field, with its values as text.
   *
   * @param canLoseData whether it can delete events or pending jobs
   */
  public record FieldChange(
      String name, Optional<String> before, Optional<String> after, boolean canLoseData) {}

  /**
   * Returns the new value of each field that differs. A removed one has the value {@code (none)}.
   */
  public Map<String, String> newValues() {
    Map<String, String> values = new LinkedHashMap<>();
    fields.forEach(field -> values.put(field.name(), field.after().orElse("(none)")));
    return values;
  }

  /** Describes the update for {@link Plan#action}. */
  public String action() {
    String values =
        newValues().entrySet().stream()
            .map(field -> field.getKey() + ": " + field.getValue())
            .collect(Collectors.joining(", "));
    return "change " + kind + " " + name + (fields.isEmpty() ? "" : " (" + values + ")");
  }

  public static ResourceChange creation(String kind, String name, Map<String, Object> fields) {
    return new ResourceChange(kind, name, true, compare(Map.of(), fields, Set.of()));
  }

  public static ResourceChange ofTopic(Topic before, int partitions, TopicConfig config) {
    List<FieldChange> fields =
        compare(
            ManifestFields.all(before.partitions(), before.config()),
            ManifestFields.all(partitions, config),
            fieldsThatLoseData(before.config(), config));
    return new ResourceChange("topic", before.name(), false, fields);
  }

  /** Compares two definitions, given whether a new filter removes jobs. */
  public static ResourceChange ofQueue(
      String kind, Queue before, Queue after, boolean filtersOutJobs) {
    Set<String> losingData = new HashSet<>(filtersOutJobs ? Set.of("filter") : Set.of());
    if (!after.topics().containsAll(before.topics())) {
      losingData.add("topics");
    }
    return new ResourceChange(
        kind,
        before.name(),
        false,
        compare(ManifestFields.all(before), ManifestFields.all(after), losingData));
  }

  public static ResourceChange ofIncomingWebhook(
      Optional<IncomingWebhook> before, IncomingWebhook after) {
    Map<String, Object> oldFields = before.map(ManifestFields::all).orElse(Map.of());
    // Version 1.0 has exported this setting as a default.
    Set<String> losingData =
        before.isPresent() && after.isBodyHashChosen() ? Set.of("id_from") : Set.of();
    return new ResourceChange(
        "incoming_webhook",
        after.name(),
        before.isEmpty(),
        compare(oldFields, ManifestFields.all(after), losingData));
  }

  public static ResourceChange ofSchedule(Optional<Schedule> before, Schedule after) {
    if (before.isEmpty()) {
      return creation("schedule", after.name(), ManifestFields.forCreation(after));
    }
    List<FieldChange> fields =
        compare(ManifestFields.all(before.get()), ManifestFields.all(after), Set.of());
    return new ResourceChange("schedule", after.name(), false, fields);
  }

  /** Returns whether compaction could delete events that it has kept so far. */
  public static boolean compactsMore(TopicConfig before, TopicConfig after) {
    return after.compacted()
        && (!before.compacted()
            || COMPACTION_DELAYS.stream()
                .anyMatch(
                    setting -> isLowered(before.longValue(setting), after.longValue(setting))));
  }

  /** Returns the fields whose change lets a topic keep fewer events. */
  public static Set<String> fieldsThatLoseData(TopicConfig before, TopicConfig after) {
    Set<String> fields = new HashSet<>();
    if ((after.compacted() && !before.compacted())
        || (after.retentionEnabled() && !before.retentionEnabled())) {
      fields.add("cleanup_policy");
    }
    if (after.retentionEnabled() && isLowered(before.retentionMs(), after.retentionMs())) {
      fields.add("retention_hours");
    }
    if (after.retentionEnabled() && isLowered(before.retentionBytes(), after.retentionBytes())) {
      fields.add("retention_bytes");
    }
    for (TopicSetting setting : COMPACTION_DELAYS) {
      if (after.compacted() && isLowered(before.longValue(setting), after.longValue(setting))) {
        fields.add(ManifestFields.nameOf(setting));
      }
    }
    return fields;
  }

  /** Compares two limits, where a negative one means unlimited. */
  private static boolean isLowered(long before, long after) {
    return after >= 0 && (before < 0 || after < before);
  }

  public static List<FieldChange> compare(
      Map<String, Object> before, Map<String, Object> after, Set<String> losingData) {
    Map<String, String> oldValues = flatten(before);
    Map<String, String> newValues = flatten(after);
    return Stream.concat(newValues.keySet().stream(), oldValues.keySet().stream())
        .distinct()
        .filter(field -> !Objects.equals(oldValues.get(field), newValues.get(field)))
        .map(field ->
            new FieldChange(
                field,
                display(field, oldValues),
                display(field, newValues),
                losingData.contains(field)))
        .toList();
  }

  /** Converts the values to text, and replaces each map by its entries. */
  private static Map<String, String> flatten(Map<?, ?> fields) {
    Map<String, String> texts = new LinkedHashMap<>();
    for (Map.Entry<?, ?> field : fields.entrySet()) {
      if (field.getValue() instanceof Map<?, ?> nested) {
        flatten(nested).forEach((key, text) -> texts.put(field.getKey() + "." + key, text));
      } else {
        texts.put(field.getKey().toString(), field.getValue().toString());
      }
    }
    return texts;
  }

  private static Optional<String> display(String field, Map<String, String> values) {
    return Optional.ofNullable(values.get(field))
        .map(value -> field.equals("retention_hours") ? roundHours(value) : value)
        .map(value -> ManifestFields.isHidden(field) ? "(hidden)" : value);
  }

  /** With more than three decimals, the exact time is another field: {@code retention.ms}. */
  private static String roundHours(String text) {
    var hours = new BigDecimal(text);
    return hours.scale() > 3 ? "about " + hours.setScale(3, RoundingMode.UP) : text;
  }
}
