/**
 * Passing requests on to the node that leads the deployment. A node that does not lead sends each
 * request to the leading node and copies its answer. There, the request is handled like any other.
 */
@NullMarked
package io.ottla.http.proxy;

import org.jspecify.annotations.NullMarked;
