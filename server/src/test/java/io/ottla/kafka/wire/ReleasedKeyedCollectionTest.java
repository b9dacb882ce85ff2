package io.ottla.kafka.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URL;
import java.net.URLClassLoader;
import java.util.Collection;
import java.util.function.IntToLongFunction;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicCollection;
import org.junit.jupiter.api.Test;

/**
 * Reproduces the fault of the hash table that Ottla replaces. After a Kafka upgrade, a failure
 * means that the replacement may be unnecessary.
 */
class ReleasedKeyedCollectionTest {
  private static final int KEYS = 400;

  /** Each rehash is followed by a linear search for a free slot, so the time is cubic. */
  @Test
  void growingRehashesEqualKeysAQuadraticNumberOfTimes() throws Exception {
    URL[] libraryFirst = {location(CreatableTopic.class), location(HashCounter.class)};
    try (var loader = new URLClassLoader(libraryFirst, ClassLoader.getPlatformClassLoader())) {
      Class<?> type = loader.loadClass(HashCounter.class.getName());
      var hashCounter = (IntToLongFunction) type.getConstructor().newInstance();

      assertThat(hashCounter.applyAsLong(KEYS)).isGreaterThan(KEYS * KEYS / 10);
    }
  }

  private static URL location(Class<?> type) {
    return type.getProtectionDomain().getCodeSource().getLocation();
  }

  /** Adds topics of one name to a collection, and returns how often they were hashed. */
  public static final class HashCounter implements IntToLongFunction {
    private long hashes;

    @Override
    public long applyAsLong(int count) {
      Collection<CreatableTopic> topics = new CreatableTopicCollection();
      for (int i = 0; i < count; i++) {
        topics.add(new CountedTopic().setName("orders"));
      }
      return topics.size() == count ? hashes : -1;
    }

    private final class CountedTopic extends CreatableTopic {
      @Override
      public int hashCode() {
        hashes++;
        return super.hashCode();
      }
    }
  }
}
