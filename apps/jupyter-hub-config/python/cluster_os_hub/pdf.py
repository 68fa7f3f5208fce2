"""nbconvert's format "pdf" without TeX: the notebook becomes plain HTML, which pandoc and Typst typeset."""

import re
import subprocess
import sys
import tempfile
from base64 import b64encode
from html import escape
from pathlib import Path
from typing import Any

from bs4 import BeautifulSoup
from nbconvert.exporters import Exporter
from nbconvert.filters import strip_ansi
from nbconvert.filters.markdown_mistune import IPythonRenderer, MarkdownWithMath
from traitlets import default

PANDOC, TYPST = (Path(sys.prefix, "bin", name) for name in ("pandoc", "typst"))
SECONDS = 600
DEFINITION = re.compile(r"\\(?:(?:re)?newcommand|DeclareMathOperator)\*?\s*\{?\\\w+\}?(?:\[\d\])?\s*\{")


class Renderer(IPythonRenderer):
    """Writes formulas as pandoc reads them, each after the macros that earlier ones have defined."""

    macros = ""

    def formula(self, tex: str, mode: str) -> str:
        html = f'<script type="math/tex{mode}">{self.macros}{tex.replace("</", "< /")}</script>'
        for match in DEFINITION.finditer(tex):
            ends = (at + 1 for at in range(match.end(), len(tex)) if tex[at] == "}")
            bodies = (tex[match.start() : end] for end in ends)
            self.macros += next((body for body in bodies if body.count("{") == body.count("}")), "")
        return html

    def inline_math(self, body: str) -> str:
        return self.formula(body, "")

    def block_math(self, body: str) -> str:
        return self.formula(body, "; mode=display")

    def latex_environment(self, name: str, body: str) -> str:
        return self.block_math(f"\\begin{{{name}}}{body}\\end{{{name}}}")

    def image(self, text: str, url: str, title: str | None = None) -> str:
        is_lost = url.startswith("attachment:") and url.partition(":")[2] not in self.attachments
        return text if is_lost else str(super().image(text, url, title))

    def block_code(self, code: str, info: str | None = None) -> str:
        return preformatted(code.rstrip("\n"), info or "text")


def preformatted(text: str, language: str = "") -> str:
    # A progress bar overwrites its line.
    shown = re.sub(r"(?m)^.*\r(?=.)", "", strip_ansi(text).replace("\r\n", "\n"))
    return f'<pre class="{escape(language)}"><code>{escape(shown.rstrip())}</code></pre>'


def printable(html: str) -> str:
    """Closes open tags, and removes what would need the network or stop Typst."""
    soup = BeautifulSoup(html, "html.parser")
    for tag in soup.select('iframe, style, script:not([type^="math/tex"])'):
        tag.decompose()
    for tag in soup.select('img[src*="://"], img[src^="//"]'):
        tag.replace_with(f"[{tag.get('alt') or tag['src']}]")
    for tag in soup.select('a[href^="#"], a[href=""], a:not([href])'):
        tag.unwrap()
    return str(soup) if soup.get_text().strip() or soup.select("img, svg, script, hr") else ""


def output_html(output: Any, markdown: MarkdownWithMath) -> str:
    if output.output_type in ("stream", "error"):
        return preformatted(output.get("text") or "\n".join(output.get("traceback", [])))
    data = output.data
    for kind in ("image/svg+xml", "image/png", "image/jpeg", "image/gif"):
        if kind in data:
            encoded = b64encode(data[kind].encode()).decode() if "xml" in kind else data[kind]
            return f'<p><img src="data:{kind};base64,{"".join(encoded.split())}"></p>'
    source = data.get("text/latex") or data.get("text/markdown")
    html = markdown.render(source) if source else data.get("text/html", "")
    return printable(html) or preformatted(data.get("text/plain", ""))


def notebook_html(notebook: Any) -> str:
    renderer = Renderer(escape=False, exclude_anchor_links=True)
    markdown = MarkdownWithMath(renderer=renderer)
    language = notebook.metadata.get("language_info", {}).get("name", "python")
    parts = []
    for cell in notebook.cells:
        renderer.attachments = cell.get("attachments", {})
        if cell.cell_type == "markdown":
            parts.append(printable(markdown.render(cell.source)))
        elif cell.source.strip():
            parts.append(preformatted(cell.source, language if cell.cell_type == "code" else ""))
        parts += [output_html(output, markdown) for output in cell.get("outputs", [])]
    return "\n".join(parts)


def typeset(html: str, directory: str) -> bytes:
    """Images are relative to `directory`, which may be read-only."""
    command = [
        *(str(PANDOC), "--from=html", "--to=typst", f"--pdf-engine={TYPST}", "--output=out.pdf"),
        *("--pdf-engine-opt=--root=/", "--variable=papersize:a4"),
        f"--resource-path={Path(directory).absolute()}",
        f"--include-in-header={Path(__file__).with_name('templates') / 'pdf.typ'}",
    ]
    with tempfile.TemporaryDirectory() as scratch:
        result = subprocess.run(
            command, input=html.encode(), cwd=scratch, capture_output=True, timeout=SECONDS
        )
        if result.returncode != 0:
            reason = result.stderr.decode(errors="replace")[-2000:]
            raise RuntimeError(f"Cannot typeset the PDF. Export as HTML, and print that. {reason}")
        return Path(scratch, "out.pdf").read_bytes()


class PDFExporter(Exporter):
    export_from_notebook = "PDF"
    output_mimetype = "application/pdf"

    @default("enabled")
    def _is_installed(self) -> bool:
        return TYPST.exists()

    @default("file_extension")
    def _extension(self) -> str:
        return ".pdf"

    def from_notebook_node(self, nb: Any, resources: Any = None, **options: Any) -> tuple[bytes, Any]:
        notebook, resources = super().from_notebook_node(nb, resources, **options)
        return typeset(notebook_html(notebook), resources["metadata"].get("path") or "."), resources
