package io.ottla.security.audit;

import io.ottla.security.audit.AuditEntry.AuditOutcome;
import io.ottla.security.authentication.Principal;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A request of either protocol, to whose caller the {@link AuditedOperation}s in its scope are
 * attributed. Thread-safe.
 *
 * <p>Invariant: an error is logged once. If an operation has logged it, the request adds nothing. A
 * request logs at most {@link #MAX_DENIALS} denials, and then one entry that says so.
 */
public final class AuditedRequest {
  /** A small request can name thousands of resources, which would flood the log. */
  static final int MAX_DENIALS = 100;

  private static final ScopedValue<AuditedRequest> CURRENT = ScopedValue.newInstance();

  private final AuditLog log;
  private final Supplier<Origin> origin;

  /** The operations that have begun and not ended. Guarded by {@code this}. */
  private final List<AuditedOperation> running = new ArrayList<>();

  private final AtomicInteger denials = new AtomicInteger();
  private volatile boolean hasLoggedFailure;
  private volatile boolean hasLoggedDenial;
  private volatile boolean isDryRun;
  private volatile Optional<Principal> rejected = Optional.empty();

  /**
   * Who sent a request, and how. {@link AuditEntry} describes the components. Immutable.
   *
   * @param principal empty if the client is not authenticated
   */
  public record Origin(
      Optional<Principal> principal, String remote, String protocol, String method, String path) {}

  /**
   * Creates a request.
   *
   * @param origin called for each entry, and so not at all for most requests
   */
  public AuditedRequest(AuditLog log, Supplier<Origin> origin) {
    this.log = log;
    this.origin = origin;
  }

  /** Runs a handler in the scope of this request, on the calling thread. */
  public <T, X extends Throwable> T call(ScopedValue.CallableOp<T, X> handler) throws X {
    return ScopedValue.where(CURRENT, this).call(handler);
  }

  /** Returns a function that runs in the calling thread's present scope, on any thread. */
  public static <T, R> Function<T, R> inCurrentScope(Function<T, R> function) {
    return current()
        .<Function<T, R>>map(request -> argument -> request.call(() -> function.apply(argument)))
        .orElse(function);
  }

  /**
   * Like {@link #inCurrentScope}, for a function that may run after the response has been sent.
   * Operations that it leaves running are logged as failed.
   */
  public static <T, R> Function<T, R> afterResponse(Function<T, R> function) {
    AuditedRequest request = current().orElse(null);
    if (request == null) {
      return function;
    }
    Origin origin = request.origin.get();
    var detached = new AuditedRequest(request.log, () -> origin);
    return argument -> {
      try {
        return detached.call(() -> function.apply(argument));
      } finally {
        detached.fail("interrupted", false);
      }
    };
  }

  static Optional<AuditedRequest> current() {
    return CURRENT.isBound() ? Optional.of(CURRENT.get()) : Optional.empty();
  }

  /** Names the caller of the current request, if any, whose valid credentials are rejected. */
  public static void attributeDenialTo(Principal principal) {
    current().ifPresent(request -> request.rejected = Optional.of(principal));
  }

  /** Limits the entries of the current request, if any, to denials, because it changes nothing. */
  public static void markDryRun() {
    current().ifPresent(request -> request.isDryRun = true);
  }

  /** Logs that the request failed authentication or authorization. */
  public void deny(String error) {
    endRunning(AuditOutcome.DENIED, error);
    if (!hasLoggedDenial) {
      Origin from = origin.get();
      Optional<Principal> caller = rejected.or(from::principal);
      log.write(
          AuditOutcome.DENIED,
          AuditLog.Details.ofRequest(error),
          new Origin(caller, from.remote(), from.protocol(), from.method(), from.path()));
    }
  }

  /**
   * Logs any other error of the request, for the operations that an exception has left running.
   *
   * @param isAdministrative whether to log it also if no operation has begun
   */
  public void fail(String error, boolean isAdministrative) {
    endRunning(AuditOutcome.FAILED, error);
    if (isAdministrative && !hasLoggedFailure && !isDryRun) {
      log.write(AuditOutcome.FAILED, AuditLog.Details.ofRequest(error), origin.get());
    }
  }

  private void endRunning(AuditOutcome outcome, String error) {
    List<AuditedOperation> operations;
    synchronized (this) {
      operations = List.copyOf(running);
    }
    operations.forEach(operation -> end(operation, outcome, error));
  }

  synchronized void add(AuditedOperation operation) {
    running.add(operation);
  }

  /** Returns whether the operation was running. */
  synchronized boolean remove(AuditedOperation operation) {
    return running.remove(operation);
  }

  /** Logs an operation, unless it has already ended or was cancelled. */
  void end(AuditedOperation operation, AuditOutcome outcome, String error) {
    if (!remove(operation) || (isDryRun && outcome != AuditOutcome.DENIED)) {
      return;
    }
    if (outcome == AuditOutcome.DENIED) {
      hasLoggedDenial = true;
    }
    if (!error.isEmpty()) {
      hasLoggedFailure = true;
    }
    // A failed operation that was permitted may still have taken effect, but no denied one has.
    int count = outcome == AuditOutcome.DENIED ? denials.incrementAndGet() : 0;
    if (count <= MAX_DENIALS) {
      log.write(outcome, operation.details(error), origin.get());
    } else if (count == MAX_DENIALS + 1) {
      log.write(outcome, AuditLog.Details.ofRequest("further_denials_omitted"), origin.get());
    }
  }
}
