package io.ottla.service.coordinator;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.metadata.Consumer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongUnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes consumers that are registered but in no group. Either the client never received the
 * consumer's id, or the consumer left its group while the metadata group could not be reached.
 * Stateless.
 */
final class OrphanConsumerCleaner {
  /** The least age of a consumer that is deleted; a younger one may be about to join its group. */
  static final Duration AGE = Duration.ofHours(1);

  private static final Logger LOG = LoggerFactory.getLogger(OrphanConsumerCleaner.class);
  private static final int MOST_AT_ONCE = 1_000;

  private OrphanConsumerCleaner() {}

  /** Checks a cluster's consumers once. Only those count whose coordinator is in this process. */
  static void forget(ServingCluster cluster, LongUnaryOperator ageMs) {
    if (!cluster.isViewCurrent()) {
      return;
    }
    List<Long> strays = new ArrayList<>();
    for (Consumer consumer : cluster.view().consumers()) {
      boolean isOld = ageMs.applyAsLong(consumer.createdAtMs()) > AGE.toMillis();
      if (isOld && strays.size() < MOST_AT_ONCE && isStray(cluster, consumer)) {
        strays.add(consumer.id());
      }
    }
    for (long id : strays) {
      if (ConsumerRegistration.forget(cluster, id) instanceof ServiceResult.Rejected<?>) {
        return;
      }
      LOG.info("consumer in no group forgotten: cluster={} consumer={}", cluster.name(), id);
    }
  }

  private static boolean isStray(ServingCluster cluster, Consumer consumer) {
    DataGroup dataGroup = GroupCoordinators.dataGroupOf(cluster, consumer.group());
    return dataGroup
            .localLeader()
            .filter(
                led ->
                    led.groups()
                        .group(consumer.group())
                        .flatMap(group -> group.member(Long.toString(consumer.id())))
                        .isEmpty())
            .isPresent()
        && dataGroup.confirmLeadership();
  }
}
