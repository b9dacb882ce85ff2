package io.ottla.kafka.server;

import io.ottla.kafka.request.Api;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.ListenerBroker;
import io.ottla.kafka.request.Response;
import io.ottla.kafka.wire.ClientTimes;
import io.ottla.kafka.wire.ErrorResponses;
import io.ottla.kafka.wire.FrameHead;
import io.ottla.kafka.wire.FrameReader;
import io.ottla.kafka.wire.HttpRefusal;
import io.ottla.kafka.wire.InvalidFrameException;
import io.ottla.kafka.wire.ReplyBuffer;
import io.ottla.kafka.wire.RequestFrame;
import io.ottla.kafka.wire.RequestInput;
import io.ottla.kafka.wire.Wire;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One client's connection. It reads requests and answers them in their order. Any thread may close
 * it.
 *
 * <p>Each request is handled before the next one is read. Requests to produce, and fetches that
 * wait for records, may be answered later: then {@link PendingResponses} writes their answers. Only
 * a request to produce is begun before these are written. So a client that commits an offset after
 * a publish can rely on the order.
 *
 * <p>A fetch stops waiting for records when a request of another kind arrives behind it, or when
 * the client leaves. Another fetch does not end the wait, or two of them would drive each other.
 */
final class KafkaConnection {
  private static final Logger LOG = LoggerFactory.getLogger(KafkaConnection.class);

  /** The number of requests under way when there will be no more. */
  private static final int ENDED = -1;

  /** The longest sleep of a throttled connection, after which it looks whether it was closed. */
  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(1);

  private final Wire wire;
  private final ListenerBroker seat;
  private final Service service;
  private final ClientTimes times = new ClientTimes();
  private final FrameReader frames;
  private final PendingResponses pending = new PendingResponses();
  private final AtomicInteger underWay = new AtomicInteger();
  private final ConnectionAuthenticator caller;
  private final long openedNanos = System.nanoTime();
  private volatile boolean closed;
  private volatile boolean ending;

  /** The time for which nothing is read after the current request. Used by the reader only. */
  private Duration throttle = Duration.ZERO;

  /** Whether the next request may come after one pause. Used by the reader only. */
  private boolean pausesOnce;

  KafkaConnection(Wire wire, ListenerBroker seat, Service service) {
    this.wire = wire;
    this.seat = seat;
    this.service = service;
    this.frames = new FrameReader(wire, times, service.config().requests());
    this.caller =
        new ConnectionAuthenticator(service.config().entrance(), wire, service.useCases());
  }

  /** The times for which the connection has been waiting for its client. */
  ClientTimes times() {
    return times;
  }

  /** The time for which the connection has had neither a request nor an answer to give. */
  Duration idle() {
    return underWay.get() > 0 ? Duration.ZERO : times.idle();
  }

  Wire wire() {
    return wire;
  }

  /** The caller who uses the connection. */
  ConnectionAuthenticator caller() {
    return caller;
  }

  /** The time for which the connection has been open. */
  Duration age() {
    return Duration.ofNanos(System.nanoTime() - openedNanos);
  }

  /** Answers all requests, until the client or the server ends the connection. */
  void run() {
    try {
      frames.begin();
      caller.lookAtCertificates();
      serve();
    } catch (InvalidFrameException e) {
      service.counts().refused();
      refuse(e);
    } catch (IOException e) {
      LOG.debug("connection ended: client={} reason={}", wire.client(), e.toString());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      LOG.error("connection closed, as a request failed: client={}", wire.client(), e);
    } finally {
      pending.endWait();
      pending.end();
      close();
      caller.endSession();
    }
  }

  private void serve() throws IOException, InterruptedException {
    RequestFrame frame = next();
    while (frame != null && begin()) {
      boolean isBare = answer(frame);
      if (caller.isRefused()) {
        return;
      }
      if (isBare) {
        identifyBare();
      }
      pause();
      frame = next();
    }
    if (frame == null) {
      pending.endWait();
      pending.awaitNone(); // the client may only have ended its own half
    } else {
      frame.close();
    }
  }

  private @Nullable RequestFrame next() throws IOException {
    return frames.next(key -> caller.limited(service.apis().mostBytes(key)));
  }

