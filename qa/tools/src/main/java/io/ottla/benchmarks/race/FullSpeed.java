package io.ottla.benchmarks.race;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.ottla.benchmarks.race.Track.Loaded;
import java.io.IOException;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * One producer that sends as fast as it can, with the processor time and the memory that it costs.
 */
final class FullSpeed implements RaceScenario {
  static final String RATE = "records/s";

  private static final long FIRST_RUN_BYTES = 20_000_000;

  private final String name;
  private final Produce load;
  private final int partitions;
  private final Map<Entrant, Double> lastPerSecond = new EnumMap<>(Entrant.class);

  FullSpeed(String name, Produce load, int partitions) {
    this.name = name;
    this.load = load;
    this.partitions = partitions;
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public Map<String, Double> run(Track track, Entrant entrant)
      throws IOException, InterruptedException {
    String topic = track.topic(entrant, name, partitions);
    Double before = lastPerSecond.get(entrant);
    long records =
        before == null
            ? FIRST_RUN_BYTES / load.recordBytes()
            : Math.max(1_000, (long) (before * track.runTime().toSeconds()));
    Loaded loaded = track.produce(entrant, topic, load, records, line -> {});
    Produce.ProduceResult result = loaded.result();
    lastPerSecond.put(entrant, result.perSecond());

    Map<String, Double> figures = new LinkedHashMap<>();
    figures.put(RATE, result.perSecond());
    figures.put("MB/s", result.megabytesPerSecond());
    figures.put("p50 ms", result.p50Ms());
    figures.put("p99 ms", result.p99Ms());
    figures.put("brokers' CPU ms/MB", loaded.serverCpu().toMillis() / result.megabytes());
    figures.put("load's CPU ms/MB", loaded.loadCpu().toMillis() / result.megabytes());
    figures.put("brokers' memory MB", residentMegabytes(track.system(entrant)));
    return figures;
  }

  private static double residentMegabytes(Contestant system)
      throws IOException, InterruptedException {
    double kilobytes = 0;
    for (ProcessHandle process : system.processes()) {
      Process asked =
          new ProcessBuilder("ps", "-o", "rss=", "-p", Long.toString(process.pid())).start();
      kilobytes +=
          Double.parseDouble(new String(asked.getInputStream().readAllBytes(), US_ASCII).strip());
      asked.waitFor();
    }
    return kilobytes / 1024;
  }
}
