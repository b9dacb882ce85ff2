package io.ottla.http.handler.manifest;

import io.ottla.http.codec.Fields;
import io.ottla.http.handler.TopicRoutes;
import io.ottla.http.handler.queue.DeliveryFields;
import io.ottla.http.handler.queue.QueueRoutes;
import io.ottla.http.handler.registry.SchemaFields;
import io.ottla.http.handler.schedule.ScheduleFields;
import io.ottla.http.handler.webhook.WebhookRoutes;
import io.ottla.http.handler.webhook.incoming.IncomingWebhookFields;
import io.ottla.http.json.KnownFields;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.yaml.YamlNode;
import io.ottla.service.admin.manifest.Manifest;
import io.ottla.service.admin.manifest.Manifest.Location;
import io.ottla.service.admin.manifest.Manifest.QueueEntry;
import io.ottla.service.admin.manifest.Manifest.TopicEntry;
import io.ottla.service.resource.ManifestFields;
import io.ottla.state.metadata.SettingType;
import io.ottla.state.metadata.TopicSetting;
import io.ottla.state.schema.Compatibility;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Parses a manifest. The fields of each entry go to the parser of the corresponding route, so both
 * accept the same values. Scalars have no YAML type: {@code name: 2026} is a valid name. Stateless.
 */
final class ManifestParser {
  private static final KnownFields LISTS =
      KnownFields.of(
          Set.of("schemas", "topics", "queues", "webhooks", "incoming_webhooks", "schedules"));
  private static final KnownFields TOPIC_FIELDS = TopicRoutes.SETTING_FIELDS.and(Set.of("name"));
  private static final KnownFields DELIVERY_FIELDS =
      KnownFields.of(
          QueueRoutes.withSharedFields("name", "topics", "from", "filter", "order", "paused"));
  private static final KnownFields QUEUE_FIELDS =
      DELIVERY_FIELDS.and(Set.of("lease_ms", "time_limit_ms", "owner"));
  private static final KnownFields WEBHOOK_FIELDS =
      DELIVERY_FIELDS.and(WebhookRoutes.ENDPOINT_FIELDS).and(Set.of(ManifestFields.STRICT_FILTER));

  private static final KnownFields SCHEDULE_FIELDS =
      ScheduleFields.DEFINITION.and(Set.of("name", "owner", "paused"));

  private static final String REFERENCES = "references";
  private static final KnownFields SCHEMA_FIELDS =
      KnownFields.of(
          Set.of(
              "subject",
              "type",
              "schema",
              REFERENCES,
              "metadata",
              "compatibility",
              "id",
              "version"));

  private interface EntryParser<T> {
    T parse(Fields fields, Location location);
  }

  private ManifestParser() {}

  /**
   * Parses a document. An empty one is an error, because it usually comes from a failed command.
   *
   * @throws ServiceException for the first error, with its line
   */
  static Manifest parse(String yaml) {
    YamlNode document;
    try {
      document = YamlNode.parse(yaml);
    } catch (YamlNode.InvalidYamlException e) {
      throw invalid(e.line(), "invalid YAML: " + e.getMessage());
    }
    Map<String, YamlNode.Field> lists =
        members(document, "expected a mapping with topics, queues or webhooks");
    for (YamlNode.Field list : lists.values()) {
      if (!LISTS.contains(list.name())) {
        throw LISTS.unknownField("", list.name()).error().atLine(list.line()).exception();
      }
    }
    List<TopicEntry> topics =
        parseList(lists.get("topics"), TOPIC_FIELDS, new HashMap<>(), ManifestParser::parseTopic);
    Map<String, Integer> queueLines = new HashMap<>();
    List<QueueEntry> queues =
        parseList(lists.get("queues"), QUEUE_FIELDS, queueLines, queueParser(false));
    List<QueueEntry> webhooks =
        parseList(lists.get("webhooks"), WEBHOOK_FIELDS, queueLines, queueParser(true));
    List<Manifest.IncomingWebhookEntry> incomingWebhooks =
        parseList(
            lists.get("incoming_webhooks"),
            IncomingWebhookFields.CREATION,
            new HashMap<>(),
            ManifestParser::parseIncomingWebhook);
    return new Manifest(
        parseSchemas(lists.get("schemas")),
        topics,
        Stream.concat(queues.stream(), webhooks.stream()).toList(),
        incomingWebhooks,
        parseList(
            lists.get("schedules"),
            SCHEDULE_FIELDS,
            new HashMap<>(),
            ManifestParser::parseSchedule));
  }

