package io.ottla.kafka.handler.topic;

import io.ottla.kafka.request.Call;
import io.ottla.platform.result.Done;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Action;
import io.ottla.service.queue.Queues;
import io.ottla.service.queue.ServedQueue;
import io.ottla.state.metadata.Queue.QueueSettings;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;

/** The settings of a queue, by the names that Kafka's share groups have for them. Stateless. */
final class GroupSettings {
  /** Kafka's code for a group, as the kind of resource that has settings. */
  static final byte GROUP = 32;

  private static final byte CHOSEN_FOR_GROUP = 8;
  private static final String FROM = "share.auto.offset.reset";
  private static final String LEASE = "share.record.lock.duration.ms";
  private static final String DELIVERIES = "share.delivery.count.limit";
  private static final String AGO = "by_duration:";
  private static final QueueSettings USUAL = QueueSettings.defaults(QueueSettings.LATEST);

  private GroupSettings() {}

  private static Map<String, String> texts(QueueSettings settings) {
    long fromMs = settings.fromMs();
    String ago = AGO + Duration.ofMillis(System.currentTimeMillis() - fromMs);
    Map<String, String> texts = new TreeMap<>();
    texts.put(FROM, fromMs >= 0 ? ago : fromMs == QueueSettings.LATEST ? "latest" : "earliest");
    texts.put(LEASE, Integer.toString(settings.leaseMs()));
    texts.put(DELIVERIES, Integer.toString(settings.maxDeliveries()));
    texts.put("share.heartbeat.interval.ms", "5000");
    texts.put("share.isolation.level", "read_uncommitted");
    texts.put("share.renew.acknowledge.enable", "true");
    texts.put("share.session.timeout.ms", "45000");
    return texts;
  }

  /** Returns the settings of a queue. Other groups have none. */
  static List<DescribeConfigsResourceResult> describe(Call<?> call, String name) {
    List<DescribeConfigsResourceResult> all = new ArrayList<>();
    Queues queues = call.useCases().queues(call.rights(), Action.DESCRIBE);
    if (queues.find(call.seat().cluster(), name)
        instanceof ServiceResult.Ok<ServedQueue>(var found)) {
      for (var text : texts(found.queue().settings()).entrySet()) {
        var one =
            new DescribeConfigsResourceResult().setName(text.getKey()).setValue(text.getValue());
        boolean isUsual = texts(USUAL).entrySet().contains(text);
        all.add(one.setConfigSource(isUsual ? SettingValue.USUAL : CHOSEN_FOR_GROUP));
      }
    }
    return all;
  }

  /** Changes settings. Kafka lets them precede their group, so this may create an empty queue. */
  static ServiceResult<?> alter(Call<?> call, AlterConfigsResource asked, boolean isTrial) {
    try {
      var _ = changed(USUAL, asked);
    } catch (IllegalArgumentException | DateTimeParseException | ArithmeticException e) {
      return ServiceResult.rejected(
          ServiceError.invalid("settings", ServiceError.abbreviate(e.getMessage())));
    }
    Queues queues = call.useCases().queues(call.rights(), Action.OPERATE);
    return isTrial
        ? ServiceResult.ok(Done.DONE)
        : queues.createOrUpdate(
            call.seat().cluster(),
            asked.resourceName(),
            List.of(),
            old -> old.with(changed(old.settings(), asked)));
  }

  private static QueueSettings changed(QueueSettings old, AlterConfigsResource asked) {
    long fromMs = old.fromMs();
    int leaseMs = old.leaseMs();
    int deliveries = old.maxDeliveries();
    for (var setting : asked.configs()) {
      String name = setting.name();
      String usual = texts(USUAL).get(name);
      require(usual != null, "groups have no setting " + name);
      boolean isDeleted = setting.configOperation() == IncrementalAlterConfigs.DELETE;
      String text = String.valueOf(isDeleted ? usual : setting.value());
      switch (name) {
        case FROM -> fromMs = fromMs(text);
        case LEASE ->
            leaseMs = number(name, text, QueueSettings.MIN_LEASE_MS, QueueSettings.MAX_LEASE_MS);
        case DELIVERIES -> deliveries = number(name, text, 1, QueueSettings.MAX_DELIVERIES_LIMIT);
        default -> require(text.equals(usual), name + " is always " + usual);
      }
    }
    return new QueueSettings(fromMs, leaseMs, deliveries, old.ordered(), old.paused());
  }

  private static long fromMs(String text) {
    if (text.startsWith(AGO)) {
      long agoMs = Duration.parse(text.substring(AGO.length())).toMillis();
      return Math.max(0, System.currentTimeMillis() - agoMs);
    }
    require(text.matches("earliest|latest"), FROM + " is earliest, latest or " + AGO + "PT1H");
    return text.equals("latest") ? QueueSettings.LATEST : QueueSettings.EARLIEST;
  }

  private static int number(String name, String text, int lowest, int highest) {
    int number = text.matches("\\d{1,9}") ? Integer.parseInt(text) : -1;
    require(number >= lowest && number <= highest, name + " is from " + lowest + " to " + highest);
    return number;
  }

  private static void require(boolean holds, String rule) {
    if (!holds) {
      throw new IllegalArgumentException(rule);
    }
  }
}
