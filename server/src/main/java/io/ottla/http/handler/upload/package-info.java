/**
 * Uploads: bodies of one event per line that are committed while they arrive. The connection's
 * thread commits the events ({@link io.ottla.http.handler.upload.PostEventLines}). A second virtual
 * thread reads and parses them ({@link io.ottla.http.handler.upload.LineReader}). {@link
 * io.ottla.http.handler.upload.UploadChunks} hands them over between the threads.
 */
@NullMarked
package io.ottla.http.handler.upload;

import org.jspecify.annotations.NullMarked;
