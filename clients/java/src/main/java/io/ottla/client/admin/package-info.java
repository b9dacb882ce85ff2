/** The admin client, {@link io.ottla.client.admin.OttlaAdmin}, and its request and result types. */
@NullMarked
package io.ottla.client.admin;

import org.jspecify.annotations.NullMarked;
