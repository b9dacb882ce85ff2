package io.ottla.client.admin;

import io.ottla.client.Experimental;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One page of a list. It may be empty although more pages follow. Immutable.
 *
 * @param <T> the type of the items
 * @param items the items of this page
 * @param nextCursor the cursor of the next page; null on the last page
 */
@Experimental
public record Listing<T>(List<T> items, @Nullable String nextCursor) {}
