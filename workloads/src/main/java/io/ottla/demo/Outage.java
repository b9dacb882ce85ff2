package io.ottla.demo;

import io.ottla.driver.Api;
import java.io.IOException;
import tools.jackson.databind.JsonNode;

/** The failure that the tour injects and later recovers from. Not thread-safe. */
interface Outage {

  /** Returns the capitalized name of the component that fails, such as "Broker 1" or "Node 1". */
  String displayName(int broker);

  /** Returns whether the demo can still reach the cluster after a crash of this broker. */
  boolean canCrash(int broker);

  /** Crashes a broker, or the node on which it runs. */
  void crash(int broker) throws IOException, InterruptedException;

  /** Restarts every broker or node that is not running. */
  void recover() throws IOException, InterruptedException;

  /** A crash of a single broker, simulated by the server. */
  record BrokerCrash(Target target) implements Outage {
    @Override
    public String displayName(int broker) {
      return "Broker " + broker;
    }

    @Override
    public boolean canCrash(int broker) {
      return true;
    }

    @Override
    public void crash(int broker) throws IOException, InterruptedException {
      String path = target.clusterPath() + "/brokers/" + broker + "/stop?force=true";
      target.api().post(path, Api.object().put("mode", "crash")).expect(200);
    }

    @Override
    public void recover() throws IOException, InterruptedException {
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
