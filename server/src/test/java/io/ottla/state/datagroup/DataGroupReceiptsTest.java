package io.ottla.state.datagroup;

import static io.ottla.state.transaction.TransactionResult.DONE;
import static io.ottla.state.transaction.TransactionResult.DUPLICATE;
import static io.ottla.state.transaction.TransactionResult.KEY_REUSED;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.security.authorization.Owner;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.limit.StateUsage;
import io.ottla.state.limit.UsageReport;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.producer.IdWindow;
import io.ottla.state.transaction.CommitReceipt;
import io.ottla.state.transaction.CommitReceipt.ReceiptType;
import io.ottla.state.transaction.TransactionResult;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DataGroupReceiptsTest {
  private static final long LIMIT_BYTES = 10_000;
  private static final StateLimits LIMITS =
      StateLimits.UNLIMITED.with(StateKind.IDEMPOTENCY_KEYS, LIMIT_BYTES);
  private static final long MIN_WINDOW_MS = 1;
  private static final long START_MS = 1_700_000_000_000L;

  private final DataGroupReceipts receipts = withoutIdLogs();

  @Test
  void keysBelongToTheirOwner() throws IOException {
    receipts.add(key(1, 5), START_MS, LIMITS);

    assertThat(check(key(1, 5))).isEqualTo(DUPLICATE);
    assertThat(check(key(2, 5))).isEqualTo(DONE);
    assertThat(check(new CommitReceipt(owner(1), ReceiptType.KEY, 5, -1, MIN_WINDOW_MS)))
        .isEqualTo(KEY_REUSED);
  }

  @Test
  void busyWindowsDoNotShortenAQuietOne() throws IOException {
    receipts.add(key(1, 1), START_MS, LIMITS);

    for (int id = 1; id <= 1000; id++) {
      receipts.add(key(2, id), START_MS + id, LIMITS);
      receipts.add(
          new CommitReceipt(owner(1), ReceiptType.INPUT, id, id, 0), START_MS + id, LIMITS);
    }

    assertThat(check(key(1, 1))).isEqualTo(DUPLICATE);
    assertThat(receipts.keyWindowMs(owner(1), START_MS + 1000)).isEqualTo(IdWindow.MAX_AGE_MS);
    assertThat(receipts.keyWindowMs(owner(2), START_MS + 1000)).isBetween(20L, 200L);
  }

  @ParameterizedTest(name = "seed {0}")
  @ValueSource(ints = {1, 3, 6, 20})
  void limitAndBothWindowsHoldAcrossCheckpoints(int seed) throws IOException {
    Random random = new Random(seed);
    Map<CommitReceipt, Long> commitTimes = new HashMap<>();
    DataGroupReceipts restarted = withoutIdLogs();
    long nowMs = START_MS;

    for (int id = 1; id <= 400; id++) {
      nowMs += random.nextInt(100) == 0 ? IdWindow.MAX_AGE_MS / 2 : random.nextInt(3);
      long minWindowMs = random.nextBoolean() ? MIN_WINDOW_MS : 100;
      var receipt =
          new CommitReceipt(owner(random.nextInt(seed)), ReceiptType.KEY, id, id, minWindowMs);
      if (receipts.checkLimit(List.of(receipt), nowMs, LIMIT_BYTES).isPresent()) {
        continue;
      }
      commitTimes.put(receipt, nowMs);
      receipts.add(receipt, nowMs, LIMITS);
      restarted.add(receipt, nowMs, LIMITS);
      byte[] checkpoint = restarted.capture().get();
      restarted = withoutIdLogs();
      restarted.restore(checkpoint);

      assertThat(checkpoint).isEqualTo(receipts.capture().get());
      assertThat(usedBytes()).isLessThanOrEqualTo(LIMIT_BYTES);
      for (var entry : commitTimes.entrySet()) {
        long ageMs = nowMs - entry.getValue();
        if (ageMs <= entry.getKey().minWindowMs()
            || ageMs < receipts.keyWindowMs(entry.getKey().owner(), nowMs)) {
          assertThat(check(entry.getKey())).isEqualTo(DUPLICATE);
        }
      }
    }
  }

  @Test
  void fullOwnerIsRejectedUntilItsKeysLeaveTheMinimumWindow() throws IOException {
    int count = 0;
    while (count < 1000 && fits(key(1, count + 1), START_MS)) {
      receipts.add(key(1, ++count), START_MS, LIMITS);
    }
    receipts.enforceLimit(LIMIT_BYTES / 2, START_MS + MIN_WINDOW_MS);

    assertThat(count).isBetween(100, 200);
    assertThat(check(key(1, 1))).isEqualTo(DUPLICATE);
    assertThat(fits(new CommitReceipt(owner(1), ReceiptType.INPUT, 1, 1, 0), START_MS)).isTrue();
    assertThat(fits(key(1, 0), START_MS + MIN_WINDOW_MS)).isFalse();
    assertThat(fits(key(1, 0), START_MS + MIN_WINDOW_MS + 1)).isTrue();
  }

  @Test
  void keysWithALongMinimumWindowLeaveHalfOfTheShareToOthers() throws IOException {
    int longCount = fill(1_000, IdWindow.MAX_AGE_MS);
    int otherLongCount = fill(2_000, TopicConfig.DEFAULT_HEAP_ID_WINDOW_MS + 1);
    int defaultCount = fill(3_000, TopicConfig.DEFAULT_HEAP_ID_WINDOW_MS);

    assertThat(longCount).isPositive();
    assertThat(otherLongCount).isZero();
    assertThat(defaultCount).isGreaterThanOrEqualTo(longCount);
    assertThat(usedBytes()).isLessThanOrEqualTo(LIMIT_BYTES);
    assertThat(check(key(1, 1_000))).isEqualTo(DUPLICATE);
  }

  @Test
  void fullOwnerLeavesSpaceForAnother() throws IOException {
    long limitBytes = 10 * LIMIT_BYTES;
    for (int id = 1;
        receipts.checkLimit(List.of(key(1, id)), START_MS, limitBytes).isEmpty();
        id++) {
      receipts.add(key(1, id), START_MS, StateLimits.UNLIMITED);
    }

    assertThat(receipts.checkLimit(List.of(key(2, 1)), START_MS, limitBytes)).isEmpty();
  }

  @Test
  void keyIsRecognizedAfterTheMinimumWindowOfItsTopicHasChanged() throws IOException {
    receipts.add(key(1, 5), START_MS, LIMITS);

    assertThat(check(new CommitReceipt(owner(1), ReceiptType.KEY, 5, 5, 60_000)))
        .isEqualTo(DUPLICATE);
  }

  /** Adds keys of one owner until one is rejected, and returns how many were added. */
  private int fill(int firstId, long minWindowMs) throws IOException {
    int count = 0;
    for (int id = firstId; id < firstId + 1_000; id++) {
      var receipt = new CommitReceipt(owner(1), ReceiptType.KEY, id, id, minWindowMs);
      if (!fits(receipt, START_MS)) {
        break;
      }
      receipts.add(receipt, START_MS, LIMITS);
      count++;
    }
    return count;
  }

  private boolean fits(CommitReceipt receipt, long nowMs) {
    return receipts.checkLimit(List.of(receipt), nowMs, LIMIT_BYTES).isEmpty();
  }

  private long usedBytes() {
    UsageReport report = new UsageReport();
    receipts.reportUsage(report);
    return report.summarize(StateKind.Scope.DATA_GROUP, LIMITS).stream()
        .mapToLong(StateUsage::used)
        .sum();
  }

  private static CommitReceipt key(int owner, long id) {
    return new CommitReceipt(owner(owner), ReceiptType.KEY, id, id, MIN_WINDOW_MS);
  }

  private TransactionResult check(CommitReceipt receipt) {
    return receipts.check(receipt, List.of("t"));
  }

  private static Owner owner(int number) {
    return new Owner("token:" + number);
  }

  private static DataGroupReceipts withoutIdLogs() {
    return new DataGroupReceipts(new IdLogs(1, null, null, null));
  }
}
