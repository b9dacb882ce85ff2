package io.ottla.replication.rpc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.testkit.FreePorts;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Both ends are in this JVM, without TLS. */
@Isolated("a process that another test starts holds all sockets of this one for a moment")
class PeerServerTest {
  private static final Duration LONG = Duration.ofSeconds(20);
  private static final Duration SHORT = Duration.ofMillis(200);
  private static final int MOST_BYTES = 100_000;

  private final AtomicInteger answered = new AtomicInteger();
  private final AtomicInteger ended = new AtomicInteger();
  private final CountDownLatch goesOn = new CountDownLatch(1);
  private PeerServer server;

  /** Answers with the request's body; a body that begins with '!' is refused, '?' hangs. */
  private final class Echo implements PeerService {
    private final Queue<String> asked = new ConcurrentLinkedQueue<>();

    @Override
    public int longestRequestBytes() {
      return MOST_BYTES;
    }

    @Override
    public Answers connected() {
      return new Answers() {
        @Override
        public Frame answer(Frame request) throws IOException {
          answered.incrementAndGet();
          String text = request.text();
          asked.add(text);
          if (text.startsWith("!")) {
            throw new IOException("no: " + text);
          }
          if (text.startsWith("?")) {
            try {
              goesOn.await();
            } catch (InterruptedException e) {
              throw new IOException(e);
            }
          }
          return request;
        }

        @Override
        public void close() {
          ended.incrementAndGet();
        }
      };
    }
  }

