package io.ottla.kafka.server;

import static io.ottla.fuzz.FuzzInputs.require;
import static java.nio.charset.StandardCharsets.UTF_8;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import io.ottla.fuzz.FuzzTarget;
import io.ottla.fuzz.FuzzTarget.Bound;
import io.ottla.kafka.handler.group.ConsumerProtocolFuzzTarget;
import io.ottla.kafka.request.Api;
import io.ottla.security.authentication.Authentication;
import io.ottla.security.authentication.Authenticator;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Permissions;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;

/**
 * Fuzzes Kafka's framing and requests, on connections in memory whose handlers return empty
 * responses. Used by one thread.
 */
public final class KafkaFuzzTargets {
  private static final Bound BOUND = new Bound(512, 1024);
  private static final byte[] HANDSHAKE =
      InMemoryRequests.serialize(
          ApiKeys.SASL_HANDSHAKE, 1, new SaslHandshakeRequestData().setMechanism("PLAIN"));
  private static final byte[] LOGIN =
      InMemoryRequests.serialize(
          ApiKeys.SASL_AUTHENTICATE,
          2,
          new SaslAuthenticateRequestData().setAuthBytes("\0me\0secret".getBytes(UTF_8)));

  private final KafkaServerFixture open = server(AuthenticatorChain.OPEN);
  private final KafkaServerFixture secured =
      server(AuthenticatorChain.of(List.of(new WithoutPermissions()), Optional.empty()));
  private int connections;

  private KafkaFuzzTargets() {}

  public static List<FuzzTarget> all() {
    var servers = new KafkaFuzzTargets();
    return List.of(
        new FuzzTarget(
            "request",
            BOUND,
            KafkaFuzzTargets::requests,
            input -> servers.serve(servers.open, frame(input))),
        // The server parses a request a second time to deny it.
        new FuzzTarget(
            "denied",
            BOUND,
            KafkaFuzzTargets::requests,
            input -> servers.serve(servers.secured, HANDSHAKE, LOGIN, frame(input))),
        new FuzzTarget(
            "anonymous",
            BOUND,
            KafkaFuzzTargets::logins,
            input -> servers.serve(servers.secured, input)),
        ConsumerProtocolFuzzTarget.create());
  }

  /** Closes the fixture at once, because connections in memory need none of its threads. */
  private static KafkaServerFixture server(AuthenticatorChain authenticators) {
    try (var fixture =
        new KafkaServerFixture(
            KafkaServerFixture.stubApis(),
            KafkaServer.Timeouts.DEFAULT,
            authenticators,
            Optional.empty())) {
      return fixture;
    }
  }

  /** Returns requests of the oldest and the newest version of each API, without their size. */
  private static List<byte[]> requests() {
    List<byte[]> requests = new ArrayList<>();
    for (Api<?> api : TestKafkaServers.allApis()) {
      var messages = new RandomMessages(new Random(Seeds.current() + api.key().id));
      for (short version : new short[] {api.minVersion(), api.maxVersion()}) {
        byte[] frame = messages.request(api.key(), version, 1);
        requests.add(Arrays.copyOfRange(frame, Integer.BYTES, frame.length));
      }
    }
    return requests;
  }

  private static List<byte[]> logins() {
    byte[] oldHandshake =
        InMemoryRequests.serialize(
            ApiKeys.SASL_HANDSHAKE, 0, new SaslHandshakeRequestData().setMechanism("PLAIN"));
    return List.of(
        concat(HANDSHAKE, LOGIN),
        concat(oldHandshake, frame("\0me\0secret".getBytes(UTF_8))),
        "GET / HTTP/1.1\r\n\r\n".getBytes(UTF_8));
  }

  private static byte[] frame(byte[] request) {
    return ByteBuffer.allocate(Integer.BYTES + request.length)
        .putInt(request.length)
        .put(request)
        .array();
  }

  private static byte[] concat(byte[] first, byte[] second) {
    return ByteBuffer.allocate(first.length + second.length).put(first).put(second).array();
  }

  /**
   * Each connection has its own address, because the server delays an address after failed logins.
   */
  private boolean serve(KafkaServerFixture server, byte[]... chunks) throws IOException {
    InetAddress address =
        InetAddress.getByAddress(ByteBuffer.allocate(Integer.BYTES).putInt(connections++).array());
    var errors = new LoggedErrors();
    var filters = ((LoggerContext) LoggerFactory.getILoggerFactory()).getTurboFilterList();
    filters.add(errors);
    byte[] responses;
    try {
      responses = server.exchange(new InMemoryTransportLayer(address, chunks));
    } finally {
      filters.remove(errors);
    }
    if (errors.first != null) {
      throw errors.first;
    }
    require(server.memory.reservedBytes() == 0, "a closed connection holds no memory");
    return responses.length > 0;
  }

  /**
   * Records what the current thread logs as an error, which is how a connection reports an
   * unexpected exception.
   */
  private static final class LoggedErrors extends TurboFilter {
    private final Thread thread = Thread.currentThread();
    private @Nullable AssertionError first;

    @Override
    public FilterReply decide(
        Marker marker,
        Logger logger,
        Level level,
        @Nullable String format,
        Object @Nullable [] arguments,
        @Nullable Throwable error) {
      if (Level.ERROR.equals(level)
          && thread.equals(Thread.currentThread())
          && format != null
          && first == null) {
        Object last =
            arguments == null || arguments.length == 0 ? null : arguments[arguments.length - 1];
        first =
            new AssertionError(
                "logged an error: " + format, last instanceof Throwable cause ? cause : error);
      }
      return FilterReply.NEUTRAL;
    }
  }

  /** Accepts every password, as a principal that may do nothing. */
  private static final class WithoutPermissions implements Authenticator {
    @Override
    public Optional<Principal> authenticate(String credentials) {
      return Optional.of(
          new Principal("me", Permissions.NONE, RateLimits.NONE, "id", Authentication.TOKEN));
    }

    @Override
    public boolean isValid(Principal principal) {
      return true;
    }
  }
}
