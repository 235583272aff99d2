"""The links of the manual as a book.

Without arguments, this is a preprocessor of mdBook. The pages link to folders, to sources and to pages that `SUMMARY.md` leaves out.
Such a link then leads to the repository: to the commit on GitHub in a workflow, and else to the clone.

`book.py check DIR` lists the broken links of a built book.
"""

import json
import os
import re
import sys
from collections.abc import Iterator
from html.parser import HTMLParser
from pathlib import Path
from typing import Any
from urllib.parse import unquote, urlsplit

ROOT = Path(__file__).resolve().parent.parent
DOCS = ROOT / "docs"
# Code comes first, so that `a[i](x)` stays as it is.
CODE_OR_LINK = re.compile(
    r"```.*?```|`[^`\n]*`|\]\((?P<path>[^)#:\s]+)(?P<anchor>#[^)\s]*)?\)", re.DOTALL
)


def chapters(items: list[Any]) -> Iterator[dict[str, Any]]:
    for item in items:
        if isinstance(item, dict) and "Chapter" in item:
            yield item["Chapter"]
            yield from chapters(item["Chapter"]["sub_items"])


def repository() -> str:
    if "GITHUB_REPOSITORY" not in os.environ:
        return ROOT.as_uri()
    return "{GITHUB_SERVER_URL}/{GITHUB_REPOSITORY}/blob/{GITHUB_SHA}".format_map(
        os.environ
    )


def relinked(text: str, page: Path, pages: set[Path]) -> str:
    def link(found: re.Match[str]) -> str:
        if found["path"] is None:
            return found[0]
        target = (page.parent / found["path"]).resolve()
        target = target / "README.md" if target / "README.md" in pages else target
        if target in pages:
            # mdBook renames such a page, but not the links to it.
            address = os.path.relpath(target, page.parent).replace(
                "README.md", "index.md"
            )
        elif (
            target.is_relative_to(DOCS) and target.is_file() and target.suffix != ".md"
        ):
            address = found["path"]
        else:
            address = f"{repository()}/{target.relative_to(ROOT)}"
        return f"]({address}{found['anchor'] or ''})"

    return CODE_OR_LINK.sub(link, text)


def preprocess() -> None:
    _, book = json.load(sys.stdin)
    pages = {
        DOCS / chapter["path"]: chapter
        for chapter in chapters(book["items"])
        if chapter["path"]
    }
    for page, chapter in pages.items():
        chapter["content"] = relinked(chapter["content"], page, set(pages))
    json.dump(book, sys.stdout)


class Page(HTMLParser):
    def __init__(self, path: Path) -> None:
        super().__init__()
        self.anchors = {""}
        self.links: list[str] = []
        self.feed(path.read_text())

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.anchors.update(value for name, value in attrs if name == "id" and value)
        self.links.extend(
            value
            for name, value in attrs
            if name in ("href", "src") and value and tag != "base"
        )


def broken_links(book: Path) -> Iterator[str]:
    """The test `documents` checks the links to the repository."""
    pages = {path: Page(path) for path in book.resolve().rglob("*.html")}
    for path, page in pages.items():
        for link in filter(lambda link: not link.scheme, map(urlsplit, page.links)):
            target = (path.parent / unquote(link.path)).resolve() if link.path else path
            if not target.is_file() or (
                target in pages and unquote(link.fragment) not in pages[target].anchors
            ):
                yield f"{path}: {link.geturl()}"


if __name__ == "__main__":
    match sys.argv[1:]:
        case []:
            preprocess()
        case ["supports", _]:
            pass
        case ["check", folder]:
            sys.exit("\n".join(broken_links(Path(folder))) or 0)
        case _:
            sys.exit(__doc__)