  @BeforeEach
  void listens() throws Exception {
    server =
        PeerServer.start(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), Optional.empty());
    server.serve("echo", new Echo());
  }

  @AfterEach
  void ends() throws Exception {
    goesOn.countDown();
    server.close();
  }

  private PeerConnection connect(String service) throws IOException {
    return PeerConnection.open(server.address(), Optional.empty(), service, LONG);
  }

  private static Frame text(String text) {
    return Frame.of(7, text.getBytes(UTF_8));
  }

  @Test
  void eachCallGetsItsOwnAnswer() throws Exception {
    try (PeerConnection connection = connect("echo")) {
      for (int i = 0; i < 100; i++) {
        String sent = "x".repeat(i * 17) + i;

        assertThat(connection.call(text(sent), LONG).text()).isEqualTo(sent);
      }
    }
    Awaitility.await().until(() -> ended.get() == 1);
  }

  @Test
  void theBytesOfCallsAndAnswersAreCounted() throws Exception {
    try (PeerConnection connection = connect("echo")) {
      connection.call(text("12345"), LONG);
      assertThatThrownBy(() -> connection.call(text("!"), LONG)).hasMessage("no: !");
    }

    assertThat(server.receivedBytes()).isEqualTo(6);
    assertThat(server.sentBytes()).isEqualTo(5 + "no: !".length());
  }

  @Test
  void aRefusalTellsTheReasonAndTheConnectionGoesOn() throws Exception {
    try (PeerConnection connection = connect("echo")) {
      assertThatThrownBy(() -> connection.call(text("!this"), LONG))
          .isInstanceOf(CallRefusedException.class)
          .hasMessage("no: !this");

      assertThat(connection.call(text("that"), LONG).text()).isEqualTo("that");
    }
  }

  @Test
  void aServiceMaySpeakAProtocolOfItsOwn() throws Exception {
    server.serveSockets(
        "upper",
        socket -> {
          String asked = new String(socket.getInputStream().readNBytes(3), UTF_8);
          socket.getOutputStream().write(asked.toUpperCase(Locale.ROOT).getBytes(UTF_8));
        });

    try (PeerConnection connection = connect("upper")) {
      connection.socket().getOutputStream().write("abc".getBytes(UTF_8));

      assertThat(connection.socket().getInputStream().readAllBytes())
          .isEqualTo("ABC".getBytes(UTF_8));
    }
  }

  @Test
  void aServiceThatHasEndedServesNobody() throws Exception {
    try (PeerConnection connection = connect("echo")) {
      connection.call(text("before"), LONG);

      server.end("echo");

      assertThatThrownBy(() -> connection.call(text("after"), LONG))
          .isInstanceOf(IOException.class);
      assertThatThrownBy(() -> connect("echo")).hasMessage("there is no echo here");
    }
  }

  @Test
  void thePortIsFreeOnceTheServerIsClosed() throws Exception {
    InetSocketAddress address =
        new InetSocketAddress(InetAddress.getLoopbackAddress(), FreePorts.find(1).getFirst());
    for (int i = 0; i <= 200; i++) {
      connect("echo").close();
      server.close();

      server = PeerServer.start(address, Optional.empty());
      server.serve("echo", new Echo());
    }
  }

  @Test
  void aServiceThatIsNotHereIsNamed() {
    assertThatThrownBy(() -> connect("other")).hasMessage("there is no other here");
  }

  @Test
  void aCallWithoutAnAnswerEndsInTimeAndIsNeverRepeated() throws Exception {
    PeerClient client = new PeerClient(server::address, Optional.empty(), "echo");

    assertThatThrownBy(() -> client.call(text("?"), SHORT))
        .isInstanceOf(SocketTimeoutException.class);

    assertThat(answered).hasValue(1);
    assertThat(client.call(text("next"), LONG).text()).isEqualTo("next");
    client.close();
  }

  /** Its buffers fill, so that the caller hangs in its write and not in its read. */
  @Test
  void aCallToANodeThatReadsNothingEndsInTime() throws Exception {
    AtomicReference<Socket> kept = new AtomicReference<>(); // else it is closed as garbage
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Thread.ofVirtual()
          .start(
              () -> {
                try {
                  Socket accepted = silent.accept();
                  kept.set(accepted);
                  Frame.read(new DataInputStream(accepted.getInputStream()), Hello.LIMIT_BYTES);
                  Hello.answer(Hello.NEWEST).write(accepted.getOutputStream());
                } catch (IOException e) {
                  throw new AssertionError(e);
                }
              });
      try (PeerConnection connection =
          PeerConnection.open(
              (InetSocketAddress) silent.getLocalSocketAddress(), Optional.empty(), "s", LONG)) {

        assertThatThrownBy(() -> connection.call(Frame.allocate(7, 64 * 1024 * 1024), SHORT))
            .isInstanceOf(SocketTimeoutException.class);
        assertThat(connection.isOpen()).isFalse();
        kept.get().close();
      }
    }
  }

  @Test
  void aRequestThatIsTooLongIsNotRead() throws Exception {
    try (PeerConnection connection = connect("echo")) {
      assertThat(connection.call(Frame.allocate(7, MOST_BYTES), LONG).body().remaining())
          .isEqualTo(MOST_BYTES);

      assertThatThrownBy(() -> connection.call(Frame.allocate(7, MOST_BYTES + 1), LONG))
          .isInstanceOf(IOException.class);
    }
    assertThat(answered).hasValue(1);
  }

  @Test
  void aNodeThatSpeaksOnlyLaterProtocolsIsToldSo() throws Exception {
    try (Socket socket = new Socket(server.address().getAddress(), server.address().getPort())) {
      new Hello(Hello.NEWEST + 1, Hello.NEWEST + 2, "echo")
          .toFrame()
          .write(socket.getOutputStream());

      Frame answer = Frame.read(new DataInputStream(socket.getInputStream()), 1_000);

      assertThat(answer.kind()).isEqualTo(Frame.REFUSAL);
      assertThat(answer.text()).contains("upgrade the older one");
    }
    assertThat(new Hello(1, 9, "").common()).isEqualTo(Hello.NEWEST);
  }

  /** Right frames with a few other bytes in them, and noise. */
  @Test
  void whateverArrivesNothingDamagedReachesTheService() throws Exception {
    long seed = Long.getLong("ottla.seed", System.nanoTime());
    Random random = new Random(seed);
    for (int i = 0; i < 300; i++) {
      byte[] bytes = new byte[random.nextInt(60)];
      random.nextBytes(bytes);
      boolean greeted = random.nextBoolean();
      try (Socket socket = new Socket(server.address().getAddress(), server.address().getPort())) {
        if (greeted) {
          Hello.to("echo").toFrame().write(socket.getOutputStream());
        }
        if (random.nextBoolean()) {
          ByteBuffer.wrap(bytes).putInt(0, random.nextInt(40));
        }
        socket.getOutputStream().write(bytes);
        socket.shutdownOutput();
        socket.getInputStream().readAllBytes();
      } catch (IOException | IndexOutOfBoundsException e) {
        // The server may close before all bytes are written.
      }
      assertThat(answered).as("seed=%d i=%d", seed, i).hasValue(0);
    }
    try (PeerConnection connection = connect("echo")) {
      assertThatCode(() -> connection.call(text("still here"), LONG)).doesNotThrowAnyException();
    }
  }

  @Test
  void connectionsThatAreKeptSurviveNeitherAnEndNorAFailure() throws Exception {
    PeerClient client = new PeerClient(() -> server.address(), Optional.empty(), "echo");
    client.call(text("one"), LONG);
    server.close();
    server =
        PeerServer.start(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), Optional.empty());
    Echo next = new Echo();
    server.serve("echo", next);

    // The kept connection is dead. The call is not repeated, but the next one connects again.
    assertThatThrownBy(() -> client.call(text("two"), LONG)).isInstanceOf(IOException.class);
    assertThat(client.call(text("three"), LONG).text()).isEqualTo("three");
    assertThat(next.asked).containsExactly("three");

    client.close();
    Awaitility.await().until(() -> ended.get() == 2);
  }
}
