package io.ottla.storage.bucket;

import io.ottla.testkit.LoadPause;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;

/** Injects faults into the requests to another store, and records the requests. Thread-safe. */
public final class FaultyStore implements ObjectStore {
  /** The faults. Each affects only the operations that it lists. */
  public enum Fault {
    /** The request fails without any effect. */
    UNAVAILABLE,
    /** A create or delete takes effect, and then fails. */
    LOST_RESPONSE,
    /** A create or delete fails, and takes effect in {@link FaultyStore#deliverDelayed}. */
    DELAYED,
    /** A download fails halfway. */
    SHORT_BODY,
    /** A download is complete, but its middle byte is inverted. */
    CORRUPT_BODY,
    /** The request blocks until {@link FaultyStore#heal}, and then proceeds. */
    STALL,
    /** A create replaces an existing object. */
    IGNORE_CONDITION;

    boolean affects(Operation operation) {
      return switch (this) {
        case UNAVAILABLE, STALL -> true;
        case LOST_RESPONSE, DELAYED ->
            operation == Operation.CREATE || operation == Operation.DELETE;
        case SHORT_BODY, CORRUPT_BODY -> operation == Operation.GET;
        case IGNORE_CONDITION -> operation == Operation.CREATE;
      };
    }
  }

  /** A request. The key of a listing is its prefix. */
  public record Request(Operation operation, String key) {}

  private record Rule(
      Fault fault, Predicate<Request> condition, boolean isOnce, CountDownLatch healed) {}

  private final ObjectStore store;
  private final Queue<Rule> rules = new ConcurrentLinkedQueue<>();
  private final Queue<Request> requests = new ConcurrentLinkedQueue<>();
  private final Queue<StoreThreads.Task<Boolean>> delayed = new ConcurrentLinkedQueue<>();
  private final AtomicInteger stalledCount = new AtomicInteger();
  private CountDownLatch healed = new CountDownLatch(1);

  public FaultyStore(ObjectStore store) {
    this.store = store;
  }

  /** Injects a fault into all requests until {@link #heal}. */
  public void inject(Fault fault) {
    inject(fault, request -> true);
  }

  /** Delays every request, so that a benchmark sees the latency of a remote store. */
  public void addLatency(Duration latency) {
    inject(
        Fault.STALL,
        _ -> {
          try {
            LoadPause.pause(latency);
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
          return false;
        });
  }

  /** Injects a fault into the matching requests until {@link #heal}. */
  public synchronized void inject(Fault fault, Predicate<Request> condition) {
    rules.add(new Rule(fault, condition, false, healed));
  }

  /** Injects a fault into the next matching request and all later ones, until {@link #heal}. */
  public void injectFrom(Fault fault, Predicate<Request> first) {
    var hasBegun = new AtomicBoolean();
    inject(
        fault,
        request -> {
          hasBegun.compareAndSet(false, first.test(request));
          return hasBegun.get();
        });
  }

  /** Injects a fault into the next matching request. */
  public synchronized void injectOnce(Fault fault, Predicate<Request> condition) {
    rules.add(new Rule(fault, condition, true, healed));
  }

  /** Removes all faults, and resumes stalled requests. */
  public synchronized void heal() {
    rules.clear();
    healed.countDown();
    healed = new CountDownLatch(1);
  }

  /** Applies the delayed writes in their original order. */
  public void deliverDelayed() throws IOException {
    for (var write = delayed.poll(); write != null; write = delayed.poll()) {
      write.run();
    }
  }

  /** Returns all requests so far, including those that failed. */
  public List<Request> requests() {
    return List.copyOf(requests);
  }

  public int stalledCount() {
    return stalledCount.get();
  }

  @Override
  public boolean create(String key, Content content) throws IOException {
    Fault fault = begin(Operation.CREATE, key);
    if (fault == Fault.IGNORE_CONDITION) {
      store.delete(key);
    }
    Content sent = fault == Fault.DELAYED ? Content.of(readAndClose(content.open())) : content;
    return write(fault, key, () -> store.create(key, sent));
  }

  @Override
  public void replace(String key, Content content) throws IOException {
    Fault fault = begin(Operation.CREATE, key);
    Content sent = fault == Fault.DELAYED ? Content.of(readAndClose(content.open())) : content;
    write(
        fault,
        key,
        () -> {
          store.replace(key, sent);
          return true;
        });
  }

  @Override
  public void delete(String key) throws IOException {
    write(
        begin(Operation.DELETE, key),
        key,
        () -> {
          store.delete(key);
          return true;
        });
  }

  private boolean write(Fault fault, String key, StoreThreads.Task<Boolean> write)
      throws IOException {
    if (fault == Fault.DELAYED) {
      delayed.add(write);
      throw failure(fault, key);
    }
    boolean result = write.run();
    if (fault == Fault.LOST_RESPONSE) {
      throw failure(fault, key);
    }
    return result;
  }

  @Override
  public InputStream open(String key) throws IOException {
    return download(begin(Operation.GET, key), key, store.open(key));
  }

  @Override
  public InputStream open(String key, long positionBytes, long lengthBytes) throws IOException {
    return download(begin(Operation.GET, key), key, store.open(key, positionBytes, lengthBytes));
  }

  private static InputStream download(Fault fault, String key, InputStream body)
      throws IOException {
    if (fault != Fault.SHORT_BODY && fault != Fault.CORRUPT_BODY) {
      return body;
    }
    byte[] bytes = readAndClose(body);
    int middle = bytes.length / 2;
    if (fault == Fault.SHORT_BODY || bytes.length == 0) {
      return new FixedLengthStream(
          new ByteArrayInputStream(bytes, 0, middle), bytes.length, e -> failure(fault, key));
    }
    bytes[middle] = (byte) ~bytes[middle];
    return new ByteArrayInputStream(bytes);
  }

  @Override
  public List<ObjectInfo> list(String prefix, String startAfter, int limit) throws IOException {
    begin(Operation.LIST, prefix);
    return store.list(prefix, startAfter, limit);
  }

  @Override
  public List<String> listDirectories(String prefix) throws IOException {
    begin(Operation.LIST, prefix);
    return store.listDirectories(prefix);
  }

  @Override
  public String location() {
    return store.location();
  }

  @Override
  public void close() {
    heal();
    store.close();
  }

  /** Records a request, and returns its fault or null. */
  private Fault begin(Operation operation, String key) throws IOException {
    Request request = new Request(operation, key);
    requests.add(request);
    for (Rule rule : List.copyOf(rules)) {
      if (rule.fault().affects(operation)
          && rule.condition().test(request)
          && (!rule.isOnce() || rules.remove(rule))) {
        if (rule.fault() == Fault.UNAVAILABLE) {
          throw failure(rule.fault(), key);
        }
        if (rule.fault() == Fault.STALL) {
          stall(rule);
        }
        return rule.fault();
      }
    }
    return null;
  }

  private void stall(Rule rule) throws InterruptedIOException {
    stalledCount.incrementAndGet();
    try {
      rule.healed().await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for the bucket");
    } finally {
      stalledCount.decrementAndGet();
    }
  }

  private static byte[] readAndClose(InputStream in) throws IOException {
    try (in) {
      return in.readAllBytes();
    }
  }

  private static BucketException failure(Fault fault, String key) {
    return new BucketException("injected fault " + fault + " for " + key);
  }
}
