package org.apache.kafka.common.utils.internals;

import java.util.AbstractCollection;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The superclass of the keyed arrays in Kafka's requests and responses: a list, in which keys may
 * repeat. Not thread-safe.
 *
 * <p>Replaces Kafka's class of this name, a hash table that takes cubic time to grow if keys
 * collide. Clients choose the keys. Here, adding takes constant time, and a lookup takes linear
 * time. So a handler must not call {@link #find} for each element of a request.
 *
 * <p>The server's jar must therefore precede Kafka's on the class path. {@code
 * ReleasedKeyedCollectionTest} fails once the replacement is no longer needed.
 *
 * @param <E> the generated class of the elements
 */
public class ImplicitLinkedHashMultiCollection<E extends ImplicitLinkedHashCollection.Element>
    extends AbstractCollection<E> {
  private final List<E> elements;

  /** Creates an empty collection. */
  public ImplicitLinkedHashMultiCollection() {
    this(0);
  }

  /** Creates an empty collection with room for the given number of elements. */
  public ImplicitLinkedHashMultiCollection(int capacity) {
    elements = new ArrayList<>(capacity);
  }

  /** Creates a collection of the iterator's remaining elements. */
  public ImplicitLinkedHashMultiCollection(Iterator<E> source) {
    this(0);
    source.forEachRemaining(elements::add);
  }

  @Override
  public final boolean add(E element) {
    return elements.add(element);
  }

  /** Appends an element. */
  public final void mustAdd(E element) {
    elements.add(element);
  }

  /** Returns the first element that has the same key as the given one, or null. */
  public final @Nullable E find(E key) {
    for (E element : elements) {
      if (element.elementKeysAreEqual(key)) {
        return element;
      }
    }
    return null;
  }

  /** Returns all elements that have the same key as the given one. */
  public final List<E> findAll(E key) {
    return elements.stream().filter(element -> element.elementKeysAreEqual(key)).toList();
  }

  /** Returns a view of the elements, in insertion order. */
  public final List<E> valuesList() {
    return elements;
  }

  /**
   * Returns a copy of the distinct elements, in insertion order. Only Kafka's clients call this.
   */
  public final Set<E> valuesSet() {
    return new LinkedHashSet<>(elements);
  }

  @Override
  public final Iterator<E> iterator() {
    return elements.iterator();
  }

  @Override
  public final int size() {
    return elements.size();
  }

  @Override
  public final boolean equals(@Nullable Object other) {
    return other instanceof ImplicitLinkedHashMultiCollection<?> collection
        && elements.equals(collection.elements);
  }

  @Override
  public final int hashCode() {
    return elements.hashCode();
  }
}
