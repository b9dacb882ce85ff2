package io.ottla.storage.bucket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.storage.bucket.FaultyStore.Fault;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests the probe and the counters. The inherited tests also cover the two stores that other tests
 * use.
 */
class BucketTest extends ObjectStoreContract {
  private final MemoryStore objects = new MemoryStore();
  private final FaultyStore faults = new FaultyStore(objects);
  private final Bucket bucket = new Bucket(faults);

  @Override
  ObjectStore newStore() {
    return bucket;
  }

  @Test
  void storeThatIgnoresConditionsIsLeftUnchanged() throws IOException {
    objects.create("a", randomBytes(5));
    faults.inject(Fault.IGNORE_CONDITION);

    assertThatThrownBy(() -> bucket.create("a", new byte[1]))
        .hasMessageContaining("ignores conditional writes");
    assertThatThrownBy(() -> bucket.delete("a")).hasMessageContaining("ignores conditional writes");
    assertThat(objects.list("")).containsExactly(new ObjectInfo("a", 5));
  }

  @ParameterizedTest
  @EnumSource(Operation.class)
  void probeFailsUntilEveryOperationIsAllowedAndThenIsNotRepeated(Operation denied)
      throws IOException {
    faults.inject(Fault.UNAVAILABLE, request -> request.operation() == denied);
    assertThatThrownBy(bucket::probe).isInstanceOf(BucketException.class);
    assertThat(objects.list("")).isEmpty();

    faults.heal();
    bucket.probe();
    int requests = faults.requests().size();
    bucket.create("a", new byte[1]);

    assertThat(faults.requests()).hasSize(requests + 1);
  }

  @Test
  void readsAreCountedAndNeverWrite() throws IOException {
    objects.create("a", randomBytes(10));

    StoredObjects.read(bucket, "a");
    assertThatThrownBy(() -> StoredObjects.read(bucket, "b"))
        .isInstanceOf(NoSuchObjectException.class);
    faults.inject(Fault.SHORT_BODY);
    assertThatThrownBy(() -> StoredObjects.read(bucket, "a")).isInstanceOf(BucketException.class);

    Bucket.Counters gets = bucket.counters().get(Operation.GET);
    assertThat(List.of(gets.requests(), gets.errors(), gets.bytes())).containsExactly(3L, 1L, 15L);
    assertThat(faults.requests())
        .isNotEmpty()
        .allMatch(request -> request.operation() == Operation.GET);
  }

  @Test
  void failedCreateMayTakeEffectButNeverReplacesAnObject() throws IOException {
    faults.injectOnce(Fault.DELAYED, request -> request.key().equals("a"));
    faults.injectOnce(Fault.LOST_RESPONSE, request -> request.key().equals("a"));

    assertThatThrownBy(() -> bucket.create("a", randomBytes(1)))
        .isInstanceOf(BucketException.class);
    assertThatThrownBy(() -> bucket.create("a", randomBytes(2)))
        .isInstanceOf(BucketException.class);
    faults.deliverDelayed();

    assertThat(StoredObjects.read(bucket, "a")).isEqualTo(randomBytes(2));
  }
}
