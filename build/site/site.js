// Corrects two roles of Material for MkDocs for screen readers. Its `document$` emits when a page has loaded.
document$.subscribe(() => {
  document.querySelector('.md-search').setAttribute('aria-label', 'Search');
  document.querySelectorAll('.md-code__nav').forEach((buttons) => buttons.setAttribute('role', 'none'));
});
