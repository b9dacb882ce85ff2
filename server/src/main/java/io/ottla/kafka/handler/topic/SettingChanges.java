package io.ottla.kafka.handler.topic;

import io.ottla.kafka.request.Call;
import io.ottla.platform.result.Done;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.admin.ClusterDescription;
import io.ottla.service.admin.TopicDescription;
import io.ottla.service.admin.Topics;
import io.ottla.state.metadata.TopicConfig;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Changes the settings of topics, for both requests that do so. Stateless. */
final class SettingChanges {
  private static final ResourceOutcome DONE = new ResourceOutcome(Errors.NONE, null);

  private SettingChanges() {}

  /**
   * The outcome of the changes of one resource. Immutable.
   *
   * @param message what is wrong, for people; null if nothing is
   */
  record ResourceOutcome(Errors error, @Nullable String message) {}

  /** Makes the new settings of a topic from the present ones. */
  @FunctionalInterface
  interface ConfigChange {
    /**
     * Returns the new settings, or a refusal.
     *
     * @param cluster the topic's cluster, which has the usual settings
     */
    ServiceResult<TopicConfig> apply(TopicConfig present, ClusterDescription cluster);
  }

  /**
   * Changes the settings of a resource.
   *
   * @param type Kafka's code for the kind of resource
   * @param isTrial whether nothing is to be changed
   */
  static ResourceOutcome alter(
      Call<?> call, byte type, String name, boolean isTrial, ConfigChange change) {
    if (type != DescribeConfigs.TOPIC) {
      return new ResourceOutcome(
          Errors.INVALID_CONFIG, "only the settings of topics can be changed");
    }
    ServiceResult<Done> done =
        Administration.operable(call, name)
            .then(_ -> Administration.cluster(call))
            .then(cluster -> alter(call, cluster, name, isTrial, change));
    return outcome(done);
  }

  static <T> ResourceOutcome outcome(ServiceResult<T> done) {
    return switch (done) {
      case ServiceResult.Ok<T> _ -> DONE;
      case ServiceResult.Rejected<T>(ServiceError refusal) ->
          new ResourceOutcome(Administration.errorOf(refusal), refusal.detail());
    };
  }

  private static ServiceResult<Done> alter(
      Call<?> call, ClusterDescription cluster, String name, boolean isTrial, ConfigChange change) {
    return call.useCases()
        .describeTopics(call.rights())
        .describe(Administration.clusterName(call), name)
        .then(topic -> applyChange(call, cluster, topic, isTrial, change));
  }

  private static ServiceResult<Done> applyChange(
      Call<?> call,
      ClusterDescription cluster,
      TopicDescription topic,
      boolean validateOnly,
      ConfigChange change) {
    return change
        .apply(topic.config(), cluster)
        .then(config -> alter(call, topic, config, validateOnly));
  }

  private static ServiceResult<Done> alter(
      Call<?> call, TopicDescription topic, TopicConfig wanted, boolean isTrial) {
    TopicConfig present = topic.config();
    Topics topics = call.useCases().topics();
    var request =
        new Topics.TopicRequest(
            Administration.clusterName(call),
            topic.name(),
            OptionalInt.empty(),
            wanted.retentionHours() == present.retentionHours()
                ? OptionalDouble.empty()
                : OptionalDouble.of(wanted.retentionHours()),
            changed(wanted.retentionBytes(), present.retentionBytes()),
            changed(wanted.segmentBytes(), present.segmentBytes()),
            Optional.of(wanted.compression()).filter(codec -> codec != present.compression()),
            Optional.of(wanted.cleanupPolicy()).filter(p -> p != present.cleanupPolicy()),
            wanted.maxRecordBytes() == present.maxRecordBytes()
                ? OptionalInt.empty()
                : OptionalInt.of(wanted.maxRecordBytes()),
            Optional.of(wanted.timestampType()).filter(type -> type != present.timestampType()));
    return isTrial || wanted.equals(present)
        ? topics.validateAlter(request)
        : topics.alter(request).map(altered -> Done.DONE);
  }

  private static OptionalLong changed(long wanted, long present) {
    return wanted == present ? OptionalLong.empty() : OptionalLong.of(wanted);
  }
}