  /** Lets a client of Kafka 0.10 show who it is. Its messages for this have no head. */
  private void identifyBare() throws IOException, InterruptedException {
    while (caller.isUnderWay()) {
      try (RequestFrame message = frames.nextToken(caller.limited(Short.MAX_VALUE))) {
        if (message == null) {
          throw new EOFException("the client has left before it was known");
        }
        byte[] bytes = new byte[message.bytes().remaining()];
        message.bytes().get(bytes);
        ReplyBuffer.ofToken(caller.answerBare(bytes)).writeTo(wire, times);
      }
    }
  }

  /** Reads nothing while the caller has used up its limits. Then the last request is counted. */
  private void pause() throws InterruptedException {
    while (!throttle.isZero() && !closed) {
      Thread.sleep(throttle.compareTo(LONGEST_PAUSE) < 0 ? throttle : LONGEST_PAUSE);
      throttle = pausesOnce ? Duration.ZERO : caller.meter().tryAcquireRequest();
    }
  }

  /** Counts a request that has arrived. Returns false if it comes too late to be handled. */
  private boolean begin() {
    return !ending && underWay.getAndUpdate(count -> count == ENDED ? ENDED : count + 1) != ENDED;
  }

  /**
   * Takes no further request, and closes the connection if none is under way.
   *
   * @return whether the connection is closed
   */
  boolean end() {
    ending = true;
    boolean isIdle = underWay.compareAndSet(0, ENDED) || underWay.get() == ENDED;
    if (isIdle) {
      close();
    }
    return isIdle;
  }

  /** Closes the connection, whatever happens on it. */
  void close() {
    closed = true;
    try {
      wire.close();
    } catch (IOException e) {
      LOG.debug("connection not closed cleanly: client={}", wire.client(), e);
    }
  }

  /** Answers a request. Returns whether the next message will have no head. */
  private boolean answer(RequestFrame frame) throws IOException, InterruptedException {
    FrameHead head = FrameHead.of(frame.bytes());
    Api<?> api = service.apis().find(head.apiKey());
    if (api == null) {
      throw new IllegalStateException("no request of an unknown api is read: " + head.apiKey());
    }
    var _ = caller.meter().recordReceived(frame.sizeBytes());
    Duration owed = caller.meter().tryAcquireRequest(); // knows of the bytes, too
    throttle = Throttling.pauseAfter(api.key(), owed);
    pausesOnce = Throttling.OF_MEMBERS.contains(api.key());
    ArrivedRequest request = new ArrivedRequest(head, api, frame, System.nanoTime());
    try {
      if (api.key() != ApiKeys.FETCH) {
        pending.endWait();
      }
      if (api.key() == ApiKeys.PRODUCE) {
        pending.awaitRoom(frame.sizeBytes());
      } else {
        pending.awaitNone();
      }
      Response reply = handle(api, request);
      if (reply instanceof Response.Pending later) {
        request.later = later;
      } else if (pending.isEmpty()) {
        request.write(reply);
      } else {
        request.later = new Response.Pending(() -> reply);
      }
    } catch (IOException | RuntimeException e) {
      service.counts().of(api.key()).failures().increment();
      throw e;
    } finally {
      if (request.later == null) {
        request.close();
      }
    }
    if (request.later != null) {
      pending.add(request);
    }
    return api.key() == ApiKeys.SASL_HANDSHAKE && head.version() == 0;
  }

  private <T extends ApiMessage> Response handle(Api<T> api, ArrivedRequest request)
      throws IOException, InterruptedException {
    FrameHead head = request.head;
    if (head.version() < api.lowest() || head.version() > api.highest()) {
      if (api.key() == ApiKeys.API_VERSIONS) {
        return new Response.Ready(new ApiVersionsResponse(ApiVersions.unknownVersion()));
      }
      throw new InvalidFrameException(
          "%s has no version %d".formatted(api.key().name, head.version()));
    }
    if (!caller.allows(api.key())) {
      throw new InvalidFrameException(
          "the client has not shown who it is, which it needs for " + api.key().name);
    }
    String clientId;
    T body = newRequest(api);
    try {
      RequestInput input = new RequestInput(request.frame);
      clientId = head.readClientId(api.key(), input);
      // Bytes behind the last field are ignored, as by Kafka. librdkafka sends such bytes.
      body.read(input, head.version());
    } catch (UncheckedIOException e) {
      throw e.getCause();
    } catch (RuntimeException e) { // each parser has its own exceptions
      throw new InvalidFrameException(
          "%s version %d cannot be read: %s".formatted(api.key().name, head.version(), e));
    }
    ApiPermission right = ApiPermission.of(api.key());
    if (!right.isIn(caller.rights())) {
      return ErrorResponses.answer(
              api.key(), head.version(), request.frame.bytes(), right.refusal())
          .<Response>map(Response.Ready::new)
          .orElseGet(() -> new Response.Close("the caller has no right to " + api.key().name));
    }
    if (Audit.CHANGES.contains(api.key())) {
      request.change = body.toString();
    }
    Response known = caller.answer(body);
    return known == null
        ? api.handler().handle(new Call<>(head.version(), body, seat, caller.client(clientId)))
        : known;
  }

