"""Responses of functions."""

import unittest

from waverless import Response


class ResponseTests(unittest.TestCase):
    def test_a_header_sets_the_content_type_unless_the_argument_does(self) -> None:
        headers = {"Content-type": "text/html"}
        self.assertEqual(Response("<p>", headers=headers).content_type, "text/html")
        self.assertEqual(Response("a", 200, headers, "text/csv").content_type, "text/csv")