  /**
   * Parses one of the top-level lists.
   *
   * @param linesByName the names that are already declared; receives those of this list
   */
  private static <T> List<T> parseList(
      YamlNode.@Nullable Field list,
      KnownFields knownFields,
      Map<String, Integer> linesByName,
      EntryParser<T> parser) {
    List<T> entries = new ArrayList<>();
    for (YamlNode item : itemsOf(list, "name: orders")) {
      Map<String, YamlNode.Field> members =
          members(item, "expected an entry such as \"name: orders\"");
      Location location = locationOf(item, members);
      Map<String, @Nullable Object> values = valuesOf(members);
      try {
        Fields fields = Fields.ofYaml(values, knownFields);
        Integer earlierLine = linesByName.putIfAbsent(fields.requiredText("name"), item.line());
        if (earlierLine != null) {
          throw fields.invalid("name", "is already used on line " + earlierLine);
        }
        entries.add(parser.parse(fields, location));
      } catch (ServiceException e) {
        throw location.locate(e.error()).exception();
      }
    }
    return entries;
  }

  private static List<YamlNode> itemsOf(YamlNode.@Nullable Field list, String example) {
    if (list == null || list.value() instanceof YamlNode.Empty) {
      return List.of();
    }
    if (!(list.value() instanceof YamlNode.Sequence sequence)) {
      throw invalid(
          list.line(), list.name() + " must be a list of entries such as \"- " + example + "\"");
    }
    return sequence.items();
  }

  private static Map<String, @Nullable Object> valuesOf(Map<String, YamlNode.Field> members) {
    Map<String, @Nullable Object> values = new LinkedHashMap<>();
    for (YamlNode.Field member : members.values()) {
      boolean isRemoved =
          DeliveryFields.NAMES.contains(member.name())
              && member.value() instanceof YamlNode.Empty empty
              && empty.isExplicit();
      values.put(member.name(), isRemoved ? null : valueOf(member));
    }
    return values;
  }

  private static List<Manifest.SchemaEntry> parseSchemas(YamlNode.@Nullable Field list) {
    List<Manifest.SchemaEntry> entries = new ArrayList<>();
    Map<String, Compatibility> levels = new HashMap<>();
    for (YamlNode item : itemsOf(list, "subject: orders-value")) {
      Manifest.SchemaEntry entry = parseSchema(item);
      Compatibility level = entry.compatibility().orElse(null);
      if (level != null
          && levels.computeIfAbsent(entry.registration().subject(), _ -> level) != level) {
        throw invalid(item.line(), "an earlier entry gives this subject another compatibility");
      }
      entries.add(entry);
    }
    return entries;
  }

  private static Manifest.SchemaEntry parseSchema(YamlNode item) {
    Map<String, YamlNode.Field> members =
        members(item, "expected an entry such as \"subject: orders-value\"");
    Location location = locationOf(item, members);
    YamlNode.Field text = members.get("schema");
    if (text != null && !(text.value() instanceof YamlNode.Scalar)) {
      throw invalid(text.line(), "\"schema\" must be a string: quote it, or write \"schema: |\"");
    }
    List<Map<String, @Nullable Object>> references = new ArrayList<>();
    for (YamlNode reference : itemsOf(members.remove(REFERENCES), "name: money.proto")) {
      references.add(valuesOf(members(reference, "expected a name, a subject and a version")));
    }
    Map<String, @Nullable Object> values = valuesOf(members);
    try {
      Fields fields = Fields.ofYaml(values, SCHEMA_FIELDS);
      Optional<Compatibility> level =
          fields
              .text("compatibility")
              .flatMap(name -> SchemaFields.constantNamed(Compatibility.class, name));
      if (fields.has("compatibility") && level.isEmpty()) {
        throw fields.invalid("compatibility", "must be one of " + List.of(Compatibility.values()));
      }
      return new Manifest.SchemaEntry(
          SchemaFields.parseManifestEntry(fields, references), level, location);
    } catch (ServiceException e) {
      throw location.locate(e.error()).exception();
    }
  }

  private static TopicEntry parseTopic(Fields fields, Location location) {
    return new TopicEntry(
        TopicRoutes.parseTopicRequest(fields, fields.requiredText("name")), location);
  }

