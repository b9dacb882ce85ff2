package io.ottla.state.metadata;

/** Kafka config types and their protocol codes. */
public enum SettingType {
  BOOLEAN(1),
  STRING(2),
  INT(3),
  LONG(5),
  DOUBLE(6),
  LIST(7);

  private final byte code;

  SettingType(int code) {
    this.code = (byte) code;
  }

  /** Returns the type code used in DescribeConfigs responses. */
  public byte code() {
    return code;
  }
}
