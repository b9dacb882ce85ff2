package io.ottla.benchmarks.race;

import java.io.IOException;
import java.util.Map;

/** One kind of load, under which all entrants come in turn. One owner at a time. */
interface RaceScenario {
  String name();

  /** Returns the figures of one run by their names; none if this is not for the entrant. */
  Map<String, Double> run(Track track, Entrant entrant) throws IOException, InterruptedException;
}
