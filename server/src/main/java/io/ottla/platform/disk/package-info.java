/**
 * File system access with explicit durability. Data that must survive a crash is written through
 * {@link io.ottla.platform.disk.Disk}, so that tests can substitute a disk that drops changes that
 * were not fsynced. Any thread may call this package.
 */
@NullMarked
package io.ottla.platform.disk;

import org.jspecify.annotations.NullMarked;
