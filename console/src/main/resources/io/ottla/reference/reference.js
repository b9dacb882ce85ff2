/** Renders the API reference with Scalar. URLs are relative to this page, so it works behind a proxy that adds a path prefix. */

const FIRST_SECTION = {
  name: 'The five requests',
  description: 'Create a cluster and a topic, publish, and read. Then commit, with the `consumer_id` that the read returned.',
};

const FIRST_OPERATIONS = ['createCluster', 'createTopic', 'publish', 'read', 'commitOffsets'];

/** Adds Scalar's marker to each schema without a `type`. Scalar misses some of them, and then warns that the document is invalid. */
function markUntyped(schema) {
  if (!schema.type && !schema.$ref) {
    schema.__scalar_ = '';
  }
  [...Object.values(schema.properties ?? {}), ...(schema.oneOf ?? []), ...(schema.anyOf ?? [])].forEach(markUntyped);
}

/** Shows each `x-stability`: as a badge on an operation, and in the description of a parameter or field. */
function showStability(node) {
  const level = node['x-stability'];
  if (level && node.operationId) {
    node['x-badges'] = [{ name: level, position: 'before' }];
  } else if (level) {
    node.description = `**Stability: ${level}.** ${node.description ?? ''}`;
  }
  Object.values(node).filter((child) => child instanceof Object).forEach(showStability);
}

/** Corrections of the faults that axe-core finds in Scalar's markup, by selector. A corrected element no longer matches its selector. */
const ARIA_CORRECTIONS = {
  'aside[role=navigation], button[role=search]': (element) => element.removeAttribute('role'),
  'button[aria-selected]:not([role])': (button) => Object.assign(button, { ariaCurrent: button.ariaSelected, ariaSelected: null }),
  '.client-libraries__select:not([role])': (button) => Object.assign(button, { role: 'tab', ariaLabel: 'More languages' }),
  ':is(.code-copy, .scalar-code-copy):not([aria-label])': (button) => button.setAttribute('aria-label', 'Copy'),
  'button div.selected-content-type[tabindex]': (label) => label.removeAttribute('tabindex'),
  'button.parameter-item-trigger button': (menu) => menu.closest('.parameter-item-trigger').after(menu), // of the content types
  'ul.endpoints:not([tabindex])': (list) => list.setAttribute('tabindex', '0'),
};

function correctAria() {
  for (const [selector, correct] of Object.entries(ARIA_CORRECTIONS)) {
    document.querySelectorAll(selector).forEach(correct);
  }
}

const api = await (await fetch('docs/openapi.json')).json();

// The section is added here, because a generator would turn a second tag in the document into a duplicate class.
api.tags.unshift(FIRST_SECTION);
for (const operation of Object.values(api.paths).flatMap(Object.values)) {
  if (FIRST_OPERATIONS.includes(operation.operationId)) {
    operation.tags.unshift(FIRST_SECTION.name);
  }
  // Scalar omits optional parameters from samples and tried requests, unless their example is enabled.
  for (const parameter of operation.parameters ?? []) {
    if ('example' in parameter && !parameter.required) {
      parameter.examples = { default: { value: parameter.example, 'x-disabled': false } };
      delete parameter.example;
    }
  }
}
Object.values(api.components.schemas).forEach(markUntyped);
showStability(api);
api.servers = [{ url: new URL('.', location.href).href.slice(0, -1) }];

// Scalar renders each section when it comes into view.
new MutationObserver(correctAria).observe(document.body, { subtree: true, childList: true, attributeFilter: ['aria-selected'] });

Scalar.createApiReference('#app', {
  content: api,
  defaultHttpClient: { targetKey: 'shell', clientKey: 'curl' },
  documentDownloadType: 'none',
  orderSchemaPropertiesBy: 'preserve',
  // As in the console, the colours are those of theme.css, and follow the system's setting.
  theme: 'none',
  hideDarkModeToggle: true,
  // These features use Scalar's own servers.
  withDefaultFonts: false,
  telemetry: false,
  agent: { disabled: true },
  mcp: { disabled: true },
  hideClientButton: true,
  showDeveloperTools: 'never',
});
