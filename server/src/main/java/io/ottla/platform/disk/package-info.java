/**
 * Files as the log needs them. Everything that must survive a crash is written through {@link
 * io.ottla.platform.disk.Disk}. So a test can use a disk that forgets unforced changes. The
 * packages {@code log}, {@code replication} and {@code broker} call this one, from any thread.
 */
@NullMarked
package io.ottla.platform.disk;

import org.jspecify.annotations.NullMarked;
