package io.ottla.http.handler.registry;

import io.ottla.http.problem.Problem;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;

/** Adds the members of Confluent's errors to problem documents. Stateless. */
public final class RegistryErrors {
  static final int SUBJECT_SOFT_DELETED = 40404;
  static final int SUBJECT_NOT_SOFT_DELETED = 40405;
  static final int NO_SUBJECT_CONFIG = 40408;
  static final int NO_SUBJECT_MODE = 40409;
  static final int INVALID_VERSION = 42202;
  static final int INVALID_COMPATIBILITY = 42203;
  static final int INVALID_MODE = 42204;

  private static final String ERROR_CODE = "error_code";

  private RegistryErrors() {}

  /**
   * Adapts the response to a request for the given path. This includes errors that precede the
   * handler, such as a missing token. Any other response is returned unchanged.
   */
  public static Reply adapt(String path, Reply reply) {
    Problem problem = reply.problem().orElse(null);
    if (problem == null || !path.startsWith("/registry/")) {
      return reply;
    }
    Object code = problem.attributes().getOrDefault(ERROR_CODE, confluentCode(problem));
    return Reply.problem(problem.with(ERROR_CODE, code).with("message", problem.detail()))
        .withHeaders(reply.headers());
  }

  private static int confluentCode(Problem problem) {
    return switch (problem.code()) {
      case "subject_not_found" -> 40401;
      case "schema_version_not_found" -> 40402;
      case "schema_not_found" -> 40403;
      case "schema_soft_deleted" -> 40406;
      case "schema_not_soft_deleted" -> 40407;
      case "invalid_schema" -> 42201;
      case "schema_change_not_allowed" -> 42205;
      case "schema_in_use" -> 42206;
      default -> problem.status();
    };
  }

  /** Returns an error for which Confluent has a more specific code than Ottla. */
  static ServiceException withCode(int confluentCode, ServiceError error) {
    return error.with(new ErrorDetail.ConfluentCode(confluentCode)).exception();
  }

  static ServiceException invalid(int confluentCode, String detail) {
    ServiceError error = ServiceError.of(ErrorCode.INVALID_REQUEST, detail);
    return withCode(confluentCode, error.with(new ErrorDetail.HttpStatus(422)));
  }
}
