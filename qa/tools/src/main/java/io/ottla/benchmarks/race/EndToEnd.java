package io.ottla.benchmarks.race;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** From sending a record until a consumer has it, one record after the other. */
record EndToEnd(String name) implements RaceScenario {
  private static final int RECORDS_PER_SECOND = 100;
  private static final int RECORD_BYTES = 200;
  private static final Pattern RESULT =
      Pattern.compile(
          "Avg latency: ([0-9.]+) ms\\s+Percentiles: 50th = ([0-9.]+), 99th = ([0-9.]+)");

  @Override
  public Map<String, Double> run(Track track, Entrant entrant)
      throws IOException, InterruptedException {
    if (entrant == Entrant.OTTLA_HTTP) {
      return Map.of();
    }
    String topic = track.topic(entrant, name, 1);
    long records = RECORDS_PER_SECOND * track.runTime().toSeconds();
    String printed =
        track
            .tool(
                "EndToEndLatency",
                List.of(
                    "--bootstrap-server", track.system(entrant).bootstrapServers(),
                    "--topic", topic,
                    "--num-records", Long.toString(records),
                    "--producer-acks", "all",
                    "--record-size", Integer.toString(RECORD_BYTES)),
                line -> {})
            .output();
    Matcher found = RESULT.matcher(printed);
    if (!found.find()) {
      throw new IOException("no result in what EndToEndLatency printed:\n" + printed);
    }

    Map<String, Double> figures = new LinkedHashMap<>();
    figures.put("mean ms", Double.parseDouble(found.group(1)));
    figures.put("p50 ms", Double.parseDouble(found.group(2)));
    figures.put("p99 ms", Double.parseDouble(found.group(3)));
    return figures;
  }
}
