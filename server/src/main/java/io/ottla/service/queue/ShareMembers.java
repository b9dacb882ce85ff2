package io.ottla.service.queue;

import com.github.benmanes.caffeine.cache.Caffeine;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceResult;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The members of Kafka's share groups, in the memory of their coordinator. Nothing depends on them
 * but descriptions, since each member gets all partitions. A forgotten member joins again.
 * Thread-safe.
 */
public final class ShareMembers {
  private static final int MOST_BYTES = 4 << 20;

  /** A member, as its last heartbeat has shown it. */
  public record ShareMember(String id, String clientId, String host, List<String> topics) {}

  private record ShareMemberKey(UUID cluster, String queue, String id) {}

  private final Map<ShareMemberKey, ShareMember> members =
      Caffeine.newBuilder()
          .expireAfterWrite(Duration.ofSeconds(45))
          .maximumWeight(MOST_BYTES)
          .<ShareMemberKey, ShareMember>weigher((_, member) -> 4 * member.toString().length())
          .executor(Runnable::run)
          .build()
          .asMap();

  public Optional<ShareMember> find(ServingCluster cluster, String queue, String id) {
    return Optional.ofNullable(members.get(new ShareMemberKey(cluster.id(), queue, id)));
  }

  /** Notes a member's heartbeat, or with null that it has left. */
  public void put(ServingCluster cluster, String queue, String id, @Nullable ShareMember member) {
    members.compute(new ShareMemberKey(cluster.id(), queue, id), (_, _) -> member);
  }

  public List<ShareMember> of(ServedQueue queue) {
    return members.entrySet().stream()
        .filter(one -> one.getKey().cluster().equals(queue.cluster().id()))
        .filter(one -> one.getKey().queue().equals(queue.queue().name()))
        .map(Map.Entry::getValue)
        .toList();
  }

  /** Refuses a queue that has members, as Kafka does before it resets or deletes a group. */
  public ServiceResult<ServedQueue> ifEmpty(ServedQueue queue) {
    return of(queue).isEmpty()
        ? queue.forWorkers()
        : ServiceResult.rejected(ErrorCode.GROUP_ACTIVE, "the share group has members");
  }
}
