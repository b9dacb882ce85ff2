# The manual as a static site. qa/checks/site builds it.
site_name: Ottla
docs_dir: ../../docs
site_dir: ../../target/site
hooks: [hooks.py]
strict: true

validation:
  links:
    not_found: warn
    anchors: warn
    absolute_links: warn
    unrecognized_links: warn
  nav:
    omitted_files: warn
not_in_nav: |
  /examples/
  /docs/decisions/0*

theme:
  name: material
  font: false # it would be loaded from another host
  logo: assets/logo.svg
  favicon: assets/logo.svg
  features: [content.code.copy, content.tabs.link, navigation.footer, navigation.sections, search.highlight]
  palette:
    - {media: '(prefers-color-scheme: light)', scheme: default, primary: custom, accent: custom}
    - {media: '(prefers-color-scheme: dark)', scheme: slate, primary: custom, accent: custom}

# hooks.py adds the assets.
extra_css: [assets/theme.css, assets/site.css]
extra_javascript: [assets/site.js]

# These make a page look as it does on GitHub, and give its headings the same anchors.
markdown_extensions:
  - mdx_truly_sane_lists
  - pymdownx.superfences
  - pymdownx.blocks.tab: {alternate_style: true} # for the tabs that hooks.py inserts
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}
