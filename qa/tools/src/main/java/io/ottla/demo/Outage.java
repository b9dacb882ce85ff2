package io.ottla.demo;

import io.ottla.testkit.Api;
import java.io.IOException;
import tools.jackson.databind.JsonNode;

/** What breaks in the tour, and is mended later. One owner at a time. */
interface Outage {

  /** Returns what breaks, as the subject of a sentence. */
  String name(int broker);

  /** Crashes a broker, or the node on which it runs. */
  void crash(int broker) throws IOException, InterruptedException;

  /** Starts again whatever does not run. */
  void heal() throws IOException, InterruptedException;

  /** The crash of a single broker, which the server itself simulates. */
  record OfBroker(Target target) implements Outage {
    @Override
    public String name(int broker) {
      return "Broker " + broker;
    }

    @Override
    public void crash(int broker) throws IOException, InterruptedException {
      String path = target.clusterPath() + "/brokers/" + broker + "/stop";
      target.api().post(path, Api.object().put("mode", "crash")).expect(200);
    }

    @Override
    public void heal() throws IOException, InterruptedException {
      JsonNode cluster = target.api().get(target.clusterPath()).expect(200);
      for (JsonNode broker : cluster.required("brokers")) {
        if (!broker.required("state").asString().equals("running")) {
          String path = target.clusterPath() + "/brokers/" + broker.required("id").asInt();
          target.api().post(path + "/start", Api.object()).expect(200);
        }
      }
    }
  }
}
