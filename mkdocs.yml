# .ci/site builds it with the Javadoc; mkdocs serve previews the pages alone.
site_name: rafthttp
site_description: A Raft peer transport for the JVM that speaks etcd's wire format
docs_dir: !ENV [DOCS_DIR, docs]
site_dir: target/site
# So that the site can be read from disk too.
use_directory_urls: false

theme:
  name: material
  font: false
  icon:
    logo: material/lan
  features: [navigation.tabs, navigation.footer, content.code.copy]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
extra_css: [site.css]
hooks: [.ci/site-hooks.py]

markdown_extensions:
  - pymdownx.superfences
  - toc:
      permalink: true
      # The same anchors as on GitHub.
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}

validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

not_in_nav: |
  /adr/0*.md
  /javadoc/

nav:
  - Overview: index.md
  - Library:
      - guides/tutorial.md
      - guides/microraft.md
      - guides/service-operations.md
      - guides/library.md
      - guides/message-formats.md
      - guides/snapshots.md
      - guides/groups.md
  - Sidecar and relay:
      - guides/sidecar.md
      - guides/clients.md
      - guides/example-stores.md
      - guides/relay.md
  - Production:
      - guides/deployment.md
      - guides/tls.md
      - guides/networks.md
      - guides/operations.md
      - guides/troubleshooting.md
  - Testing a Raft:
      - guides/fault-testing.md
      - guides/safety-checker.md
      - guides/cluster-tests.md
  - What to expect:
      - design/guarantees.md
      - design/security.md
      - design/benchmarks.md
      - design/comparison.md
  - Reference:
      - reference/options.md
      - reference/http-api.md
      - reference/metrics.md
      - reference/compatibility.md
      - reference/glossary.md
  - Internals:
      - design/architecture.md
      - adr/README.md
      - design/jetty.md
      - reference/protocol.md
      - reference/session.md
      - design/development.md
