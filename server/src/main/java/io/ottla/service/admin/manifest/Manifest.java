package io.ottla.service.admin.manifest;

import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authorization.Owner;
import io.ottla.service.admin.TopicRequest;
import io.ottla.service.admin.schema.Registration;
import io.ottla.service.resource.ManifestFields;
import io.ottla.service.schedule.ScheduleUpdate;
import io.ottla.service.webhook.WebhookUpdate;
import io.ottla.service.webhook.incoming.IncomingWebhookUpdate;
import io.ottla.state.metadata.Queue;
import io.ottla.state.metadata.Queue.QueueSettings;
import io.ottla.state.schema.Compatibility;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * A declaration of schemas, topics, queues, webhooks and schedules. Names are unique within each
 * list, but a subject may have several schemas. Immutable.
 *
 * @param queues the queues and webhooks, which share one namespace
 */
public record Manifest(
    List<SchemaEntry> schemas,
    List<TopicEntry> topics,
    List<QueueEntry> queues,
    List<IncomingWebhookEntry> incomingWebhooks,
    List<ScheduleEntry> schedules) {

  /** Returns the number of declared resources. */
  public int size() {
    return schemas.size()
        + topics.size()
        + queues.size()
        + incomingWebhooks.size()
        + schedules.size();
  }

  /** A declared incoming webhook. */
  public record IncomingWebhookEntry(
      String name, IncomingWebhookUpdate update, Location location) {}

  /** A declared schedule. */
  public record ScheduleEntry(String name, ScheduleUpdate update, Location location) {}

  /** A declared version of a subject. An empty level keeps the present one. */
  public record SchemaEntry(
      Registration registration, Optional<Compatibility> compatibility, Location location) {}

  /** A declared topic. */
  public record TopicEntry(TopicRequest request, Location location) {}

  /**
   * A declared queue or webhook. An empty component keeps its present value.
   *
   * @param topics distinct topic names
   * @param settings applies the declared settings to the present or default ones
   * @param endpoint changes nothing unless this is a webhook
   */
  public record QueueEntry(
      String name,
      boolean isWebhook,
      Optional<List<String>> topics,
      UnaryOperator<QueueSettings> settings,
      boolean hasEmptyFilter,
      Optional<Owner> owner,
      WebhookUpdate endpoint,
      Location location) {
    String kind() {
      return isWebhook ? "webhook" : "queue";
    }

    /** Returns the queue with everything that this entry declares, except for its topics. */
    Queue applyTo(Queue queue) {
      Queue updated =
          queue.with(settings.apply(queue.settings())).with(owner.orElse(queue.owner()));
      return isWebhook ? updated.with(endpoint.applyTo(queue.webhook())) : updated;
    }
  }

  /**
   * The one-based lines of an entry.
   *
   * @param fieldLines the line of each field, including nested ones such as {@code
   *     configs.segment.ms}
   */
  public record Location(int line, Map<String, Integer> fieldLines) {
    /** Runs a check of the entry, and adds the line to its rejection. */
    void check(Runnable check) {
      try {
        check.run();
      } catch (ServiceException e) {
        throw locate(e.error()).exception();
      }
    }

    /** Adds the line of the field that caused an error, or else that of the entry. */
    public ServiceError locate(ServiceError error) {
      return error.atLine(
          fieldLines.keySet().stream()
              .filter(field ->
                  error.isInField(field) || error.isInField(ManifestFields.canonicalName(field)))
              .mapToInt(fieldLines::get)
              .min()
              .orElse(line));
    }
  }
}
