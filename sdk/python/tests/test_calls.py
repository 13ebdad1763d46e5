"""Tests for the input, results and requests of functions."""

from __future__ import annotations

import json
import unittest
from typing import Any

from tests.host import Host
from waverless import Status
from waverless._codec import encode
from waverless._messages import Cancel, Header, HttpRequest, TimerFiring


class CallTests(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self) -> None:
        self.host = await Host.start("everything.py")
        self.addAsyncCleanup(self.host.stop)

    async def json(self, function: str, payload: bytes | None = None, **fields: Any) -> Any:
        return json.loads((await self.host.call(function, payload, **fields)).body)

    async def test_an_answer_has_the_type_of_its_value(self) -> None:
        types = [
            (await self.host.call(name, b'{"name":"Ada"}')).content_type
            for name in ("hello", "greet", "page", "odd_key", "logs")
        ]
        text, binary = "text/plain; charset=utf-8", "application/octet-stream"
        self.assertEqual(types, [text, "application/json", "text/html", binary, ""])
        answer = await self.json("greet", b'{"name":"Ada"}')
        self.assertEqual(answer, {"greeting": "good day", "name": "Ada"})

    async def test_a_payload_goes_through_as_it_is(self) -> None:
        answer = await self.host.call("echo", b"\x00\xff", content_type="image/x")
        self.assertEqual((answer.body, answer.content_type), (b"\x00\xff", "image/x"))

    async def test_a_call_tells_what_started_it(self) -> None:
        told = await self.json(
            "about",
            trigger=4,
            key=b"order_7",
            revision=1 << 60,
            value=b"new",
            event_id="e1",
            attempt=3,
            traceparent="00-1-2-01",
            tracestate="acme=1",
            invocation=12,
        )
        expected = {
            "function": "about",
            "trigger": "KEY_SET",
            "key": "order_7",
            "revision": 1 << 60,
            "value": "new",
            "event_id": "e1",
            "attempt": 3,
            "has_deadline": True,
            "traceparent": "00-1-2-01",
            "tracestate": "acme=1",
            "invocation": 12,
            "has_payload": False,
        }
        self.assertEqual(told, expected)
        self.assertTrue((await self.json("about", b""))["has_payload"])

    async def test_a_function_reads_the_request_and_sets_the_status_and_headers(self) -> None:
        request = encode(
            HttpRequest(
                "POST", "/shop/grün", "a=1&a=2&b=%20&c", [Header("X-Tenant", "7"), Header("Host", "x")]
            )
        )
        result = await self.host.call("requested", trigger=2, request=request)
        args = {"a": "1", "b": " ", "c": ""}
        headers = {"X-Tenant": "7", "Host": "x"}
        expected = ["POST", "/shop/grün", "a=1&a=2&b=%20&c", args, headers, "7", None]
        self.assertEqual(json.loads(result.body), expected)
        self.assertEqual(result.http_status, 404)
        self.assertEqual(result.headers, [Header("X-Reason", "sold out")])
        result = await self.host.call("cookies", request=request)
        self.assertEqual((result.http_status, result.content_type), (200, "text/html"))
        self.assertEqual(result.headers, [Header("Set-Cookie", "a=1"), Header("Set-Cookie", "b= ")])

    async def test_other_triggers_have_no_request(self) -> None:
        result = await self.host.call("requested")
        self.assertEqual((result.http_status, result.body, result.content_type), (204, b"", ""))

    async def test_a_call_names_the_timer_and_its_time(self) -> None:
        timer = TimerFiring("report", 1_767_225_600_000, 3)
        answer = await self.json("due", trigger=8, timer=timer)
        self.assertEqual(answer, ["report", "2026-01-01T00:00:00+00:00", 3])

    async def test_keys_and_values_can_be_any_bytes(self) -> None:
        self.assertEqual((await self.host.call("odd_key")).body, b"\x00\xff")

    async def test_a_batch_takes_effect_once_and_says_which_condition_failed(self) -> None:
        self.assertEqual(await self.json("move"), [True, False, 0])
        self.assertEqual(self.host.store[b"to"].value, b"three")
        self.assertNotIn(b"from", self.host.store)
        [message] = self.host.messages
        self.assertEqual((message.payload, message.delay_ms), (b'{"coins":3}', 10))
        self.assertEqual((message.priority, message.ordering_key), (-1, "coins"))

    async def test_a_plain_function_can_do_the_same(self) -> None:
        self.assertEqual(await self.json("move_blocking"), [7, True, ["to"], "x"])
        self.assertEqual(self.host.unlocked, [1])
        self.assertEqual(self.host.logs[-1].message, "moved")

    async def test_a_scan_goes_on_over_its_pages_to_its_limit(self) -> None:
        expected = ["list_alist_a", "list_blist_b", "list_clist_c", "list_a"]
        self.assertEqual(await self.json("list_all"), expected)

    async def test_a_lock_has_a_token_and_is_freed(self) -> None:
        self.assertEqual(await self.json("guard"), 7)
        self.assertEqual(self.host.unlocked, [1])

    async def test_a_function_calls_another_one_and_hears_why_it_could_not(self) -> None:
        expected = ["through", "text/x-echo", "NOT_FOUND", "There is no 'nobody'."]
        self.assertEqual(await self.json("relay"), expected)

    async def test_a_refusal_can_be_handled_or_ends_the_call(self) -> None:
        self.assertEqual((await self.host.call("refused")).body, b"PERMISSION_DENIED")
        result = await self.host.call("refused_unhandled")
        self.assertEqual(result.status, Status.PERMISSION_DENIED)

    async def test_a_function_that_fails_ends_its_own_call(self) -> None:
        call_id, waiting = self.host.begin("waits")
        result = await self.host.call("fails")
        self.assertEqual((result.status, result.error), (1, "ValueError: out of ink"))
        self.assertRegex(self.host.logs[-1].message, r"(?s)everything\.py.*out of ink")
        self.assertEqual((await self.host.call("exits")).error, "SystemExit: 3")
        self.host.send(call_id, Cancel())
        self.assertEqual((await waiting).status, Status.CANCELLED)

    async def test_whatever_a_function_raises_is_answered(self) -> None:
        errors = [
            (await self.host.call("fails_oddly", kind)).error for kind in (b"panic", b"name", b"shy")
        ]
        expected = ["Panic: a library gave up", r"OSError: no \udcff.txt", "Shy"]
        self.assertEqual(errors, expected)

    async def test_a_time_that_no_number_holds_is_refused_to_its_function_alone(self) -> None:
        self.assertEqual((await self.host.call("keeps_too_long")).body, b"refused")

    async def test_what_cannot_be_answered_is_an_error_that_says_why(self) -> None:
        self.assertEqual((await self.host.call("greet", b"{")).status, Status.BAD_PAYLOAD)
        self.assertEqual((await self.host.call("hello", b"\xff")).status, Status.BAD_PAYLOAD)
        self.assertEqual((await self.host.call("nobody")).status, Status.NOT_FOUND)
        self.assertEqual((await self.host.call("too_large")).status, Status.TOO_LARGE)
        self.assertIn("not JSON serializable", (await self.host.call("no_json")).error)

    async def test_a_cancelled_call_does_nothing_any_more(self) -> None:
        call_id, result = self.host.begin("waits")
        await self.host.ping()
        self.host.send(call_id, Cancel())
        await result
        self.assertEqual(self.host.logs[-1].message, "CANCELLED")
        self.assertNotIn(b"late", self.host.store)

    async def test_a_plain_function_sees_that_it_is_cancelled(self) -> None:
        call_id, result = self.host.begin("waits_blocking")
        self.host.send(call_id, Cancel())
        self.assertEqual((await result).body, b"noticed")

    async def test_a_log_entry_names_its_call(self) -> None:
        call_id, result = self.host.begin("logs")
        await result
        entry = self.host.logs[-1]
        self.assertEqual((entry.call, entry.severity, entry.message), (call_id, 3, "a line"))

    async def test_what_is_logged_faster_than_the_node_reads_is_dropped(self) -> None:
        await self.host.call("floods")
        self.assertIn(len(self.host.logs), range(64, 100))
        self.assertEqual({len(entry.message) for entry in self.host.logs}, {16_384})

    async def test_large_frames_do_not_cause_a_log_entry_to_be_dropped(self) -> None:
        await self.host.call("floods")
        await self.host.call("logs_behind_writes")
        self.assertEqual(self.host.logs[-1].message[:10], "behind")

    async def test_a_function_can_have_a_name_that_python_does_not_allow(self) -> None:
        self.assertEqual((await self.host.call("names.of-any_kind")).body, b"found")

    async def test_requests_beyond_the_bound_of_the_node_wait_for_their_turn(self) -> None:
        self.assertEqual(await self.json("many"), 200)
        self.assertLessEqual(self.host.waiting_most, 64)

    async def test_what_is_answered_at_once_goes_out_at_once(self) -> None:
        before = self.host.arrivals
        await self.host.call_together("hello", 50)
        self.assertEqual(self.host.arrivals - before, 1)
