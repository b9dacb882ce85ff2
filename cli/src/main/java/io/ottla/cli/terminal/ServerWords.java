package io.ottla.cli.terminal;

import java.util.LinkedHashMap;
import java.util.Map;

/** The server's messages in the words of the command line. */
public final class ServerWords {
  private static final Map<String, String> TYPED = new LinkedHashMap<>();

  static {
    TYPED.put("send it as \"Authorization: Bearer TOKEN\"", "set OTTLA_TOKEN, or pass --token");
    TYPED.put("ServerAddress.withCertificates names", "OTTLA_CACERT or --cacert names");
    TYPED.put("topics are created with POST /topic", "`./ottla topic create` makes one");
    TYPED.put("create one with POST /cluster", "`./ottla cluster create` makes one");
    TYPED.put("\"num_brokers\"", "--brokers");
    TYPED.put("\"partitions\"", "--partitions");
    TYPED.put("\"retention_policies\"", "--retention-hours");
    TYPED.put("\"retention_bytes\"", "--retention-bytes");
    TYPED.put("\"segment_bytes\"", "--segment-bytes");
    TYPED.put("\"compression\"", "--compression");
    TYPED.put("\"cleanup_policy\"", "--cleanup-policy");
    TYPED.put("\"max_record_bytes\"", "--max-record-bytes");
    TYPED.put("\"timestamp_type\"", "--timestamp-type");
    TYPED.put("\"log_directory\"", "--log-directory");
    TYPED.put("\"kafka_port\"", "--kafka-port");
    TYPED.put("\"cluster\"", "--cluster");
  }

  private ServerWords() {}

  /** Returns the sentence with options and commands in place of fields and requests. */
  public static String asTyped(String sentence) {
    String typed = sentence;
    for (Map.Entry<String, String> word : TYPED.entrySet()) {
      typed = typed.replace(word.getKey(), word.getValue());
    }
    return typed;
  }
}
