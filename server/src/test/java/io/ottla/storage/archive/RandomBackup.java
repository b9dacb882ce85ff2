package io.ottla.storage.archive;

import io.ottla.storage.archive.BackupHeader.BackedUpRange;
import io.ottla.storage.archive.BackupHeader.BackedUpTopic;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.Header;
import io.ottla.storage.record.RecordBatchBuilder;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** A small backup of random content, and what is in it. */
final class RandomBackup {
  final byte[] bytes;
  final BackupHeader heading;
  final List<String> batches = new ArrayList<>();
  final List<GroupCommits> groups = new ArrayList<>();

  RandomBackup(Random random) throws IOException {
    List<List<List<ByteBuffer>>> all = new ArrayList<>();
    List<BackedUpTopic> topics = new ArrayList<>();
    int topicCount = random.nextInt(4);
    for (int t = 0; t < topicCount; t++) {
      List<BackedUpRange> ranges = new ArrayList<>();
      List<List<ByteBuffer>> partitions = new ArrayList<>();
      for (int p = 0; p <= random.nextInt(3); p++) {
        partitions.add(new ArrayList<>());
        ranges.add(partition(random, partitions.getLast()));
      }
      all.add(partitions);
      String name = "topic-" + t + "x".repeat(random.nextInt(2) * 200);
      topics.add(
          new BackedUpTopic(
              name, -1, -1, 1024, "none", "delete", 1 << 20, "log_append_time", ranges));
    }
    heading =
        new BackupHeader(
            "2026-12-21T13:45:11Z",
            new BackupHeader.BackedUpCluster("c1", 0, 3, 3, 168, 7, 9),
            random.nextBoolean(),
            topics);
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    BackupWriter writer = BackupWriter.begin(out, heading);
    for (int t = 0; t < all.size(); t++) {
      for (int p = 0; p < all.get(t).size(); p++) {
        for (ByteBuffer file : all.get(t).get(p)) {
          writer.batches(t, p, file);
          batches.add(text(t, p, file));
        }
      }
    }
    int groupCount = random.nextInt(3);
    for (int g = 0; g < groupCount; g++) {
      groups.add(
          new GroupCommits(
              "größe-" + g, List.of(new GroupCommits.BackedUpCommit("topic-0", 0, g, "note"))));
      writer.group(groups.getLast());
    }
    writer.finish(List.of());
    bytes = out.toByteArray();
  }

  static String text(int topic, int partition, ByteBuffer batches) {
    byte[] copy = new byte[batches.remaining()];
    batches.get(batches.position(), copy);
    return topic + "-" + partition + ":" + PartSums.of(copy);
  }

  private static BackedUpRange partition(Random random, List<ByteBuffer> files) {
    long base = random.nextInt(3) * 1000L;
    long start = base;
    long next = base;
    int fileCount = random.nextInt(4);
    for (int f = 0; f < fileCount; f++) {
      ByteArrayOutputStream file = new ByteArrayOutputStream();
      for (int b = 0; b <= random.nextInt(3); b++) {
        int offsets = 1 + random.nextInt(5);
        file.writeBytes(batch(random, next, offsets));
        start = next == base ? base + random.nextInt(offsets) : start;
        next += offsets;
      }
      files.add(ByteBuffer.wrap(file.toByteArray()));
    }
    return new BackedUpRange(start, next);
  }

  private static byte[] batch(Random random, long baseOffset, int offsets) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE);
    for (int delta = 0; delta < offsets; delta++) {
      if (random.nextInt(4) > 0) { // the others are missing, as after a compaction
        builder.append(
            delta,
            1000L + delta,
            null,
            ByteBuffer.wrap(("value " + random.nextInt()).getBytes(StandardCharsets.UTF_8)),
            List.<Header>of());
      }
    }
    ByteBuffer batch = builder.buildOver(offsets);
    batch.putLong(0, baseOffset);
    batch.putInt(12, 3);
    byte[] bytes = new byte[batch.remaining()];
    batch.get(batch.position(), bytes);
    return bytes;
  }
}