  @SuppressWarnings("unchecked") // a row of the table has the class that belongs to its key
  private static <T extends ApiMessage> T newRequest(Api<T> api) {
    return (T) api.key().messageType.newRequest();
  }

  /** Tells the client what is wrong, if it understands anything that can be said. */
  private void refuse(InvalidFrameException reason) {
    service.watch().complain(wire.client(), reason.getMessage());
    if (reason.speaks() == InvalidFrameException.Speaks.HTTP) {
      try {
        HttpRefusal.write(service.config().httpUrl(), wire, times);
      } catch (IOException e) {
        LOG.debug("a client that speaks HTTP was not told so: client={}", wire.client(), e);
      }
    }
  }

  /** A request that has arrived. Used by one thread at a time. */
  private final class ArrivedRequest implements PendingResponses.OwedAnswer {
    private final FrameHead head;
    private final Api<?> api;
    private final RequestFrame frame;
    private final long beganNanos;
    private final Duration pause = throttle;

    /** The fields of a change for the audit log; empty if the request changes nothing. */
    private String change = "";

    /** The answer that is still being made; null if there is one already, or none. */
    private Response.@Nullable Pending later;

    ArrivedRequest(FrameHead head, Api<?> api, RequestFrame frame, long beganNanos) {
      this.head = head;
      this.api = api;
      this.frame = frame;
      this.beganNanos = beganNanos;
    }

    @Override
    public int sizeBytes() {
      return frame.sizeBytes();
    }

    @Override
    public Response await() throws InterruptedException {
      return Objects.requireNonNull(later).answer().await();
    }

    @Override
    public void endWait() {
      Objects.requireNonNull(later).endWait().run();
    }

    @Override
    public void write(Response reply) throws IOException {
      switch (reply) {
        case Response.Ready(AbstractResponse body, Runnable written) -> {
          try {
            write(body);
          } finally {
            written.run();
          }
        }

        case Response.Nothing() -> {
          // The client waits for no answer.
        }
        case Response.Close(String reason) -> throw new IOException(reason);
        case Response.Pending _ -> throw new IllegalStateException("an answer is still not there");
      }
    }

    private void write(AbstractResponse body) throws IOException {
      if (!pause.isZero()) {
        body.maybeSetThrottleTimeMs(
            Math.clamp(pause.plusMillis(1).toMillis(), 1, Integer.MAX_VALUE));
      }
      Errors error = Audit.errorOf(body);
      note(error);
      // Clients that ask in a version that is too new understand the oldest one (KIP-511).
      short version = head.version() <= api.highest() ? head.version() : 0;
      ReplyBuffer answer = ReplyBuffer.of(head.correlationId(), api.key(), version, body.data());
      answer.writeTo(wire, times);
      counts().answered(error, answer.sizeBytes());
      var _ = caller.meter().recordSent(answer.sizeBytes()); // the next request waits for it
    }

    /** Leaves a note in the audit log, if the answer belongs there. */
    private void note(Errors error) {
      boolean isDenied = Audit.DENIED.contains(error);
      if (isDenied || !change.isEmpty()) {
        service
            .config()
            .audit()
            .add(
                new Audit.AuditNote(
                    caller.principal(),
                    wire.client().getAddress(),
                    api.key().name,
                    change,
                    isDenied
                        ? Audit.AuditOutcome.DENIED
                        : error == Errors.NONE
                            ? Audit.AuditOutcome.DONE
                            : Audit.AuditOutcome.FAILED));
      }
    }

    @Override
    public void fail(Throwable reason) {
      LOG.debug(
          "a request cannot be answered: client={} reason={}", wire.client(), reason.toString());
      counts().failures().increment();
      KafkaConnection.this.close();
    }

    private KafkaCounts.ApiCounts counts() {
      return service.counts().of(api.key());
    }

    @Override
    public void close() {
      counts().nanos().addSince(beganNanos);
      counts().receivedBytes().add(frame.sizeBytes());
      frame.close();
      underWay.updateAndGet(count -> count == ENDED ? ENDED : count - 1);
    }
  }
}
