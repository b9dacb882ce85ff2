package io.ottla.http.wire.body;

import io.helidon.http.HeaderNames;
import io.helidon.http.Headers;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.storage.record.Compression;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The body of a request, decoded, as it arrives. The connection's thread reads it, or one thread
 * that {@link #readBy} started. The methods that only return a state are thread-safe.
 */
public final class StreamingRequestBody implements ByteSource, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(StreamingRequestBody.class);
  private static final int DROPPED_AT_ONCE_BYTES = 8 * 1024;

  /** The memory that a gzip or deflate decoder holds, most of it outside of the heap. */
  private static final long INFLATER_BYTES = 48 * 1024;

  /** Many clients read no answer before they have sent everything; the time bounds this, too. */
  private static final long MAX_DRAINED_BYTES = 256L * 1024 * 1024;

  private static final Duration LONGEST_DRAIN = Duration.ofSeconds(5);
  private static final Duration SHORTEST_DRAIN = Duration.ofMillis(250);

  private final FramedBody framed;
  private final MemoryPool memory;
  private final Duration patience;
  private final BooleanSupplier stopping;
  private final LongFunction<Duration> received;
  private volatile long heardNanos = System.nanoTime();
  private volatile boolean abandoned;
  private ByteSource decoded;
  private @Nullable BodyDecoder decoder;
  private long takenBytes;
  private volatile @Nullable Thread reader;

  /**
   * The parts of the server that a body depends on.
   *
   * @param memory the memory that all bodies share
   * @param patience how long a streamed body may be silent
   * @param stopping returns whether the server is stopping
   */
  public record BodyContext(MemoryPool memory, Duration patience, BooleanSupplier stopping) {}

  /** Creates a body that has not been read yet, and that nobody measures. */
  public StreamingRequestBody(FramedBody framed, BodyContext context) {
    this(framed, context, _ -> Duration.ZERO);
  }

  /**
   * Creates a body that has not been read yet.
   *
   * @param received counts decoded bytes, and returns the time to wait before more are read
   */
  public StreamingRequestBody(
      FramedBody framed, BodyContext context, LongFunction<Duration> received) {
    this.received = received;
    this.framed = framed;
    this.decoded = framed;
    this.memory = context.memory();
    this.patience = context.patience();
    this.stopping = context.stopping();
  }

  /** Sets the encoding of the body. Must be called before anything is read. */
  public void decode(Coding coding) throws ProblemException {
    switch (coding) {
      case IDENTITY -> {}
      case GZIP -> {
        takeInflater();
        decoder = new Gunzip(framed);
      }
      case DEFLATE -> {
        takeInflater();
        decoder = new Inflate(framed);
      }
      case ZSTD -> decoder = new Unzstd(framed, memory);
    }
    if (decoder != null) {
      decoded = decoder;
    }
  }

  private void takeInflater() throws ProblemException {
    if (!memory.tryReserve(INFLATER_BYTES)) {
      throw ProblemException.overloaded();
    }
    takenBytes = INFLATER_BYTES;
  }

  /** Returns whether the request has a body. */
  public boolean exists() {
    return framed.promisedBytes() != 0;
  }

  @Override
  public int read(byte[] into, int from, int length) throws ProblemException {
    int read = decoded.read(into, from, length);
    Duration wait = received.apply(read);
    if (!wait.isZero() && Thread.currentThread() == reader) {
      pause(wait); // an upload has time; others owe it until their next request
    }
    heardNanos = System.nanoTime();
    return read;
  }

  private static void pause(Duration time) {
    try {
      Thread.sleep(time);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** The memory that all bodies share. */
  public MemoryPool memory() {
    return memory;
  }

  /** The encoded size that the request announced; -1 if it is unknown. */
  public long promisedBytes() {
    return framed.promisedBytes();
  }

  /** Returns whether the whole body was read, so that the connection stands at the next request. */
  public boolean isWhole() {
    return framed.isWhole();
  }

  /** Returns whether the sender has been silent for longer than a streamed body may be. */
  public boolean isSilent() {
    return System.nanoTime() - heardNanos > patience.toNanos();
  }

  /** Returns whether the server is stopping. */
  public boolean mustEnd() {
    return stopping.getAsBoolean();
  }

  /** Starts a virtual thread that reads the body, and then drops the rest of it. */
  public void readBy(Runnable reading) {
    start(
        () -> {
          reading.run();
          drop();
        });
  }

  private Thread start(Runnable reading) {
    Thread started =
        Thread.ofVirtual()
            .name("body-reader")
            .start(
                () -> {
                  try {
                    reading.run();
                  } catch (RuntimeException | Error e) {
                    LOG.error("reading a body failed", e);
                  } finally {
                    end();
                  }
                });
    reader = started;
    return started;
  }

  /** Declares that nobody needs the rest of the body. */
  public void abandon() {
    abandoned = true;
  }

  /** Returns whether somebody has declared that the rest is not needed. */
  public boolean isAbandoned() {
    return abandoned;
  }

  /**
   * Takes in and drops the rest of the body, so that its sender gets to read the answer. Waits for
   * at most {@code longest}, and never for more than a few seconds. The connection has to be closed
   * afterwards, which ends the reader.
   */
  public void drain(Duration longest) throws InterruptedException {
    abandoned = true;
    Thread last = reader;
    if (last == null) {
      if (framed.isWithheld()) {
        return;
      }
      last = start(() -> drop());
    }
    Duration most = mustEnd() ? SHORTEST_DRAIN : LONGEST_DRAIN;
    last.join(longest.compareTo(most) < 0 ? longest : most);
  }

  private void drop() {
    byte[] dropped = new byte[DROPPED_AT_ONCE_BYTES];
    try {
      long left = MAX_DRAINED_BYTES;
      int read = 0;
      while (left > 0 && read >= 0) {
        read = framed.read(dropped, 0, dropped.length);
        left -= read;
      }
    } catch (ProblemException e) {
      // The rest is not well-formed, or the client has disconnected.
    }
  }

  @Override
  public void close() {
    if (reader == null) {
      end();
    }
  }

  private void end() {
    if (decoder != null) {
      decoder.close();
      memory.release(takenBytes);
      takenBytes = 0;
    }
  }

  /** An encoding of a body. */
  enum Coding {
    IDENTITY,
    GZIP,
    DEFLATE,
    ZSTD
  }

  /** Returns the encoding of the body. Refuses an encoding that cannot be decoded. */
  public static Coding codingOf(Headers headers) throws ProblemException {
    if (!headers.contains(HeaderNames.CONTENT_ENCODING)) {
      return Coding.IDENTITY;
    }
    Coding coding = Coding.IDENTITY;
    List<String> values = headers.get(HeaderNames.CONTENT_ENCODING).allValues();
    for (String name : String.join(",", values).split(",", -1)) {
      Coding next = named(name.trim().toLowerCase(Locale.ROOT));
      if (next != Coding.IDENTITY && coding != Coding.IDENTITY) {
        throw unsupported("A body may be encoded once, not in one coding upon another.");
      }
      coding = next == Coding.IDENTITY ? coding : next;
    }
    if (coding == Coding.ZSTD && !Compression.ZSTD.isAvailable()) {
      throw unsupported("This server cannot load the library for zstd; its log says why.");
    }
    return coding;
  }

  private static Coding named(String name) throws ProblemException {
    return switch (name) {
      case "identity", "" -> Coding.IDENTITY;
      case "gzip", "x-gzip" -> Coding.GZIP;
      case "deflate" -> Coding.DEFLATE;
      case "zstd" -> Coding.ZSTD;
      default ->
          throw unsupported(
              "The Content-Encoding of a body must be gzip, deflate, zstd or identity.");
    };
  }

  private static ProblemException unsupported(String detail) {
    return new ProblemException(Problem.of(415, "unsupported_encoding", detail));
  }
}
