package io.ottla.kafka.handler.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.memory.CacheBudget;
import io.ottla.security.authorization.Owner;
import io.ottla.service.queue.Queues;
import io.ottla.service.queue.ShareMembers;
import io.ottla.service.queue.ShareMembers.ShareMember;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the members of a share group do not each need memory for the names of its topics. */
@Tag("merge")
class WideShareGroupTest {
  /** The memory for each of 1,000 members with the default heap. */
  private static final int BYTES_PER_MEMBER = 4 * 1024;

  @Test
  void noMemberIsEvicted(@TempDir Path directory) throws IOException {
    List<String> topics =
        IntStream.range(0, Queues.MAX_TOPICS / 5).mapToObj(i -> "t".repeat(200) + i).toList();
    List<String> ids =
        IntStream.range(0, CacheBudget.SHARE_MEMBERS.bytes() / BYTES_PER_MEMBER)
            .mapToObj(i -> "member-" + i)
            .toList();
    var members = new ShareMembers();
    try (var fixture = new GroupClusterFixture(directory, 1)) {
      topics.forEach(topic -> fixture.createTopic(topic, 1));

      for (String id : ids) {
        var member = new ShareMember(id, "client", "host", topics);
        members.put(fixture.cluster(), "jobs", Owner.ANONYMOUS, id, member);
      }

      assertThat(ids)
          .filteredOn(id -> members.find(fixture.cluster(), "jobs", Owner.ANONYMOUS, id).isEmpty())
          .isEmpty();
    }
  }
}
