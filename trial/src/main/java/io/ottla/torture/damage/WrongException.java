package io.ottla.torture.damage;

/** The failure of a server that has shown something wrong, which waiting does not make right. */
final class WrongException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  WrongException(String what) {
    super(what);
  }
}
