"""Puts libmuster into the wheel, and its sources into the sdist.

PLATFORM is one of cmd/libmuster/platforms.txt, such as linux/arm64; the default is this machine.
"""

from __future__ import annotations

import os
import platform
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface

#: Where an sdist has the Go module.
SOURCES = "libmuster"


def this_platform() -> str:
    machine = {"x86_64": "amd64", "aarch64": "arm64"}.get(platform.machine(), platform.machine().lower())
    system = platform.system().lower()
    if system == "linux" and platform.libc_ver()[0] != "glibc":
        system = "musl"
    return f"{system}/{machine}"


def file_and_tag(module: Path, target: str) -> tuple[str, str]:
    """The name of the library on a platform, and the tag of its wheel."""
    for line in (module / "cmd/libmuster/platforms.txt").read_text().splitlines():
        name, file, tag, *_ = line.split()
        if name == target:
            return file, tag
    raise RuntimeError(f"muster has no library for {target}: see cmd/libmuster/platforms.txt for those it has")


def source_files(module: Path) -> list[Path]:
    """What build.sh needs of the Go module, on any platform."""
    own = "{{with .Module}}{{if .Main}}{{$.Dir}}{{end}}{{end}}"
    folders = {module / "cmd/libmuster/musl"}
    for system in "linux", "darwin", "windows":
        env = {**os.environ, "GOOS": system, "CGO_ENABLED": "1"}
        command = ["go", "list", "-deps", "-f", own, "./cmd/libmuster"]
        folders.update(map(Path, subprocess.check_output(command, cwd=module, env=env, text=True).splitlines()))
    files = [f for folder in folders for f in folder.iterdir() if f.is_file() and not f.name.endswith("_test.go")]
    return [module / "go.mod", module / "go.sum", module / "LICENSE.txt", *files]


class NativeLibrary(BuildHookInterface[Any]):
    out: tempfile.TemporaryDirectory[str] | None = None

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        if version == "editable":
            return
        if not shutil.which("go"):
            raise RuntimeError("building muster from its sources needs Go and a C compiler: or install a wheel")
        module = Path(self.root, SOURCES)
        module = (module if module.is_dir() else Path(self.root, "../..")).resolve()
        if self.target_name == "sdist":
            for file in source_files(module):
                build_data["force_include"][str(file)] = f"{SOURCES}/{file.relative_to(module)}"
        else:
            self.add_library(module, build_data)

    def add_library(self, module: Path, build_data: dict[str, Any]) -> None:
        target = os.environ.get("PLATFORM") or this_platform()
        file, tag = file_and_tag(module, target)
        self.out = tempfile.TemporaryDirectory()
        subprocess.run([module / "cmd/libmuster/build.sh", self.out.name, target], check=True)
        for name in file, "LICENSES.txt":
            build_data["force_include"][f"{self.out.name}/{name}"] = f"muster/{name}"
        build_data["pure_python"] = False
        build_data["tag"] = f"py3-none-{tag}"

    def finalize(self, version: str, build_data: dict[str, Any], artifact_path: str) -> None:
        if self.out:
            self.out.cleanup()
