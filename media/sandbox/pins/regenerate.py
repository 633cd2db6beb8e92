#!/usr/bin/env python3
"""Writes packages.json: the packages of each engine, and the files taken from them.

Change a version below and run this script, which needs micromamba, pip and readelf. It follows what
an engine's program links, so nothing else is installed. Then run the tests in tests/models, and for
arm64 those in tests/arm64.
"""

import functools
import hashlib
import json
import re
import subprocess
import sys
import tempfile
import zipfile
from pathlib import Path

GCC = ["libstdcxx=16.2.0", "libgcc=16.2.0", "libgomp=16.2.0", "libgfortran5=16.2.0"]
ONNX_RUNTIME = {
    "runtime": "lib/libonnxruntime.so.1.24.2",
    "packages": ["onnxruntime-cpp=1.24.2=*cpu", *GCC],
    "replaced": {},
}
# conda-forge builds whisper.cpp without AVX, and Ollama's ggml with it. whisper.cpp calls nothing
# that Ollama has patched; check that again for other versions. glibc 2.33 and later takes the
# library in glibc-hwcaps if the processor can run it.
WHISPER = {
    "runtime": "bin/whisper-cli",
    "packages": ["whisper.cpp=1.8.3=hb31f3d0_0", "ollama=0.24.0=cpu_hacd46da_0", *GCC],
    "replaced": {
        "lib/libggml-base.so.0": "lib/ollama/libggml-base.so.0.0.0",
        "lib/libggml-cpu.so.0": "lib/ollama/libggml-cpu-x64.so",
        "lib/glibc-hwcaps/x86-64-v3/libggml-cpu.so.0": "lib/ollama/libggml-cpu-haswell.so",
    },
}
# llama.cpp does call what Ollama has patched, and is fast by its BLAS backend instead. That imports
# only cblas_sgemm from MKL, which is not free and twenty times as large as OpenBLAS.
LLAMA = {
    "runtime": "bin/llama-completion",
    "packages": [
        "llama.cpp=7880=cpu_mkl_h0393721_1",
        "libopenblas=0.3.34=pthreads*",
        *GCC,
        "openssl=3.6.5",
    ],
    "replaced": {"lib/libmkl_rt.so.2": "lib/libopenblasp-r0.3.34.so"},
}

# Microsoft's own build. Beside glibc it links only libstdc++ and libgcc, which FFmpeg needs too.
ONNX_RUNTIME_WHEEL = {
    "runtime": "lib/libonnxruntime.so.1.24.2",
    "requirement": "onnxruntime==1.24.2",
    "tag": "manylinux_2_28_aarch64",
    "license": "MIT",
    "files": {
        "onnxruntime/LICENSE": "licenses/onnxruntime.txt",
        "onnxruntime/ThirdPartyNotices.txt": "licenses/onnxruntime-third-parties.txt",
        "onnxruntime/capi/libonnxruntime.so.1.24.2": "lib/libonnxruntime.so.1.24.2",
    },
}

# By Stoa's name of the platform, and conda's.
PLATFORMS = {
    ("linux-x86_64", "linux-64"): {
        "speech": WHISPER,
        "language": LLAMA,
        "faces": ONNX_RUNTIME,
        "text": ONNX_RUNTIME,
        "voice": ONNX_RUNTIME,
        "translation": ONNX_RUNTIME,
    },
    ("linux-aarch64", "linux-aarch64"): {
        "faces": ONNX_RUNTIME_WHEEL,
        "text": ONNX_RUNTIME_WHEEL,
        "voice": ONNX_RUNTIME_WHEEL,
        "translation": ONNX_RUNTIME_WHEEL,
    },
}
GLIBC = re.compile(r"ld-linux|lib(c|dl|m|pthread|rt)\.so")


@functools.cache
def install(spec: str, subdir: str, scratch: str) -> tuple[Path, dict]:
    """Returns a prefix with that package alone, and the package's record."""
    prefix = Path(tempfile.mkdtemp(dir=scratch)) / "prefix"
    channel = ["--override-channels", "--channel", "conda-forge", "--platform", subdir]
    create = ["micromamba", "create", "--quiet", "--yes", "--no-deps", "--prefix", prefix]
    subprocess.run([*create, *channel, spec], check=True)

    (record,) = prefix.glob("conda-meta/*.json")
    return prefix, json.loads(record.read_text())


