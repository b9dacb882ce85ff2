package io.ottla.benchmarks.race;

import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * One member of a new share group, which takes and accepts all records of a topic. Kafka writes
 * acknowledgements to a topic of its own, so only {@code --kafka-setting
 * log.flush.interval.messages=1} has them forced.
 */
record ShareRace(String name, long records) implements RaceScenario {
  private static final int PARTITIONS = 3;
  private static final int RECORD_BYTES = 200;

  @Override
  public Map<String, Double> run(Track track, Entrant entrant)
      throws IOException, InterruptedException {
    if (entrant == Entrant.OTTLA_HTTP || entrant == Entrant.KAFKA_FSYNC) {
      return Map.of();
    }
    String topic = name + "." + entrant;
    if (track.isNew(topic)) {
      track.topic(entrant, name, PARTITIONS);
      track.produce(entrant, topic, Produce.letters(RECORD_BYTES), records, line -> {});
    }
    Contestant system = track.system(entrant);
    String group =
        "--bootstrap-server " + system.bootstrapServers() + " --group g" + System.nanoTime();
    track.tool(
        "ConfigCommand",
        words(group + " --alter --add-config share.auto.offset.reset=earliest"),
        line -> {});
    Duration cpuBefore = system.cpu();
    String load = " --topic " + topic + " --num-records " + records + " --timeout 500000";
    String reports = " --hide-header --show-detailed-stats --reporting-interval 250";
    String output =
        track.tool("ShareConsumerPerformance", words(group + load + reports), line -> {}).output();
    Duration cpu = system.cpu().minus(cpuBefore);
    // start, end, MB, MB/s, records/s, records so far, ms; the last line is about the whole run
    List<String[]> rows =
        output.lines().map(line -> line.split(", ", -1)).filter(row -> row.length == 7).toList();
    if (rows.size() < 2 || Long.parseLong(rows.getLast()[5]) < records) {
      throw new IOException("not everything was consumed:\n" + output);
    }
    double firstMs = Double.parseDouble(rows.getFirst()[6].split(" ", -1)[0]);
    double laterSeconds = (Double.parseDouble(rows.getLast()[6]) - firstMs) / 1e3;
    Map<String, Double> figures = new LinkedHashMap<>();
    figures.put("records/s", Double.parseDouble(rows.getLast()[4]));
    figures.put(
        "records/s once joined", (records - Double.parseDouble(rows.getFirst()[5])) / laterSeconds);
    figures.put("brokers' CPU ns/record", (double) cpu.toNanos() / records);
    return figures;
  }

  private static List<String> words(String text) {
    return List.of(text.split(" ", -1));
  }
}
