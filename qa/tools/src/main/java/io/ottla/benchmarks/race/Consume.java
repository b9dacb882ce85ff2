package io.ottla.benchmarks.race;

import io.ottla.benchmarks.race.JavaProgram.Ended;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** One consumer of a group that reads a topic from its beginning. */
record Consume(String name, long records) implements RaceScenario {
  private static final int PARTITIONS = 3;
  private static final int RECORD_BYTES = 1_000;

  @Override
  public Map<String, Double> run(Track track, Entrant entrant)
      throws IOException, InterruptedException {
    if (entrant == Entrant.OTTLA_HTTP) {
      return Map.of();
    }
    String topic = name + "." + entrant;
    if (track.isNew(topic)) {
      track.topic(entrant, name, PARTITIONS);
      track.produce(entrant, topic, Produce.letters(RECORD_BYTES), records, line -> {});
    }
    Contestant system = track.system(entrant);
    Duration cpuBefore = system.cpu();
    Ended ended =
        track.tool(
            "ConsumerPerformance",
            List.of(
                "--bootstrap-server",
                system.bootstrapServers(),
                "--topic",
                topic,
                "--num-records",
                Long.toString(records),
                "--hide-header"),
            line -> {});
    Duration cpu = system.cpu().minus(cpuBefore);

    // start, end, MB, MB/s, records, records/s, rebalance ms, fetch ms, fetched MB/s, fetched
    // records/s
    String[] fields = ended.output().strip().lines().toList().getLast().split(", ", -1);
    if (fields.length != 10 || Double.parseDouble(fields[4]) < records) {
      throw new IOException("not everything was consumed:\n" + ended.output());
    }
    Map<String, Double> figures = new LinkedHashMap<>();
    figures.put("MB/s", Double.parseDouble(fields[8]));
    figures.put("records/s", Double.parseDouble(fields[9]));
    figures.put("ms to join the group", Double.parseDouble(fields[6]));
    figures.put("brokers' CPU ms/MB", cpu.toMillis() / Double.parseDouble(fields[2]));
    return figures;
  }
}
