/** Keeps a keyboard user's place when the focused element is removed or disabled, as a row's button is after its action. */

/** Moves the focus to the nearest remaining ancestor within the view whenever it would otherwise fall to the body. */
export function keepFocus(root) {
  let path = [];
  root.addEventListener('focusin', (event) => (path = event.composedPath()));
  root.addEventListener('pointerdown', () => (path = []));
  const restore = () => {
    const [last] = path;
    if (last && (last.isConnected ? last.disabled : document.activeElement === document.body)) {
      const ancestor = path.slice(1).find((each) => each.isConnected && each.closest?.('main'));
      if (ancestor && !ancestor.hasAttribute('tabindex')) {
        ancestor.tabIndex = -1;
      }
      ancestor?.focus({ preventScroll: true });
    }
  };
  new MutationObserver(restore).observe(root, { subtree: true, childList: true, attributeFilter: ['disabled'] });
}
