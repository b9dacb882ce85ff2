package io.ottla.cli.produce;

/** Parses an input line into an event. Implementations are immutable. */
interface InputParser {
  /**
   * Parses one line, given without its terminator.
   *
   * @throws InvalidLineException if the line does not have the expected format
   */
  Event parse(byte[] line) throws InvalidLineException;

  /** Thrown if an input line does not have the expected format. */
  final class InvalidLineException extends Exception {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param message the reason, phrased to follow a prefix such as "line 7"
     */
    InvalidLineException(String message) {
      super(message);
    }
  }
}
