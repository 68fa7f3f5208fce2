"""import-time.py MODULE RUNS PREFIX DIRECTORY HOME: prints the seconds that starting Python and importing take.

PREFIX is a mounted image, and the others are copies of it. Each is bound to PREFIX in turn, so this needs its
own mount namespace. Before a cold run, the image and the imported files leave the page cache. Metadata stays.
"""

import json
import os
import subprocess
import sys
import time

LIST_FILES = """
import sys
for module in list(sys.modules.values()):
    print(getattr(getattr(module, "__spec__", None), "cached", None))
print(open("/proc/self/maps").read())
"""


def run(*argv: str) -> str:
    return subprocess.check_output(argv, text=True).strip()


def seconds(*argv: str) -> float:
    start = time.perf_counter()
    run(*argv)
    return time.perf_counter() - start


def evict(paths: list[str]) -> None:
    for path in paths:
        with open(path, "rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def main(module: str, runs: str, prefix: str, directory: str, home: str) -> None:
    python, code = (f"{prefix}/bin/python", "-I", "-c"), f"import {module}"
    used = set(run(*python, code + LIST_FILES).split())
    device = run("findmnt", "--noheadings", "--output=SOURCE", prefix)
    image = run("losetup", "--noheadings", "--output=BACK-FILE", device)
    files = [*(path for path in used if path.startswith(prefix) and os.path.isfile(path)), device, image]

    def measure(source: str) -> dict[str, float]:
        run("mount", "--bind", source, prefix)
        evict(files)
        result = {"cold": seconds(*python, code), "warm": seconds(*python, code)}
        run("umount", prefix)
        return result

    sources = {"image": prefix, "directory": directory, "home": home}
    print(json.dumps([{name: measure(source) for name, source in sources.items()} for _ in range(int(runs))]))


main(*sys.argv[1:])
