export interface Problem {
  code: string;
  detail?: string;
  status?: number;
  retriable?: boolean;
  may_be_appended?: boolean;
  field?: string;
  line?: number;
  column?: number;
  pointer?: string;
}

/**
 * An error response from the server, or a client-side error with one of these codes:
 *
 * - `no_response`: the connection failed, or the time ran out.
 * - `tls_failed`: the TLS handshake failed.
 * - `bad_response`: the response did not come from the Ottla API, for example an error page of a proxy.
 * - `token_failed`: the function that supplies the token failed.
 * - `erasure_partial`: an erasure has left keys in an encoding that it could not match.
 *
 * @stable
 */
export class OttlaError extends Error {
  override readonly name = 'OttlaError';
  readonly code: string;
  readonly status: number | undefined;
  readonly retriable: boolean;
  /** After a failed publish, `false` means that no attempt appended the event. */
  readonly mayBeAppended: boolean;
  /** The request field that was rejected. */
  readonly field: string | undefined;
  /** The line of the error in a filter or manifest, starting at 1. */
  readonly line: number | undefined;
  /** The column of the error in a filter, starting at 1. */
  readonly column: number | undefined;
  /** The JSON Pointer to the part of a value that violates its schema. */
  readonly pointer: string | undefined;

  /** @internal */
  constructor(problem: Problem) {
    super(problem.detail ?? problem.code);
    this.code = problem.code;
    this.status = problem.status;
    this.retriable = problem.retriable ?? false;
    this.mayBeAppended = problem.may_be_appended !== false;
    this.field = problem.field;
    this.line = problem.line;
    this.column = problem.column;
    this.pointer = problem.pointer;
  }
}

/** The error of a publish that only some partitions have committed. The response has the result of each event. */
export class PartlyCommitted extends OttlaError {
  readonly response: unknown;

  constructor(problem: Problem) {
    super(problem);
    this.response = problem;
  }
}

/** Returns a copy of an error with some fields changed. */
export function copyError(error: OttlaError, changes: Partial<Problem>): OttlaError {
  return new OttlaError({ ...error, detail: error.message, may_be_appended: error.mayBeAppended, ...changes });
}
