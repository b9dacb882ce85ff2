/**
 * Informational pages: the plain-text landing page with the server's status, the favicon and the
 * OpenAPI specification. Used by the route table.
 */
@NullMarked
package io.ottla.http.handler.page;

import org.jspecify.annotations.NullMarked;
