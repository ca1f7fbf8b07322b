"""The client library in a project of somebody else's: installed and found by find_package, with GCC
and with clang, and built from a git repository by FetchContent. Each time that project's programs
store files in a cluster.

    python3 tests/install/install_test.py PROGRAM BUILD_DIRECTORY [Installed | Fetched]
"""

import json
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

SOURCE = pathlib.Path(__file__).resolve().parents[2]
PROGRAM, BUILD = (pathlib.Path(argument).resolve() for argument in sys.argv[1:3])
del sys.argv[1:3]

PLAIN_SAYS = "it rains\nlog\ntoday\n"


def run(*command: object) -> str:
    """Returns the command's output. A failure is reported with all of its output."""
    words = [str(word) for word in command]
    done = subprocess.run(words, text=True, capture_output=True, check=False)
    if done.returncode != 0:
        said = done.stdout[-4000:] + done.stderr[-4000:]
        raise AssertionError(f"{' '.join(words)} failed:\n{said}")
    return done.stdout


class OtherProject(unittest.TestCase):
    place: pathlib.Path
    address: str

    @classmethod
    def setUpClass(cls) -> None:
        cls.place = pathlib.Path(tempfile.mkdtemp(prefix="dogfs-install."))
        cls.addClassCleanup(shutil.rmtree, cls.place)
        cluster = cls.place / "cluster"
        run(PROGRAM, "cluster", "up", "--dir", cluster, "--meta", 1, "--chunk", 3,
            "--policy", "rs-2-1")
        cls.addClassCleanup(run, PROGRAM, "cluster", "down", "--dir", cluster)
        shape = json.loads((cluster / "cluster.json").read_text())
        cls.address = shape["nodes"][0]["address"]

    def build(self, name: str, *settings: str) -> pathlib.Path:
        build = self.place / name
        run("cmake", "-G", "Ninja", "-S", SOURCE / "tests/install", "-B", build, *settings)
        # Other tests run meanwhile, and their servers have deadlines.
        run("nice", "cmake", "--build", build)
        return build

    def check_plain(self, build: pathlib.Path) -> None:
        self.assertEqual(run(build / "plain", self.address), PLAIN_SAYS)
        run(PROGRAM, "rm", "-r", "/notes", "--cluster", self.address)

    def check_coroutines(self, build: pathlib.Path) -> None:
        self.assertIn('read "dog"', run(build / "coroutines", self.address))
        run(PROGRAM, "rm", "-r", "/photos", "--cluster", self.address)


class Installed(OtherProject):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        run("cmake", "--install", BUILD, "--prefix", cls.place / "installed",
            "--component", "library")

    def check_simulator_from_c(self, prefix: pathlib.Path) -> None:
        (library,) = prefix.rglob("libdogfs-sim.so")
        program = self.place / "simulated"
        run("gcc", "-std=c99", "-Wall", "-Werror", f"-I{prefix}/include", "-o", program,
            SOURCE / "tests/install/simulated.c", library, f"-Wl,-rpath,{library.parent}")
        self.assertEqual(run(program), "unknown, and stored\n")

    def test_found_with_gcc(self) -> None:
        build = self.build("gcc", "-DCMAKE_CXX_COMPILER=g++",
                           f"-DCMAKE_PREFIX_PATH={self.place}/installed")
        self.check_plain(build)

    def test_found_with_clang(self) -> None:
        build = self.build("clang", "-DCMAKE_CXX_COMPILER=clang++-19",
                           f"-DCMAKE_PREFIX_PATH={self.place}/installed")
        self.check_plain(build)
        self.check_coroutines(build)

    def test_the_simulator_finds_the_mistake_of_an_application(self) -> None:
        packages = self.place / "packages"
        run("cpack", "-G", "DEB", "--config", BUILD / "CPackConfig.cmake", "-B", packages,
            "-D", "CPACK_COMPONENTS_ALL=library;sim", "-D", "CPACK_DEBIAN_COMPRESSION_TYPE=none")
        for name in ("libdogfs-dev", "libdogfs-sim-dev"):
            (package,) = packages.glob(f"{name}_*.deb")
            run("dpkg-deb", "--extract", package, self.place / "with-sim")
        prefix = self.place / "with-sim/usr"
        self.check_simulator_from_c(prefix)
        program = self.build("sim", "-DCMAKE_CXX_COMPILER=g++", "-DDOGFS_WITH_SIM=ON",
                             f"-DCMAKE_PREFIX_PATH={prefix}") / "orders_test"
        found = subprocess.run(["env", "RC_PARAMS=seed=1", program], text=True, capture_output=True,
                               check=False)
        self.assertEqual(found.returncode, 1, found.stderr)
        self.assertIn("warehouse.exists(path) == placed", found.stderr)
        self.assertEqual(found.stderr.count(" ms, for "), 1, found.stderr)  # shrunk to one fault
        run("env", "RC_PARAMS=seed=1 max_success=20 max_size=20", program, "--mended")


class Fetched(OtherProject):
    def test_built_from_a_repository(self) -> None:
        # A repository of its own: the sources may have come from an archive.
        repository = self.place / "repository"
        shutil.copytree(SOURCE, repository, symlinks=True,
                        ignore=lambda at, _: ["build", ".git"] if at == str(SOURCE) else [])
        git = ("git", "-C", repository, "-c", "user.name=Test", "-c", "user.email=test@localhost",
               "-c", "commit.gpgsign=false")
        run(*git, "init")
        run(*git, "add", "--all")
        run(*git, "commit", "--no-verify", "--message", "sources")
        commit = run(*git, "rev-parse", "HEAD").strip()
        build = self.build("fetched", "-DCMAKE_CXX_COMPILER=clang++-19",
                           "-DCMAKE_C_COMPILER=clang-19", f"-DDOGFS_REPOSITORY={repository}",
                           f"-DDOGFS_COMMIT={commit}")
        self.check_plain(build)
        self.check_coroutines(build)


if __name__ == "__main__":
    unittest.main()
