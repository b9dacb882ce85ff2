package io.ottla.cli.terminal;

import java.util.Base64;
import picocli.CommandLine.Option;

/** The {@code --base64} option of the commands that select events by their stored keys. */
public final class KeyEncoding {
  @Option(
      names = "--base64",
      description = {
        "Decode keys from Base64, for binary keys and those with a schema.",
        "Stability: experimental."
      })
  private boolean isBase64;

  public boolean isBase64() {
    return isBase64;
  }

  /**
   * Returns the stored bytes of a key that the user has given.
   *
   * @throws CommandFailure if the key is empty, or is not the Base64 that it should be
   */
  public byte[] decode(byte[] given) {
    if (given.length == 0) {
      throw CommandFailure.usage("a key must not be empty");
    }
    try {
      return isBase64 ? Base64.getDecoder().decode(given) : given;
    } catch (IllegalArgumentException e) {
      throw CommandFailure.usage("a key is not valid Base64");
    }
  }
}
