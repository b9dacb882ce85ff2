package io.ottla.service.coordinator;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.metadata.Consumer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongUnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes consumers that are registered but are not a member of any group. This happens if the
 * client never received the consumer id, or if the consumer left its group while the metadata group
 * was unavailable. Stateless.
 */
final class OrphanConsumerCleaner {
  /** Minimum age for deletion. A newer consumer may be about to join its group. */
  static final Duration MIN_AGE = Duration.ofHours(1);

  private static final Logger LOG = LoggerFactory.getLogger(OrphanConsumerCleaner.class);
  private static final int MAX_DELETIONS_PER_RUN = 1_000;

  private OrphanConsumerCleaner() {}

  /** Runs one cleanup pass over the cluster's consumers whose coordinator has a local leader. */
  static void deleteOrphans(ServingCluster cluster, LongUnaryOperator ageMs) {
    if (!cluster.isViewCurrent()) {
      return;
    }
    List<Long> orphanIds = new ArrayList<>();
    for (Consumer consumer : cluster.view().consumers()) {
      boolean isOld = ageMs.applyAsLong(consumer.guardedCreatedAtMs()) > MIN_AGE.toMillis();
      if (isOld && orphanIds.size() < MAX_DELETIONS_PER_RUN && isOrphan(cluster, consumer)) {
        orphanIds.add(consumer.id());
      }
    }
    for (long id : orphanIds) {
      try {
        ConsumerRegistration.unregister(cluster, id);
      } catch (ServiceException e) {
        return; // the next pass retries
      }
      LOG.info("deleted orphan consumer: cluster={} consumer={}", cluster.name(), id);
    }
  }

  private static boolean isOrphan(ServingCluster cluster, Consumer consumer) {
    DataGroup dataGroup = GroupCoordinators.dataGroupOf(cluster, consumer.group());
    return dataGroup
            .localLeader()
            .filter(leader ->
                leader
                    .groups()
                    .group(consumer.group())
                    .flatMap(group -> group.member(Long.toString(consumer.id())))
                    .isEmpty())
            .isPresent()
        && dataGroup.confirmLeadership();
  }
}
