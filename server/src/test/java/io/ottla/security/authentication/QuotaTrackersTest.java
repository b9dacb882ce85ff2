package io.ottla.security.authentication;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.security.authorization.Permissions;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class QuotaTrackersTest {
  private static final RateLimits LIMITS =
      new RateLimits(OptionalLong.of(1), OptionalLong.empty(), OptionalLong.empty());

  private final QuotaTrackers trackers = new QuotaTrackers();

  @Test
  void retainsALimitedNumberButNeverReplacesATrackerThatIsInUse() {
    List<QuotaTracker> inUse =
        IntStream.range(0, QuotaTrackers.MAX_IDLE + 100).mapToObj(this::trackerOf).toList();

    assertThat(trackers.retained.estimatedSize()).isLessThanOrEqualTo(QuotaTrackers.MAX_IDLE);
    for (int subject = 0; subject < inUse.size(); subject++) {
      assertThat(trackerOf(subject)).isSameAs(inUse.get(subject));
    }
  }

  private QuotaTracker trackerOf(int subject) {
    return trackers.of(
        new Principal("user-" + subject, Permissions.NONE, LIMITS, "", Authentication.PROVIDER));
  }
}
