package io.ottla.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.client.TopicPartition;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class GroupSessionTest {
  private static final long TIMEOUT_MS = 1_000;
  private static final TopicPartition FIRST = new TopicPartition("t", 0);
  private static final TopicPartition SECOND = new TopicPartition("t", 1);
  private static final Membership BOTH = new Membership(Set.of(FIRST, SECOND), Set.of());

  private final AtomicLong monotonicMs = new AtomicLong();
  private final AtomicLong wallMs = new AtomicLong();
  private final GroupSession session =
      new GroupSession(Duration.ofMillis(TIMEOUT_MS), monotonicMs::get, wallMs::get);

  @Test
  void sessionIsMeasuredFromWhenTheRequestWasSent() {
    session.onPoll(session.now(), BOTH);
    monotonicMs.set(100);
    GroupSession.SendTime sentAt = session.now();
    monotonicMs.set(900);
    session.onHeartbeat(sentAt, BOTH);

    monotonicMs.set(1_099);
    assertThat(session.isPageValid()).isTrue();
    monotonicMs.set(1_100);
    assertThat(session.isPageValid()).isFalse();
  }

  @Test
  void partitionsOfAnExpiredSessionReturnOnlyWithAPoll() {
    session.onPoll(session.now(), BOTH);
    wallMs.set(TIMEOUT_MS); // the machine was suspended
    session.onHeartbeat(session.now(), BOTH);

    assertThat(session.isPageValid()).isFalse();
    assertThat(session.owned()).isEmpty();

    session.onPoll(session.now(), BOTH);
    assertThat(session.isPageValid()).isTrue();
  }

  @Test
  void lostPartitionDoesNotReturnWithAHeartbeat() {
    session.onPoll(session.now(), BOTH);
    session.onHeartbeat(session.now(), new Membership(Set.of(FIRST), Set.of()));
    session.onHeartbeat(session.now(), BOTH);

    assertThat(session.isPageValid()).isFalse();
    assertThat(session.owned()).containsExactly(FIRST);
  }

  @Test
  void revocationEndsThePageButANewPartitionDoesNot() {
    session.onPoll(session.now(), new Membership(Set.of(FIRST), Set.of()));
    session.onHeartbeat(session.now(), BOTH);
    assertThat(session.isPageValid()).isTrue();

    session.onHeartbeat(session.now(), new Membership(Set.of(SECOND), Set.of(FIRST)));
    assertThat(session.isPageValid()).isFalse();
    assertThat(session.owned()).containsExactly(FIRST);
  }
}
