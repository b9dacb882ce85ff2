package io.ottla.http.server;

import io.helidon.common.buffers.BufferData;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.spi.ServerConnection;
import io.helidon.webserver.spi.ServerConnectionSelector;
import io.ottla.broker.memory.MemoryShare;
import io.ottla.http.admission.AddressShares;
import io.ottla.http.body.CountedInput;
import io.ottla.http.reply.SlowClients;
import io.ottla.http.tls.Handshakes;
import java.util.Optional;
import java.util.Set;

/** Tells Helidon that every connection is an {@link HttpConnection}. Immutable. */
record HttpSelector(
    Dispatcher dispatcher,
    SlowClients slowClients,
    MemoryShare requests,
    AddressShares addresses,
    Optional<Handshakes> handshakes)
    implements ServerConnectionSelector {
  @Override
  public int bytesToIdentifyConnection() {
    return 0;
  }

  @Override
  public Support supports(BufferData data) {
    return Support.SUPPORTED;
  }

  @Override
  public Set<String> supportedApplicationProtocols() {
    return Set.of("http/1.1", "http/1.0");
  }

  @Override
  public ServerConnection connection(ConnectionContext context) {
    handshakes.ifPresent(Handshakes::completed);
    return new HttpConnection(
        new CountedInput(context, requests), dispatcher, slowClients, addresses);
  }
}
