package io.ottla.replication.remote;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * What lies between one machine that calls and one that answers. Each direction can be made to hang
 * without a word, as when packets are dropped; what was sent arrives when it goes on. Connections
 * can be cut, and answers can be slow. Thread-safe; two virtual threads per connection.
 */
public final class Cable implements AutoCloseable {
  private final ServerSocket listening;
  private final Supplier<InetSocketAddress> target;
  private final Set<Socket> open = ConcurrentHashMap.newKeySet();
  private final AtomicInteger worn = new AtomicInteger();
  private volatile long lifeBytes = Long.MAX_VALUE;
  final Direction requests = new Direction();
  final Direction answers = new Direction();

  /** One direction of all connections. The monitor guards its fields. */
  static final class Direction {
    private boolean hangs;
    private Duration firstTakes = Duration.ZERO;
    private Duration laterTake = Duration.ZERO;

    private synchronized void slow(Duration first, Duration later) {
      firstTakes = first;
      laterTake = later;
    }

    synchronized void hang(boolean now) {
      hangs = now;
      notifyAll();
    }

    private synchronized void await(boolean isFirst) throws InterruptedException {
      long dueNanos = System.nanoTime() + (isFirst ? firstTakes : laterTake).toNanos();
      while (dueNanos - System.nanoTime() > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, dueNanos - System.nanoTime());
      }
      while (hangs) {
        wait();
      }
    }
  }

  /**
   * @param target where the machine that answers listens now
   */
  public Cable(Supplier<InetSocketAddress> target) throws IOException {
    this.listening = new ServerSocket(0, 100, InetAddress.getLoopbackAddress());
    this.target = target;
    Thread.ofVirtual().name("cable").start(this::accept);
  }

  public InetSocketAddress address() {
    return (InetSocketAddress) listening.getLocalSocketAddress();
  }

  private void accept() {
    while (!listening.isClosed()) {
      try {
        Socket caller = listening.accept();
        Thread.ofVirtual().start(() -> connect(caller));
      } catch (IOException e) {
        // It is closed.
      }
    }
  }

  private void connect(Socket caller) {
    Socket answering = new Socket();
    try (caller;
        answering) {
      open.add(caller);
      open.add(answering);
      caller.setTcpNoDelay(true);
      answering.setTcpNoDelay(true);
      answering.connect(target.get());
      Thread back = Thread.ofVirtual().start(() -> pass(answering, caller, answers));
      pass(caller, answering, requests);
      back.join();
    } catch (IOException e) {
      // Nobody listens there now.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      open.remove(caller);
      open.remove(answering);
    }
  }

  /** Ends each connection once so many bytes have gone one way, however long that takes. */
  void wearOutAfter(long bytes) {
    lifeBytes = bytes;
  }

  /** The number of connections that have ended so. */
  int worn() {
    return worn.get();
  }

  private void pass(Socket from, Socket to, Direction direction) {
    try (from;
        to) {
      InputStream in = from.getInputStream();
      OutputStream out = to.getOutputStream();
      byte[] buffer = new byte[16 * 1024];
      long passed = 0;
      for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
        direction.await(passed == 0);
        passed += read;
        if (passed > lifeBytes) {
          worn.incrementAndGet();
          return;
        }
        out.write(buffer, 0, read);
      }
    } catch (IOException e) {
      // One of the ends is gone.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Lets the first answer of each connection take so long, and each later one. */
  public void slow(Duration first, Duration later) {
    answers.slow(first, later);
  }

  void hang(boolean now) {
    requests.hang(now);
    answers.hang(now);
  }

  /** Ends all connections. New ones may be made at once. */
  void cut() {
    for (Socket socket : open) {
      try {
        socket.close();
      } catch (IOException e) {
        // It is closed all the same.
      }
    }
  }

  @Override
  public void close() throws IOException {
    listening.close();
    hang(false);
    cut();
  }
}
