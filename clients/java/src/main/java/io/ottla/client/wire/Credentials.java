package io.ottla.client.wire;

import io.ottla.client.ServerAddress;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The {@code Authorization} header of one client. A token supplier runs on the executor, so that
 * the deadline and the cancellation of a request also end its wait for a token.
 *
 * <p>Invariant: the supplier is called again only after its latest result has failed or has been
 * discarded, however many requests used that result. Thread-safe; the monitor guards {@code
 * header}.
 */
final class Credentials {
  private static final int SUPPLIER_TIMEOUT_SECONDS = 30;

  private final @Nullable Supplier<String> tokenSupplier;
  private final Executor executor;
  private final CompletableFuture<@Nullable String> fixedHeader;

  /** Null if the supplier must be called. */
  private @Nullable CompletableFuture<@Nullable String> header;

  Credentials(ServerAddress server, Executor executor) {
    this.tokenSupplier = server.tokenSupplier();
    this.executor = executor;
    this.fixedHeader = CompletableFuture.completedFuture(fixedHeader(server));
  }

  private static @Nullable String fixedHeader(ServerAddress server) {
    if (server.token() != null) {
      return "Bearer " + server.token();
    }
    String authority = server.url().getAuthority();
    int end = authority.lastIndexOf('@');
    return end < 0 ? null : basic(authority.substring(0, end));
  }

  /** Returns the header value of Basic authentication for {@code NAME:PASSWORD}. */
  static String basic(String userInfo) {
    return "Basic " + Base64.getEncoder().encodeToString(userInfo.getBytes(StandardCharsets.UTF_8));
  }

  /** Returns whether a rejected header can be replaced. */
  boolean isRenewable() {
    return tokenSupplier != null;
  }

  /** Returns the current header, whose value is null if there are no credentials. */
  synchronized CompletableFuture<@Nullable String> header() {
    Supplier<String> supplier = tokenSupplier;
    if (supplier == null) {
      return fixedHeader;
    }
    if (header == null || header.isCompletedExceptionally()) {
      header =
          CompletableFuture.<@Nullable String>supplyAsync(() -> bearer(supplier.get()), executor)
              .orTimeout(SUPPLIER_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }
    return header;
  }

  private static String bearer(@Nullable String token) {
    if (token == null || !token.matches("[ -~]+")) {
      throw new IllegalArgumentException("the token is empty, or is not printable ASCII");
    }
    return "Bearer " + token;
  }

  /** Forgets a result of {@link #header} that the server has rejected, unless it was replaced. */
  @SuppressWarnings("ReferenceEquality") // A supplier may return the same token again.
  synchronized void discard(CompletableFuture<@Nullable String> rejected) {
    if (rejected == header) {
      header = null;
    }
  }
}
