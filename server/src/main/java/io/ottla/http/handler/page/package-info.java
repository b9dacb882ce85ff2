/**
 * Informational pages: the plain-text landing page with the server's status, the favicon, the
 * OpenAPI specification and the API reference. Used by the route table.
 */
@NullMarked
package io.ottla.http.handler.page;

import org.jspecify.annotations.NullMarked;
