package io.ottla.service.coordinator;

import static io.ottla.service.coordinator.FailureReports.MAX_AGE;
import static io.ottla.service.coordinator.FailureReports.MAX_REPORTS;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.security.authorization.Owner;
import io.ottla.service.coordinator.FailureReports.Failure;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupHeader;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.TopicPartition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class FailureReportsTest implements FailureReports.Logs {
  private static final UUID TOPIC = new UUID(1, 1);

  private long nowMs = 1;
  private long lastErasureMs;
  private final FailureReports reports = new FailureReports(this, () -> nowMs);

  @Override
  public boolean retains(TopicPartition partition, long offset) {
    return true;
  }

  @Override
  public long lastErasureMs(UUID topicId) {
    return lastErasureMs;
  }

  @Test
  void randomOperationsMatchAModelThatDeletesReportsAtOnce() {
    var random = new Random(1);
    Map<TopicPartition, Failure> model = new HashMap<>();
    Group group = newGroup("a");
    for (int step = 0; step < 5000; step++) {
      nowMs += random.nextInt(20) == 0 ? MAX_AGE.toMillis() / 2 : 1;
      model.values().removeIf(failure -> nowMs - failure.lastMs() >= MAX_AGE.toMillis());
      TopicPartition partition = partition(random.nextInt(3));
      long offset = random.nextInt(2);
      switch (random.nextInt(20)) {
        case 0 -> {
          group = newGroup("a");
          model.clear();
        }
        case 1 -> {
          lastErasureMs = nowMs;
          model.clear();
        }
        case 2, 3, 4 -> {
          var commit = CommittedOffset.of("t", offset, 1, "", nowMs);
          group = group.with(List.of(new GroupRecord.OffsetSet("a", partition, commit)));
          model.remove(partition);
        }
        case 5 -> {
          Optional<Group> current = Optional.of(group);
          reports.removeEnded(_ -> current);
        }
        default -> {
          reports.add(group, partition, offset, "e" + step);
          Failure old = model.get(partition);
          boolean isRepeated = old != null && old.offset() == offset;
          long count = isRepeated ? old.count() + 1 : 1;
          long firstMs = isRepeated ? old.firstMs() : nowMs;
          model.put(partition, new Failure(partition, offset, "e" + step, count, firstMs, nowMs));
        }
      }
      assertThat(reports.list(group)).as("step %s", step).hasSameElementsAs(model.values());
    }
  }

  @Test
  void reportsOfOneOwnerEvictOnlyItsOwnOldest() {
    Group quiet = newGroup("quiet");
    Group noisy = newGroup("noisy");
    reports.add(quiet, partition(0), 0, "e");

    for (int i = 0; i < 2 * MAX_REPORTS; i++) {
      reports.add(noisy, partition(i), 0, "e");
    }

    assertThat(reports.list(quiet)).hasSize(1);
    assertThat(reports.list(noisy))
        .hasSize(MAX_REPORTS - 1)
        .allMatch(failure -> failure.partition().partition() > MAX_REPORTS);
  }

  @Test
  void formerCoordinatorFreesItsReports() {
    Group group = newGroup("a");
    reports.add(group, partition(0), 0, "e");

    reports.removeEnded(_ -> Optional.empty());

    assertThat(reports.list(group)).isEmpty();
  }

  @Test
  void groupThatChangedToAKafkaProtocolHasNoReports() {
    Group group = newGroup("a");
    reports.add(group, partition(0), 0, "e");
    var header =
        new GroupHeader(GroupHeader.CLASSIC, 1, nowMs, 0, new TreeMap<>(), "", group.owner());

    assertThat(reports.list(group.with(List.of(new GroupRecord.GroupSet("a", header))))).isEmpty();
  }

  private Group newGroup(String name) {
    GroupHeader header = GroupHeader.initial(nowMs, Owner.of("token", name));
    return Group.empty(name).with(List.of(new GroupRecord.GroupSet(name, header)));
  }

  private static TopicPartition partition(int number) {
    return new TopicPartition(TOPIC, number);
  }
}
