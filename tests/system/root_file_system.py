"""Debian 12 as debootstrap makes it, with the packages of this build in /packages.

Needs root, debootstrap and a mirror (DEBIAN_MIRROR names another than debootstrap's own)."""

import contextlib
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

import server

LIMIT = 1800  # seconds for what downloads
ENVIRONMENT = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root", "DEBIAN_FRONTEND": "noninteractive", "LC_ALL": "C.UTF-8"}
INSTALL = "apt-get install --yes --quiet --no-install-recommends"
TOML = "/etc/switchyard/plugins.toml"
CLIENT = server.BINARY.parent / "interop_catalog"  # in Go; it fails by itself when a value is not what it set


def run(*command, expected=0, **options):
    """Standard output; where another exit code than 0 is expected, standard error."""
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True, timeout=LIMIT, **options)
    if done.returncode != expected:
        raise AssertionError(f"{' '.join(map(str, command))}: exit code {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stderr if expected else done.stdout


class RootFileSystem:
    """It is removed when the tests of the module have ended."""

    def __init__(self):
        if not server.SOAK:
            raise unittest.SkipTest("make soak: takes minutes, and downloads")
        self.path = pathlib.Path(unittest.enterModuleContext(tempfile.TemporaryDirectory(prefix="sy-root-")), "root")
        made = self.path.with_name("packages")
        run("cpack", "--config", pathlib.Path(os.environ["SWITCHYARD_BUILD"]) / "CPackConfig.cmake", "-B", made)
        run("debootstrap", "--variant=minbase", "bookworm", self.path, *filter(None, [os.environ.get("DEBIAN_MIRROR")]))
        for name in ("etc/apt/apt.conf.d", "usr/local/share/ca-certificates"):  # how this machine reaches the mirror
            if pathlib.Path("/", name).is_dir():
                shutil.copytree(pathlib.Path("/", name), self.path / name, dirs_exist_ok=True)
        (self.path / "packages").mkdir()
        self.packages = [shutil.copy(package, self.path / "packages") for package in sorted(made.glob("*.deb"))]
        self.shell("apt-get update --quiet")

    def command(self, line):
        """What runs a `line` of shell in it. Nothing is mounted that others would see."""
        return ["unshare", "--mount-proc", "--root", self.path, "sh", "-ec", line]

    def shell(self, line):
        proxies = {key: os.environ[key] for key in ("http_proxy", "https_proxy") if key in os.environ}
        return run(*self.command(line), env=ENVIRONMENT | proxies)

    def processes(self):
        """The names of those whose root it is."""
        names = []
        for process in pathlib.Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if (process / "root").samefile(self.path):
                    names.append((process / "comm").read_text().strip())
        return names
