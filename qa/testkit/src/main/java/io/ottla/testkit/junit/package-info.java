/**
 * Settings and progress output that all test runs share. Only JUnit loads these classes: as
 * services, or by a name in {@code junit-platform.properties}.
 */
@NullMarked
package io.ottla.testkit.junit;

import org.jspecify.annotations.NullMarked;
