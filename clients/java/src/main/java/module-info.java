/** The Java client for Ottla's HTTP API. */
module io.ottla.client {
  requires java.net.http;
  requires tools.jackson.core;
  requires static org.jspecify;

  exports io.ottla.client;
  exports io.ottla.client.admin;
  exports io.ottla.client.consumer;
  exports io.ottla.client.producer;
}
