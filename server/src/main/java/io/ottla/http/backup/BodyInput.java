package io.ottla.http.backup;

import io.ottla.http.body.ArrivingBody;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import java.io.IOException;
import java.io.InputStream;

/** The body of a request as a stream. Has one owner. */
final class BodyInput extends InputStream {
  private final ArrivingBody body;

  /** Signals that the body cannot be read to its end. */
  static final class BodyException extends IOException {
    private static final long serialVersionUID = 1L;

    private final transient Problem problem;

    private BodyException(Problem problem) {
      super(problem.detail());
      this.problem = problem;
    }

    Problem problem() {
      return problem;
    }
  }

  BodyInput(ArrivingBody body) {
    this.body = body;
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    int count = read(one, 0, 1);
    return count < 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public int read(byte[] into, int from, int length) throws IOException {
    if (length == 0) {
      return 0;
    }
    try {
      return body.read(into, from, length);
    } catch (ProblemException e) {
      throw new BodyException(e.problem());
    }
  }
}
