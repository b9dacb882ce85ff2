package io.ottla.cluster.maintenance.index;

import io.ottla.state.partition.PartitionId;
import io.ottla.storage.index.IndexQuery.Field;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;

/** Identifies the index of one field of one partition. Immutable. */
record IndexId(PartitionId partition, Field field) {
  /** Returns {@code <topic id>.<partition>.<field>}. */
  String directoryName() {
    return partition.topicId()
        + "."
        + partition.partition()
        + "."
        + field.name().toLowerCase(Locale.ROOT);
  }

  /** Returns empty if the text is not a {@link #directoryName}. */
  static Optional<IndexId> parse(String name) {
    String[] parts = name.split("\\.", -1);
    if (parts.length != 3) {
      return Optional.empty();
    }
    try {
      var partition = new PartitionId(UUID.fromString(parts[0]), Integer.parseInt(parts[1]));
      return Optional.of(new IndexId(partition, Field.valueOf(parts[2].toUpperCase(Locale.ROOT))))
          .filter(id -> id.directoryName().equals(name));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }
}
