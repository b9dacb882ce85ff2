/** The route that shows the nodes of the deployment. */
@NullMarked
package io.ottla.http.node;

import org.jspecify.annotations.NullMarked;