def dynamic_entries(file: Path, tag: str) -> list[str]:
    listing = subprocess.run(["readelf", "-d", file], capture_output=True, text=True, check=False)
    return re.findall(rf"\({tag}\).*\[(.*)\]", listing.stdout)


def libraries(prefixes: list[Path]) -> dict[str, tuple[Path, Path]]:
    """Maps each soname to a prefix and the regular file in it."""
    found = {}
    for prefix in prefixes:
        for file in sorted(prefix.glob("lib/*.so*")):
            if not file.is_symlink():
                for soname in dynamic_entries(file, "SONAME"):
                    found.setdefault(soname, (prefix, file))
    return found


def linked_files(recipe: dict, prefixes: list[Path]) -> dict[str, tuple[Path, Path]]:
    """Maps each path in the engine's folder to a prefix and the file in it."""
    files = {}
    for target, source in {recipe["runtime"]: recipe["runtime"], **recipe["replaced"]}.items():
        owner = next(prefix for prefix in prefixes if (prefix / source).exists())
        files[target] = (owner, owner / source)

    available = libraries(prefixes)
    unread = [file for _, file in files.values()]
    while unread:
        for soname in dynamic_entries(unread.pop(), "NEEDED"):
            if not GLIBC.match(soname) and f"lib/{soname}" not in files:
                prefix, file = available[soname]
                files[f"lib/{soname}"] = (prefix, file)
                unread.append(file)
    return files


def pin_conda(recipe: dict, subdir: str, scratch: str) -> dict:
    installed = [install(spec, subdir, scratch) for spec in recipe["packages"]]
    files = linked_files(recipe, [prefix for prefix, _ in installed])
    packages = []
    for prefix, record in installed:
        taken = {file: target for target, (owner, file) in sorted(files.items()) if owner == prefix}
        if taken:
            packages.append(
                {
                    "name": record["fn"],
                    "origin": "channel",
                    "path": f"{record['subdir']}/{record['fn']}",
                    "bytes": record["size"],
                    "sha256": record["sha256"],
                    "license": record["license"],
                    "unpacked_bytes": sum(file.stat().st_size for file in taken),
                    "files": {str(file.relative_to(prefix)): to for file, to in taken.items()},
                }
            )
    return {"path": recipe["runtime"], "packages": packages}


def pin_wheel(recipe: dict, scratch: str) -> dict:
    folder = Path(tempfile.mkdtemp(dir=scratch))
    # Each version of Python has a wheel with the library. This one keeps the pin the same.
    choice = ["--only-binary", ":all:", "--platform", recipe["tag"], "--python-version", "3.12"]
    download = [sys.executable, "-m", "pip", "download", "--quiet", "--no-deps", "--dest", folder]
    subprocess.run([*download, *choice, recipe["requirement"]], check=True)

    (wheel,) = folder.iterdir()
    content = wheel.read_bytes()
    with zipfile.ZipFile(wheel) as archive:
        unpacked_bytes = sum(archive.getinfo(name).file_size for name in recipe["files"])

    # PyPI keeps a file under its BLAKE2b-256.
    address = hashlib.blake2b(content, digest_size=32).hexdigest()
    package = {
        "name": wheel.name,
        "origin": "pypi",
        "path": f"packages/{address[:2]}/{address[2:4]}/{address[4:]}/{wheel.name}",
        "bytes": len(content),
        "sha256": hashlib.sha256(content).hexdigest(),
        "license": recipe["license"],
        "unpacked_bytes": unpacked_bytes,
        "files": recipe["files"],
    }
    return {"path": recipe["runtime"], "packages": [package]}


def pin(recipe: dict, subdir: str, scratch: str) -> dict:
    is_wheel = "requirement" in recipe
    return pin_wheel(recipe, scratch) if is_wheel else pin_conda(recipe, subdir, scratch)


def main() -> None:
    pins = {}
    with tempfile.TemporaryDirectory() as scratch:
        for (platform, subdir), engines in PLATFORMS.items():
            pins[platform] = {
                engine: pin(recipe, subdir, scratch) for engine, recipe in engines.items()
            }
    Path(__file__).with_name("packages.json").write_text(json.dumps(pins, indent=2) + "\n")


if __name__ == "__main__":
    main()
