package io.ottla.security.audit;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.audit.AuditEntry.AuditOutcome;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * The audit entry of an operation that a service is performing. The service begins it, adds values
 * as it determines them, and ends it with its result. If an exception intervenes, the {@link
 * AuditedRequest} ends it with the response's error. Only the first end counts.
 *
 * <p>Outside of a request, as in background tasks and offline commands, nothing is logged. One
 * owner at a time.
 */
public final class AuditedOperation {
  private final Optional<AuditedRequest> request = AuditedRequest.current();
  private final Map<String, String> fields = new LinkedHashMap<>();
  private OperationType type;
  private String resource;
  private String cluster = "";

  /** An operation that returns nothing or throws {@link ServiceException}. */
  @FunctionalInterface
  public interface VoidCall<E extends Exception> {
    void call() throws E;
  }

  private AuditedOperation(OperationType type, String resource) {
    this.type = type;
    this.resource = resource;
  }

  /**
   * Begins an operation in the calling thread's request.
   *
   * @param resource the name of its object; may be empty
   */
  public static AuditedOperation begin(OperationType type, String resource) {
    var operation = new AuditedOperation(type, resource);
    operation.request.ifPresent(current -> current.add(operation));
    return operation;
  }

  /** Replaces the type and the resource, once a lookup has determined them. */
  public AuditedOperation as(OperationType actualType, String actualResource) {
    type = actualType;
    resource = actualResource;
    return this;
  }

  /** Sets the cluster. */
  public AuditedOperation in(String clusterName) {
    cluster = clusterName;
    return this;
  }

  /** Sets the cluster that a request names, if any. */
  public AuditedOperation in(Optional<String> clusterName) {
    return in(clusterName.orElse(cluster));
  }

  /**
   * Sets a field to the text of a value, which must contain no secrets or event data. An optional
   * value stands for its content, and is omitted if it is empty.
   */
  public AuditedOperation with(String name, Object value) {
    switch (value) {
      case Optional<?> optional -> optional.ifPresent(present -> with(name, present));
      case OptionalInt optional -> optional.ifPresent(present -> with(name, present));
      case OptionalLong optional -> optional.ifPresent(present -> with(name, present));
      default -> fields.put(name, value.toString());
    }
    return this;
  }

  /** Returns whether any field is set. */
  public boolean hasFields() {
    return !fields.isEmpty();
  }

  /** Replaces all fields. */
  public AuditedOperation withOnly(Map<String, String> newFields) {
    fields.clear();
    fields.putAll(newFields);
    return this;
  }

  /** Performs the operation, logs its success or its rejection, and returns its result. */
  public <T, E extends Exception> T call(ServiceResult.Call<T, E> operation) throws E {
    T result = auditRejection(operation);
    succeed();
    return result;
  }

  /** Like {@link #call}, for an operation without a result. */
  public <E extends Exception> void run(VoidCall<E> operation) throws E {
    try {
      operation.call();
    } catch (ServiceException e) {
      throw reject(e.error());
    }
    succeed();
  }

  /** Like {@link #call}, for a check that precedes another operation: logs only a rejection. */
  public <T, E extends Exception> T precheck(ServiceResult.Call<T, E> check) throws E {
    T result = auditRejection(check);
    cancel();
    return result;
  }

  private <T, E extends Exception> T auditRejection(ServiceResult.Call<T, E> call) throws E {
    try {
      return call.call();
    } catch (ServiceException e) {
      throw reject(e.error());
    }
  }

  /**
   * Logs the operation as rejected, and returns the exception to throw. If the request must be
   * forwarded, nothing is logged, because the other node performs the operation.
   */
  public ServiceException reject(ServiceError error) {
    if (error.requiresForwarding()) {
      cancel();
    } else {
      fail(error.code());
    }
    return error.exception();
  }

  /** Logs the operation as successful. */
  public void succeed() {
    request.ifPresent(current -> current.end(this, type.outcomeOfSuccess(), ""));
  }

  /** Logs the operation as failed or denied. */
  public void fail(ErrorCode code) {
    AuditOutcome outcome = code == ErrorCode.FORBIDDEN ? AuditOutcome.DENIED : AuditOutcome.FAILED;
    request.ifPresent(current -> current.end(this, outcome, code.name().toLowerCase(Locale.ROOT)));
  }

  /** Ends the operation without an entry, because it has turned out to change nothing. */
  public void cancel() {
    request.ifPresent(current -> current.remove(this));
  }

  AuditLog.Details details(String error) {
    return new AuditLog.Details(type, cluster, resource, fields, error);
  }
}
