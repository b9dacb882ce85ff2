package io.ottla.cli;

import io.ottla.server.config.Setting;
import io.ottla.state.metadata.TopicSetting;
import io.ottla.testkit.stability.Surface;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads settings and metrics. The values of a server setting are those of its option of serve. */
final class ServerSurface {
  private static final Pattern METRIC_LEVEL = Pattern.compile("^\\[(\\w+)] ");

  private ServerSurface() {}

  static void addSetting(Surface surface, Setting<?> setting) {
    String subject = "setting " + setting.key();
    if (surface.declare(subject, Surface.levelIn(setting.stability().helpText()))) {
      surface.guarantee(subject, "defaults to " + setting.defaultText().orElse("nothing"));
    }
  }

  static void addTopicSetting(Surface surface, TopicSetting setting) {
    String subject = "topic setting " + setting.kafkaName();
    if (surface.declare(subject, Surface.levelIn(setting.stability().helpText()))) {
      surface.guarantee(subject, "is " + setting.type());
      surface.guarantee(subject, "defaults to \"" + setting.defaultText() + "\"");
    }
  }

  /** The set of labels is fixed, because a new label splits the series that queries select. */
  static void addMetric(
      Surface surface, String name, String type, String help, List<String> labels) {
    Matcher level = METRIC_LEVEL.matcher(help);
    String subject = "metric " + name;
    if (surface.declare(subject, level.find() ? level.group(1) : null)) {
      surface.guarantee(subject, "is a " + type);
      surface.guarantee(subject, "has the labels " + labels.stream().sorted().toList());
    }
  }
}
