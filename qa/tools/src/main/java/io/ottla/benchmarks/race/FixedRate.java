package io.ottla.benchmarks.race;

import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;

/** One producer that sends each record at its time, and how long the acknowledgements take. */
record FixedRate(String name, int perSecond) implements RaceScenario {
  private static final int PARTITIONS = 3;

  /** A new client needs this time until its own code is compiled. */
  private static final Duration WARM_UP = Duration.ofSeconds(5);

  @Override
  public Map<String, Double> run(Track track, Entrant entrant)
      throws IOException, InterruptedException {
    String topic = track.topic(entrant, name, PARTITIONS);
    long warmUpRecords = perSecond * WARM_UP.toSeconds();
    Produce load = new Produce(200, null, perSecond, 0, warmUpRecords);
    long records = warmUpRecords + perSecond * track.runTime().toSeconds();
    Produce.ProduceResult result =
        track.produce(entrant, topic, load, records, line -> {}).result();

    Map<String, Double> figures = new LinkedHashMap<>();
    figures.put("records/s", result.perSecond());
    figures.put("p50 ms", result.p50Ms());
    figures.put("p95 ms", result.p95Ms());
    figures.put("p99 ms", result.p99Ms());
    figures.put("max ms", result.maxMs());
    return figures;
  }
}
