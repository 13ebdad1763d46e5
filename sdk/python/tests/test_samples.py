"""Tests for the sample app and its copy of the SDK."""

from __future__ import annotations

import json
import unittest
from pathlib import Path

import waverless
from tests.host import Host

SAMPLE = Path(__file__).parents[3] / "samples/PolyglotProcesses/apps/python_words"


def files(folder: Path) -> dict[str, str]:
    """Returns the source files of a package."""
    return {path.name: path.read_text() for path in folder.iterdir() if path.is_file()}


class SampleTests(unittest.IsolatedAsyncioTestCase):
    def test_the_sdk_beside_the_sample_is_this_one(self) -> None:
        ours, theirs = files(Path(waverless.__file__).parent), files(SAMPLE / "waverless")
        differing = [name for name in ours | theirs if ours.get(name) != theirs.get(name)]
        self.assertEqual(differing, [], "run dotnet msbuild sdk/CopyToSamples.proj")

    async def test_the_sample_counts_the_words_of_a_text_in_slices(self) -> None:
        # Compiled Python files would become part of the app.
        clean = {"PYTHONDONTWRITEBYTECODE": "1"}
        host = await Host.start(str(SAMPLE / "app.py"), environment=clean)
        self.addAsyncCleanup(host.stop)
        self.assertEqual((await host.call("hello")).body, b"hello world")
        text = "The constructor counts; the größte  word\n" * 5000
        run = (await host.call("word_count", text.encode())).body
        self.assertIn(b"parts_" + run, host.store)
        del host.store[b"parts_" + run]
        slices = list(host.store)
        self.assertEqual(len(slices), 4)
        for key in slices:
            await host.call("count_slice", key=key)
        self.assertTrue(all(key.startswith(b"counted_" + run) for key in host.store))
        counts = json.loads((await host.call("result", run)).body)
        words = {"constructor": 5000, "counts": 5000, "größte": 5000, "word": 5000}
        self.assertEqual(counts, {"the": 10_000} | words)
        await host.call("add_up", key=b"parts_" + run)
        self.assertEqual((await host.call("total", run)).body, b"30000")
