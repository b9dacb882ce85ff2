/**
 * Histograms that the code keeps of its own work. Any thread adds to them, and takes no lock. They
 * know nothing of the program that reads them.
 */
@NullMarked
package io.ottla.platform.metrics;

import org.jspecify.annotations.NullMarked;
