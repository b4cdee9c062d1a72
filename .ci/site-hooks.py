"""MkDocs hooks that make links to source files work on the site.

A page links to a source file by its relative path, which works in a checkout and on GitHub. The site contains only
docs/, so these hooks add a page for each linked file, and point the link there. A missing file fails the build.
"""

import re
from pathlib import Path

from mkdocs.exceptions import PluginError
from mkdocs.structure.files import File, InclusionLevel

CHECKOUT = Path(__file__).resolve().parent.parent
# An inline link or a link definition that leaves docs/ from one of its subdirectories.
SOURCE_LINK = re.compile(r"(\]\(|\]: )\.\./\.\./([^\s)]+)")


def on_files(files, config):
    links = {path: page.src_uri
             for page in files.documentation_pages() for _, path in SOURCE_LINK.findall(page.content_string)}
    for path, page in links.items():
        source = CHECKOUT / path
        if not source.is_file():
            raise PluginError(f"{page} links to {path}, which is not a file")
        content = (f"---\nsearch:\n  exclude: true\nhide: [navigation, toc]\n---\n# {source.name}\n\n`{path}`\n\n"
                   f"````{source.suffix[1:]}\n{source.read_text(encoding='utf-8')}````\n")
        files.append(File.generated(config, f"source/{path}.md", content=content, inclusion=InclusionLevel.NOT_IN_NAV))


def on_page_markdown(markdown, **_):
    return SOURCE_LINK.sub(r"\1../source/\2.md", markdown)
