/**
 * The client side of HTTP/1.1, from Apache HttpCore, for webhooks and for forwarding between nodes.
 * It runs on the caller's thread, and depends on no other package.
 */
@NullMarked
package io.ottla.platform.http;

import org.jspecify.annotations.NullMarked;
