"""Writes NOTICE and licenses/ for the NuGet packages and runtime packs of restored projects. Fails if a license is unknown.

usage: collect.py OUTPUT_DIRECTORY PROJECT_ASSETS_JSON...
"""

from __future__ import annotations

import configparser
import json
import re
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from fnmatch import fnmatchcase
from pathlib import Path
from xml.etree import ElementTree

HERE = Path(__file__).parent
BUILD_TOOL = re.compile(r"Analyzers$|\.ILLink\.|\.ILCompiler|\.Crossgen2|\.Sdk\.WebAssembly\.|\.App\.Ref$|\.WindowsDesktop\.", re.IGNORECASE)
LEGAL_FILE = re.compile(r"(licen[cs]e|copying|notice|third-?party-?notices)[^.]*(\.txt|\.md)?", re.IGNORECASE)
NATIVE_LIBRARY = re.compile(r"runtimes/[^/]+/native/")
HEADER = """Barnabas
Copyright The Barnabas authors
Licensed under the Apache License, Version 2.0. See the file LICENSE.

Barnabas includes the following third-party components. Each entry names the files that contain its full license text and notices.
"""


class UnknownLicenseError(Exception):
    """A package whose terms cannot be determined."""


@dataclass(frozen=True)
class Component:
    name: str
    version: str
    license: str
    notice: str
    files: dict[str, bytes]


def find_packages(assets_file: Path) -> Iterator[Path]:
    """Yields the directories of a project's packages, including the runtime packs and excluding build tools."""
    assets = json.loads(assets_file.read_bytes())
    packages = [key.split("/") for key, library in assets["libraries"].items() if library["type"] == "package"]
    for framework in assets["project"]["frameworks"].values():
        packages += [[pack["name"], pack["version"].strip("[]").split(",")[0]] for pack in framework.get("downloadDependencies", [])]
    for name, version in packages:
        if BUILD_TOOL.search(name):
            continue
        candidates = (Path(cache, name.lower(), version.lower()) for cache in assets["packageFolders"])
        directory = next(filter(Path.is_dir, candidates), None)
        if directory is None:
            raise UnknownLicenseError(f"{name} {version} is not in the NuGet cache")
        yield directory


def read_standard_text(name: str, license_id: str, notice: str) -> bytes:
    path = HERE / "texts" / f"{license_id}.txt"
    if not path.is_file():
        raise UnknownLicenseError(f"{name} has an unknown license ({license_id or 'no SPDX identifier'})")
    return f"{notice}\n\n{path.read_text('utf-8').replace('{NAME}', name.upper())}".encode()


def read_components(directory: Path, supplements: configparser.ConfigParser) -> Iterator[Component]:
    """Yields a package, then the third-party works that are embedded in it."""
    nuspec = ElementTree.parse(next(directory.glob("*.nuspec")))

    def field(path: str) -> str:
        return nuspec.findtext("{*}metadata/{*}" + path, "").strip()

    name = field("id")
    supplement = next((dict(supplements[section]) for section in supplements if fnmatchcase(name, section)), {})
    embedded = [supplements[section] for section in supplements if name in supplements[section].get("in", "").split()]
    license_id = field("license[@type='expression']") or supplement.get("license", "")
    notice = supplement.get("notice") or field("copyright") or f"Copyright {field('authors')}"
    standard_text = read_standard_text(name, license_id, notice)

    paths = sorted(path.relative_to(directory).as_posix() for path in directory.rglob("*") if path.is_file())
    declared = field("license[@type='file']").replace("\\", "/")
    files = {path: (directory / path).read_bytes() for path in paths if path == declared or LEGAL_FILE.fullmatch(Path(path).name)}
    if any(map(NATIVE_LIBRARY.match, paths)) and not embedded and not any("notice" in path.lower() for path in files):
        raise UnknownLicenseError(f"{name} contains a native library with an unknown license")
    if not any(path == declared or path.lower().startswith("licen") for path in files):
        files = {"LICENSE.txt": standard_text, **files}
    yield Component(name, field("version"), license_id, notice, files)

    for work in embedded:
        text = read_standard_text(work.name, work["license"], work["notice"])
        yield Component(work.name, f"(in {name})", work["license"], work["notice"], {"LICENSE.txt": text})


def write_notice(output: Path, components: list[Component]) -> None:
    # Dozens of .NET packages have identical files, so each distinct text is stored once.
    stored: dict[bytes, str] = {}
    entries = [HEADER]
    for component in components:
        lines = component.notice.splitlines()
        directory = re.sub(r"[^\w.]+", "-", f"{component.name} {component.version}").strip("-.")
        for name, text in component.files.items():
            lines.append(stored.setdefault(text, f"licenses/{directory}/{name}"))
        entries.append(f"{component.name} {component.version}: {component.license}\n" + "".join(f"  {line}\n" for line in lines))
    for text, path in stored.items():
        (output / path).parent.mkdir(parents=True, exist_ok=True)
        (output / path).write_bytes(text)
    (output / "NOTICE").write_text("\n".join(entries), "utf-8")


def main() -> None:
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    supplements = configparser.ConfigParser(interpolation=None)
    supplements.read_string((HERE / "supplements.ini").read_text("utf-8"))
    try:
        directories = sorted({directory for assets_file in sys.argv[2:] for directory in find_packages(Path(assets_file))})
        components = [component for directory in directories for component in read_components(directory, supplements)]
    except UnknownLicenseError as error:
        sys.exit(f"{error}. See tools/licenses/supplements.ini.")
    write_notice(Path(sys.argv[1]), components)


if __name__ == "__main__":
    main()
