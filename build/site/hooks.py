"""Adapts MkDocs to pages that are written to be read in the repository, and that link to files outside the manual.

The site has the layout of the repository. It contains the manual and every file that can be reached from it.
"""

import os
import re
from pathlib import Path

from mkdocs.structure.files import File, Files

ROOT = Path(__file__).resolve().parents[2]
INDEX = "docs/README.md"
INTERNALS = "docs/internals/README.md"
LINK = re.compile(r"\]\(([\w./-]+)[#)]")
ENTRY = re.compile(r"^(?:- |\| )\[([^]]+)\]\(([\w./-]+\.md)\)", re.MULTILINE)
CODE_SPAN = re.compile(r"`[^`]*`")

CONSOLE = "console/src/main/resources/io/ottla/console"
ASSETS = [f"{CONSOLE}/logo.svg", f"{CONSOLE}/theme.css", "build/site/site.css", "build/site/site.js"]
LOCAL_SERVER = "http://localhost:8080"

LANGUAGES = {"js": "Node", "ts": "Node", "python": "Python", "java": "Java"}
PROGRAM = re.compile(rf"^```({'|'.join(LANGUAGES)})\n(?:(?!```).*\n)*```\n+", re.MULTILINE)
ADJACENT_PROGRAMS = re.compile(rf"(?:{PROGRAM.pattern}){{2,}}", re.MULTILINE)


def resolve(page, link):
    return os.path.normpath(os.path.join(os.path.dirname(page), link))


def entries(page, text):
    return [{title: resolve(page, link)} for title, link in ENTRY.findall(text)]


def on_config(config):
    """Derives the navigation from the headings and lists of the manual's index."""
    sections = [section.split("\n", 1) for section in (ROOT / INDEX).read_text().split("\n## ")[1:]]
    config.nav = [
        {"Introduction": "README.md"},
        {"All guides": INDEX},
        {"On your local server": [{"Console": f"{LOCAL_SERVER}/console"}, {"API reference": f"{LOCAL_SERVER}/docs"}]},
        *({heading: pages} for heading, text in sections if (pages := entries(INDEX, text))),
        {"Project": ["CHANGELOG.md", "SECURITY.md", "CONTRIBUTING.md", "ARCHITECTURE.md", "qa/README.md"]},
        {"Internals": [INTERNALS, *entries(INTERNALS, (ROOT / INTERNALS).read_text())]},
    ]


def on_files(files, config):
    """Leaves out a missing target, so that MkDocs reports the link to it."""
    paths, pending = set(), ["README.md", "SECURITY.md", *(str(page.relative_to(ROOT)) for page in (ROOT / "docs").rglob("*.md"))]
    while pending:
        path = pending.pop()
        if path not in paths and (ROOT / path).is_file():
            paths.add(path)
            if path.endswith(".md"):
                pending += [resolve(path, link) for link in LINK.findall((ROOT / path).read_text())]
    theme = [file for file in files if file.src_dir != config.docs_dir]
    assets = [File.generated(config, f"assets/{Path(path).name}", abs_src_path=str(ROOT / path)) for path in ASSETS]
    return Files(theme + assets + [File(path, str(ROOT), config.site_dir, config.use_directory_urls) for path in sorted(paths)])


def as_tabs(adjacent):
    """Makes a tab of each code block, if all have different languages. In the repository, they simply follow each other."""
    programs = [(LANGUAGES[program[1]], program[0]) for program in PROGRAM.finditer(adjacent[0])]
    if len(dict(programs)) < len(programs):
        return adjacent[0]
    return "".join(f"/// tab | {language}\n{block}///\n\n" for language, block in programs)


def on_page_markdown(markdown, page, **_):
    if page.file.src_uri.startswith(("docs/internals/", "docs/decisions/")):
        page.meta["search"] = {"boost": 0.1}  # guides come first
    markdown = ADJACENT_PROGRAMS.sub(as_tabs, markdown)
    # In a table, GitHub requires a backslash before a bar within code. Python-Markdown would show it.
    return re.sub(r"(?m)^\|.*", lambda row: CODE_SPAN.sub(lambda code: code[0].replace("\\|", "|"), row[0]), markdown)
