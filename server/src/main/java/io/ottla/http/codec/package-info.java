/**
 * The forms in which events and their fields are sent: bodies of {@code POST /events}, lines of
 * uploads, and events in answers. The routes call these classes on the threads of their requests.
 */
@NullMarked
package io.ottla.http.codec;

import org.jspecify.annotations.NullMarked;
