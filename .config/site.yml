# The settings of the site, for Zensical. scripts/site adds the navigation from docs/README.md.
site_name: lockbench
use_directory_urls: false
theme:
  font: false
  features: [content.code.copy, navigation.sections, navigation.footer, search.highlight]
plugins:
  # Chinese has no spaces, so each of its characters is a word.
  - search: { separator: '[\s\-_,:!=\[\]()"`/，。、：；（）]+|\.(?!\d)|(?=[一-鿿])|(?<=[一-鿿])' }
markdown_extensions:
  - tables
  - pymdownx.highlight
  - pymdownx.superfences
  # The anchors of GitHub, in Chinese too.
  - toc: { permalink: true, slugify: !!python/object/apply:pymdownx.slugs.slugify { kwds: { case: lower } } }
