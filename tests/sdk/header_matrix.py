"""Compiles every header of the SDK alone, in every language and standard it promises, with every compiler given.

Usage: header_matrix.py INCLUDE_DIRECTORY TEST_DIRECTORY C_COMPILER=CXX_COMPILER...
*.h is C99, C11, C17 and C++20; *.hpp is C++20. The frozen layout and signatures are C11, and are held here too.
And classes with a mistake are no plugins: the compiler says which."""

import concurrent.futures
import os
import pathlib
import subprocess
import sys

FLAGS = ["-fsyntax-only", "-Wall", "-Wextra", "-Wshadow", "-Wconversion", "-pedantic-errors", "-Werror"]

# members of a class, and what the compiler is to say
MISTAKES = [
    ("private: void health();", "health is public and takes nothing"),
    ("void health(switchyard::Host);", "health is public and takes nothing"),
    ("bool health();", "false would be SY_OK"),
    ("void drain(switchyard::DrainDone);", "drain is public and takes a deadline"),
    ("void check_config(std::string_view);", "check_config is public and static"),
    ("void start(int); void activate(int);", "activate is public and takes nothing"),
    ("protected: void stop();", "stop is public and takes nothing"),
    ("void serve_descriptor(std::uint32_t, const sy_descriptor&);", "a plugin that serves can drain and abort"),
    ("void serve(std::uint32_t, switchyard::Connection&);", "a serve that takes a Connection& returns a sy_status"),
    ("void serve(std::uint32_t, switchyard::Connection); void take_over(const switchyard::State&);", "the serve of an exclusive plugin takes"),
]
PLUGIN = """#include <switchyard/plugin.hpp>
struct Mine {{ Mine(switchyard::Host, std::string_view); {} }};
constinit const sy_plugin plugin = switchyard::Plugin<Mine>::describe("a.b", "1.0.0", "");
"""


def jobs(include, tests, compilers):
    for c, cxx in compilers:
        for header in sorted(include.rglob("*.h")):
            for standard in ("c99", "c11", "c17"):
                yield [c, f"-std={standard}", "-x", "c", "-include", header, "/dev/null"]
            yield [cxx, "-std=c++20", "-x", "c++", "-include", header, "/dev/null"]
        for header in sorted(include.rglob("*.hpp")):
            yield [cxx, "-std=c++20", "-x", "c++", "-include", header, "/dev/null"]
        for frozen in sorted(tests.glob("abi_*_test.c")):
            yield [c, "-std=c11", frozen]


def run(command):
    done = subprocess.run(command, capture_output=True, text=True)
    return command, done.returncode, done.stderr


def main(include, tests, *compilers):
    include = pathlib.Path(include)
    commands = [[job[0], *FLAGS, f"-I{include}", *map(str, job[1:])]
                for job in jobs(include, pathlib.Path(tests), [pair.split("=") for pair in compilers])]
    failures = 0
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        for command, status, said in pool.map(run, commands):
            if status != 0:
                failures += 1
                print(" ".join(command), said, sep="\n")
    for cxx in (pair.split("=")[1] for pair in compilers):
        for members, sentence in MISTAKES:
            done = subprocess.run([cxx, *FLAGS, f"-I{include}", "-std=c++20", "-x", "c++", "-"], input=PLUGIN.format(members), capture_output=True, text=True)
            if not any("error" in line and sentence in line for line in done.stderr.splitlines()):
                failures += 1
                print(f"{cxx} does not say {sentence!r} of {members}", done.stderr, sep="\n")
    print(f"{len(commands)} compilations, {failures} failures")
    return failures != 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
