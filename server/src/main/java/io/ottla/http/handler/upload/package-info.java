/**
 * Streaming uploads: request bodies with one event per line, committed while they are still being
 * received. A virtual thread reads and parses the lines ({@link
 * io.ottla.http.handler.upload.LineReader}), and the request's thread commits the events ({@link
 * io.ottla.http.handler.upload.PostEventLines}). {@link io.ottla.http.handler.upload.UploadChunks}
 * is the bounded buffer between the two threads.
 */
@NullMarked
package io.ottla.http.handler.upload;

import org.jspecify.annotations.NullMarked;
