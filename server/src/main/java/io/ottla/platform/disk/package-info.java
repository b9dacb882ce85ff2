/**
 * Files as the log needs them. Everything that must survive a crash is written through {@link
 * io.ottla.platform.disk.Disk}. So a test can use a disk that forgets unforced changes. Any thread
 * may call this package.
 */
@NullMarked
package io.ottla.platform.disk;

import org.jspecify.annotations.NullMarked;
