"""A server as a child process: its log, what it costs (/proc), and its end."""

import contextlib
import ctypes
import fcntl
import os
import pathlib
import re
import resource
import signal
import subprocess
import termios
import threading
import time
import unittest

START = 60.0  # seconds until a server, even an instrumented one, has said what is waited for
PTRACE_DETACH, PTRACE_SEIZE, PTRACE_INTERRUPT = 17, 0x4206, 0x4207
TICK = os.sysconf("SC_CLK_TCK")
# Of a sanitizer, or of the server itself (host/crash/stray_close.hpp, host/services/breach.hpp).
FAULT_REPORT = re.compile(r"(ERROR|WARNING): (Address|Thread|Leak|UndefinedBehavior)Sanitizer|runtime error:|closed what was not open|breaks the ABI")


class Process:
    """Runs `command`; its standard error (and output) is the log, read as it comes."""

    def __init__(self, command, descriptors=None, **options):
        self.command, self.most_descriptors, self.options = [str(word) for word in command], descriptors, options
        self.news = threading.Condition()
        self.launch()

    def launch(self):
        """Runs the command, also once more after its end; the log begins anew."""
        limits = (lambda: resource.setrlimit(resource.RLIMIT_NOFILE, self.most_descriptors)) if self.most_descriptors else None
        self.lines = []
        self.child = subprocess.Popen(
            self.command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, text=True, errors="replace", preexec_fn=limits, **self.options,
        )  # fmt: skip
        self.pid = self.child.pid
        self.reader = threading.Thread(target=self._read, daemon=True)
        self.reader.start()

    def _read(self):
        for line in self.child.stdout:
            with self.news:
                self.lines.append(line.rstrip("\n"))
                self.news.notify_all()
        with self.news:
            self.lines.append(None)  # the end
            self.news.notify_all()

    @property
    def log(self):
        with self.news:
            return "\n".join(line for line in self.lines if line is not None)

    def wait_for_line(self, pattern, since=0, limit=START):
        """The match of the first line from number `since` on that `pattern` is found in."""
        deadline = time.monotonic() + limit
        number = since
        with self.news:
            while True:
                for line in self.lines[number:]:
                    if line is None:
                        raise AssertionError(f"ended before the line /{pattern}/\n" + "\n".join(self.lines[:-1]))
                    found = re.search(pattern, line)
                    if found:
                        return found
                number = len(self.lines)
                if not self.news.wait(deadline - time.monotonic()):
                    raise AssertionError(f"no line /{pattern}/ in {limit} s\n" + "\n".join(self.lines))

    @contextlib.contextmanager
    def unread(self):
        """Meanwhile the pipe of its log is full, and nobody reads it."""
        with self.news, open(f"/proc/{self.pid}/fd/2", "wb", buffering=0) as pipe:
            os.set_blocking(pipe.fileno(), False)
            pipe.write(b"\n")  # with which the reader comes to wait for `news`
            settles(lambda: not any(fcntl.ioctl(pipe, termios.FIONREAD, bytes(4))), limit=1)
            while pipe.write(b"." * 4095 + b"\n"):
                pass
            yield

    def proc(self, name):
        return pathlib.Path(f"/proc/{self.pid}/{name}").read_text()

    def cpu(self):
        return processor_time(self.pid)

    def scheduled(self):
        """The same to the nanosecond, of the threads that run now."""
        return sum(int(thread.joinpath("schedstat").read_text().split()[0]) for thread in pathlib.Path(f"/proc/{self.pid}/task").iterdir()) / 1e9

    def descriptors(self):
        return len(os.listdir(f"/proc/{self.pid}/fd"))

    def memory(self, what="Rss"):
        """KiB: Rss, Pss, Anonymous, as in smaps_rollup."""
        return int(re.search(rf"^{what}:\s+(\d+) kB", self.proc("smaps_rollup"), re.M)[1])

    def limit_descriptors(self, soft):
        """Changes the limit of the running process; (soft, hard) before."""
        hard = resource.prlimit(self.pid, resource.RLIMIT_NOFILE)[1]
        return resource.prlimit(self.pid, resource.RLIMIT_NOFILE, (soft, hard))

    def signal(self, number):
        os.kill(self.pid, number)

    def wait(self, limit=START):
        """The exit code, when the process has ended by itself within `limit` seconds."""
        code = self.child.wait(limit)
        self.reader.join(limit)
        self.child.stdout.close()
        return code

    def stop(self, expected=0, limit=START):
        """SIGTERM, and the exit code it must end with. A FAULT_REPORT fails as well."""
        if self.child.poll() is None:
            self.signal(signal.SIGTERM)
        try:
            code = self.wait(limit)
        except subprocess.TimeoutExpired:
            self.kill()
            raise AssertionError(f"still running {limit} s after SIGTERM\n{self.log}") from None
        if code != expected or FAULT_REPORT.search(self.log):
            raise AssertionError(f"exit code {code}, not {expected}\n{self.log}")

    def kill(self):
        with contextlib.suppress(ProcessLookupError):
            self.child.kill()
        self.wait()


def processor_time(pid):
    """Seconds, of all threads, user and system."""
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / TICK


def freeze(pid):
    """SIGSTOP, and waits for it: the other threads run on until the one that gets it has a processor."""
    os.kill(pid, signal.SIGSTOP)

    def runs(thread):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # it has ended meanwhile
            return thread.joinpath("stat").read_text().rsplit(")", 1)[1].split()[0] != "T"

    assert settles(lambda: not any(map(runs, pathlib.Path(f"/proc/{pid}/task").iterdir())))


def needs(granted, why_not):
    """Skips a test that this machine or user cannot run. If CI is set it fails: the runner sees no single case that is skipped."""
    if not granted:
        raise (AssertionError if os.environ.get("CI") else unittest.SkipTest)(why_not)


def trace(thread):
    """Attaches to a thread as a debugger does, without stopping it."""
    needs(ctypes.CDLL(None).ptrace(PTRACE_SEIZE, thread, None, None) == 0, "no process may be traced here")


@contextlib.contextmanager
def held(pid, name):
    """Keeps the one thread of that name from running, while the others go on. Once it is idle: it keeps its locks."""
    [thread] = [int(task.name) for task in pathlib.Path(f"/proc/{pid}/task").iterdir() if task.joinpath("comm").read_text().strip() == name]
    assert settles(lambda: "sleeping" in pathlib.Path(f"/proc/{pid}/task/{thread}/status").read_text()), f"{name} is not idle"
    trace(thread)
    ptrace = ctypes.CDLL(None).ptrace
    try:
        assert ptrace(PTRACE_INTERRUPT, thread, None, None) == 0, f"{name} cannot be stopped"
        assert settles(lambda: os.waitpid(thread, os.WNOHANG)[0] == thread), f"{name} does not stop"
        yield
    finally:
        ptrace(PTRACE_DETACH, thread, None, None)


def settles(reached, limit=START):
    """Waits until `reached()` is true of another process: /proc tells no one when it changes."""
    deadline = time.monotonic() + limit
    pause = threading.Event()
    while not reached():
        if time.monotonic() > deadline:
            return False
        pause.wait(0.01)
    return True