  private static Manifest.IncomingWebhookEntry parseIncomingWebhook(
      Fields fields, Location location) {
    return new Manifest.IncomingWebhookEntry(
        fields.requiredText("name"), IncomingWebhookFields.parse(fields), location);
  }

  private static Manifest.ScheduleEntry parseSchedule(Fields fields, Location location) {
    return new Manifest.ScheduleEntry(
        fields.requiredText("name"),
        ScheduleFields.parse(fields, QueueRoutes.parseOwner(fields)),
        location);
  }

  private static EntryParser<QueueEntry> queueParser(boolean isWebhook) {
    return (fields, location) ->
        new QueueEntry(
            fields.requiredText("name"),
            isWebhook,
            // The list may be empty, as it is for a share group that has not subscribed yet.
            fields.has("topics")
                ? Optional.of(fields.texts("topics").stream().distinct().toList())
                : Optional.empty(),
            QueueRoutes.parseSettingsUpdate(fields),
            WebhookRoutes.hasEmptyFilter(fields),
            QueueRoutes.parseOwner(fields),
            WebhookRoutes.parseUpdate(fields),
            location);
  }

  private static Location locationOf(YamlNode entry, Map<String, YamlNode.Field> members) {
    Map<String, Integer> fieldLines = new HashMap<>();
    for (YamlNode.Field member : members.values()) {
      fieldLines.put(member.name(), member.line());
      if (member.value() instanceof YamlNode.Mapping nested) {
        nested
            .entries()
            .forEach(field -> fieldLines.put(member.name() + "." + field.name(), field.line()));
      }
    }
    return new Location(entry.line(), Map.copyOf(fieldLines));
  }

  /** Converts the value of a field to a string, or to a list or map of strings and nulls. */
  private static Object valueOf(YamlNode.Field field) {
    return switch (field.value()) {
      case YamlNode.Empty _ -> throw invalid(field.line(), quote(field) + " has no value");
      case YamlNode.Scalar scalar -> scalar.text();
      case YamlNode.Sequence sequence -> {
        List<@Nullable String> texts = new ArrayList<>();
        for (YamlNode item : sequence.items()) {
          texts.add(textOf(item));
        }
        yield texts;
      }
      case YamlNode.Mapping mapping -> {
        Map<String, @Nullable String> texts = new LinkedHashMap<>();
        for (YamlNode.Field member : members(mapping).values()) {
          String text = textOf(member.value());
          boolean isSetting = field.name().equals("configs");
          texts.put(
              member.name(), isSetting && text != null ? settingText(member.name(), text) : text);
        }
        yield texts;
      }
    };
  }

  /** Spells the boolean of a topic setting as Kafka does. */
  private static String settingText(String name, String text) {
    return TopicSetting.named(name)
        .filter(setting -> setting.type() == SettingType.BOOLEAN)
        .flatMap(_ -> YamlNode.booleanOf(text).map(String::valueOf))
        .orElse(text);
  }

  private static @Nullable String textOf(YamlNode node) {
    return switch (node) {
      case YamlNode.Scalar scalar -> scalar.text();
      case YamlNode.Empty empty when empty.isExplicit() -> null;
      case YamlNode.Empty _ -> throw invalid(node.line(), "the value is missing");
      case YamlNode.Sequence _, YamlNode.Mapping _ ->
          throw invalid(node.line(), "expected a single value");
    };
  }

  private static Map<String, YamlNode.Field> members(YamlNode node, String typeError) {
    if (!(node instanceof YamlNode.Mapping mapping)) {
      throw invalid(node.line(), typeError);
    }
    return members(mapping);
  }

  private static Map<String, YamlNode.Field> members(YamlNode.Mapping mapping) {
    Map<String, YamlNode.Field> members = new LinkedHashMap<>();
    for (YamlNode.Field member : mapping.entries()) {
      if (members.put(member.name(), member) != null) {
        throw invalid(member.line(), quote(member) + " is given twice");
      }
    }
    return members;
  }

  private static String quote(YamlNode.Field field) {
    return "\"" + ServiceError.abbreviate(field.name()) + "\"";
  }

  private static ServiceException invalid(int line, String detail) {
    return ServiceError.invalid("yaml", detail).atLine(line).exception();
  }
}
