package io.ottla.server;

import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import javax.management.JMException;
import javax.management.ObjectName;

/**
 * Saves the loaded classes as a dynamic CDS archive (JEP 350), with which a checkout starts sooner.
 * The launcher names the file if it is missing or stale.
 *
 * <p>{@code -XX:+AutoCreateSharedArchive} is not suitable: it would silently delay any exit, also a
 * halt, and would keep the few classes of a failed start for good.
 */
final class ClassArchive {
  private ClassArchive() {}

  /** Pauses the JVM for seconds, so call it only after the server has stopped. Never throws. */
  static void saveIfRequested() {
    String file = System.getProperty("ottla.class.archive");
    if (file == null) {
      return;
    }
    System.err.println("ottla: saving the loaded classes for quicker starts (a few seconds)");
    System.setOut(new PrintStream(OutputStream.nullOutputStream())); // the JDK would mention jcmd
    try {
      ManagementFactory.getPlatformMBeanServer()
          .invoke(
              new ObjectName("com.sun.management:type=DiagnosticCommand"),
              "vmCds",
              new Object[] {new String[] {"dynamic_dump", '"' + file + '"'}},
              new String[] {String[].class.getName()});
    } catch (JMException | RuntimeException e) {
      System.err.println("ottla: the classes were not saved, which is harmless: " + e);
    }
  }
}
