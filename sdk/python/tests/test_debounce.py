"""Debounced messages."""

import unittest

from waverless import Batch, Debounce
from waverless._messages import DebounceOptions, Enqueue


class DebounceTests(unittest.TestCase):
    def test_a_message_carries_its_debounce(self) -> None:
        batch = Batch().enqueue("f", debounce=Debounce("k", quiet=2, longest=30))
        expected = Enqueue("f", debounce=DebounceOptions("k", 2000, 30000))
        self.assertEqual(batch.operations[0].enqueue, expected)

    def test_a_quiet_period_needs_a_longest_delay(self) -> None:
        with self.assertRaisesRegex(ValueError, "quiet <= longest"):
            Batch().enqueue("f", debounce=Debounce("k", quiet=2))
