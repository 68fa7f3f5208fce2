"""For tests: writes and runs report.ipynb, which has what makes an export difficult."""

import nbformat
from nbclient import NotebookClient
from nbformat.v4 import new_code_cell, new_markdown_cell, new_notebook

TEXT = r"""# Größenmessung
[Results](#Results), [nowhere](#missing), me@example.org, #hash, 5 < 6, <b>bold</b> and <i>an open tag

Łódź, Ελληνικά, Русский, 中文, 日本語, 한국어, العربية, हिन्दी, ไทย, ✓ 🙂

$\newcommand{\R}{\mathbb{R}}$ For $ x \in \R $ and $\alpha < \beta$:
$$\int_0^\infty e^{-x^2}\,dx = \frac{\sqrt{\pi}}{2}$$

\begin{align}
\nabla \cdot \vec{E} &= \frac{\rho}{\varepsilon_0} \\
A &= \begin{pmatrix} 1 & 2 \\ 3 & 4 \end{pmatrix}
\end{align}

An unknown command: $\nosuchcommand{x}$

## Results
| Probe | $\mu$ |
| --- | ---: |
| α | 1.5 |

![remote](https://example.invalid/a.png) ![gone](gone.png) <img src="dot plot.png" width="60">
"""
PLOT = """import matplotlib.pyplot as plt, numpy as np, pandas as pd
x = np.linspace(0, 6, 100)
plt.figure(figsize=(9, 2.5)); plt.plot(x, np.sin(x)); plt.title(r"Größe $\\sin x$")
plt.savefig("dot plot.png")"""
CELLS = [
    PLOT,
    "%config InlineBackend.figure_formats = ['svg']\nplt.figure(figsize=(4, 2)); plt.bar(['a', 'b'], [1, 2]);",
    "pd.DataFrame({'Stadt': ['Köln', '東京'], 'n': [1, 2]})",
    "pd.DataFrame(np.random.rand(3, 16))",
    "from IPython.display import Math\nMath(r'\\sum_{k=1}^n k^2')",
    "print('0%\\r100% ```', 'x' * 200)",
    "import ipywidgets\nipywidgets.IntSlider()",
    "1 / 0",
]

notebook = new_notebook(cells=[new_markdown_cell(TEXT), *map(new_code_cell, CELLS)])
NotebookClient(notebook, kernel_name="python3", allow_errors=True, startup_timeout=300).execute()
nbformat.write(notebook, "report.ipynb")
