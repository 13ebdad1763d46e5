// The invocation, calls, HTTP, events and the work that a function starts.
#include "check.h"

EXPORT(facts) {
  GIVES(wv_raw_field_get(0, WV_TAG_APP, OUT), "guest");
  GIVES(wv_raw_field_get(0, WV_TAG_FUNCTION, OUT), "facts");
  OK(wv_raw_field_get(0, WV_TAG_INVOCATION, OUT));
  CHECK(number(0, WV_TAG_TRIGGER) == 0 && number(0, WV_TAG_ATTEMPT) == 1 && number(0, WV_TAG_PRIORITY) == 1);
  ABSENT(wv_raw_field_get(0, WV_TAG_METHOD, OUT));
  ABSENT(wv_raw_field_get(0, WV_TAG_USER, OUT));
  ABSENT(wv_raw_field_get(0, 9999, OUT));
  ABSENT(wv_raw_field_get(LATEST_CALL, WV_TAG_STATUS, OUT));
  ABSENT(wv_raw_header_get(0, S("host"), OUT));
  ABSENT(wv_raw_event_next(OUT));
  FAILS(wv_raw_event_fail(S("none")), INVALID_STATE);
  FAILS(wv_raw_field_get(9, WV_TAG_LENGTH, OUT), BAD_HANDLE);

  GIVES(wv_raw_config_get(S("rate"), OUT), "19");
  ABSENT(wv_raw_config_get(S("token"), OUT));
  FAILS(wv_raw_config_get(S("\xff"), OUT), INVALID_ARGUMENT);
  GIVES(wv_raw_secret_get(S("token"), OUT), "test-token");
  FAILS(wv_raw_secret_get(S("unset"), OUT), NOT_FOUND);
  FAILS(wv_raw_secret_get(S("other"), OUT), PERMISSION_DENIED);

  OK(wv_raw_log(3, S("stock is low")));
  FAILS(wv_raw_log(6, S("no such level")), INVALID_ARGUMENT);
  CHECK(wv_raw_clock_now(2) == 30000000000);
  FAILS(wv_raw_clock_now(3), INVALID_ARGUMENT);
  FAILS(wv_raw_sleep(-1), INVALID_ARGUMENT);
  OK(wv_raw_random_fill(out, 32));
  CHECK(!equal(out, 16, out + 16, 16));
}

EXPORT(nap) {
  int64_t start = wv_raw_clock_now(1), wanted;
  wv_raw_stream_read(INPUT, &wanted, 8);
  OK(wv_raw_sleep(wanted));
  CHECK(wv_raw_clock_now(1) - start >= wanted);
}

EXPORT(echo) {
  OK(wv_raw_response_start(201, WITH(TEXT(NAME, "X-A"), TEXT(VALUE, "1"), TEXT(NAME, "x-a"), TEXT(VALUE, "2"),
                                     TEXT(NAME, "Content-Type"), TEXT(VALUE, "a/b"))));
  OK(wv_raw_job_progress(0.5, S("half")));
  OK(wv_raw_job_output(S("half")));
  for (int32_t len; (len = wv_raw_stream_read(INPUT, OUT)) != 0;) respond(len);
}

// Responds with the fields whose tags are the bytes of the input.
EXPORT(describe) {
  for (char tag; wv_raw_stream_read(INPUT, &tag, 1) == 1;) {
    respond(wv_raw_field_get(0, tag, OUT));
    wv_raw_stream_write(RESPONSE, S("|"));
  }
}

// Exports of the original form get their payload as parameters.
__attribute__((export_name("allocate"))) void *allocate(int32_t len) { return len <= MIB ? large : 0; }
__attribute__((export_name("sized"))) void sized(void *at, int32_t len) {
  wv_raw_stream_write(RESPONSE, at, len);
}

EXPORT(heads) {
  FAILS(wv_raw_response_start(199, NONE), INVALID_ARGUMENT);
  FAILS(wv_raw_response_start(200, WITH(TEXT(NAME, "a"))), INVALID_ARGUMENT);
  FAILS(wv_raw_response_start(200, WITH(TEXT(NAME, "a"), TEXT(VALUE, "b\r\nc: d"))), INVALID_ARGUMENT);
  FAILS(wv_raw_response_start(200, WITH(TEXT(NAME, "Upgrade"), TEXT(VALUE, "b"))), INVALID_ARGUMENT);
  FAILS(wv_raw_response_start(200, large, MIB), TOO_LARGE);
  OK(wv_raw_response_flush());
  FAILS(wv_raw_response_start(200, NONE), INVALID_STATE);
}

// The input is the URL of 'echo'.
EXPORT(fetch) {
  char url[256];
  int32_t len = wv_raw_stream_read(INPUT, url, sizeof url);
  int32_t request = wv_raw_http_open(S("POST"), url, len, WITH(NUMBER(TIMEOUT_MS, 20000)));
  FAILS(wv_raw_stream_read(request, OUT), INVALID_STATE);
  OK(wv_raw_stream_write(request, large, MIB));
  CHECK(wv_raw_http_send(request, S("end")) == 201 && number(request, WV_TAG_STATUS) == 201);
  GIVES(wv_raw_header_get(request, S("X-a"), OUT), "1, 2");
  int32_t total = 0;
  for (int32_t part; (part = wv_raw_stream_read(request, OUT)) > 0;) total += part;
  CHECK(total == MIB + 3);
  FAILS(wv_raw_http_send(request, NONE), INVALID_STATE);
  OK(wv_raw_close(request));
  FAILS(wv_raw_http_send(wv_raw_http_open(S("G T"), url, len, NONE), NONE), INVALID_ARGUMENT);
}

// Responds with the result of a request with the header "a: b" to the URL in the input.
EXPORT(probe) {
  int32_t len = wv_raw_stream_read(INPUT, OUT);
  int32_t request =
      wv_raw_http_open(S("PUT"), out, len, WITH(TEXT(HEADERS, "$\0\0\0\1\0\0\0a\2\0\0\0\1\0\0\0b")));
  int32_t code = wv_raw_http_send(request, S("tea"));
  wv_raw_stream_write(RESPONSE, &code, 4);
}

EXPORT(calls) {
  GIVES(wv_raw_call(S("echo"), S("tea"), NONE, OUT), "tea");
  CHECK(number(LATEST_CALL, WV_TAG_STATUS) == 201);
  GIVES(wv_raw_field_get(LATEST_CALL, WV_TAG_CONTENT_TYPE, OUT), "a/b");
  GIVES(wv_raw_header_get(LATEST_CALL, S("x-a"), OUT), "1, 2");
  GIVES(wv_raw_call(S("describe"), &(char){WV_TAG_FUNCTION}, 1, NONE, OUT), "describe|");
  GIVES(wv_raw_call(S("keyed/key"), NONE, WITH(TEXT(PARTITION_KEY, "acme")), OUT), "acme");

  CHECK(wv_raw_call(S("net/count"), NONE, WITH(TEXT(IDEMPOTENCY_KEY, "a")), NONE) == 1);
  GIVES(wv_raw_result_read(OUT), "1");
  GIVES(wv_raw_call(S("net/count"), NONE, WITH(TEXT(IDEMPOTENCY_KEY, "a")), OUT), "1");
  GIVES(wv_raw_call(S("net/count"), NONE, NONE, OUT), "2");
  FAILS(wv_raw_call(S("net/count"), S("b"), WITH(TEXT(IDEMPOTENCY_KEY, "a")), OUT), IDEMPOTENCY_KEY_REUSED);
  FAILS(wv_raw_call(S("net/none"), NONE, NONE, OUT), NOT_FOUND);
  FAILS(wv_raw_call(S("net/sink"), NONE, NONE, OUT), NOT_CALLABLE);
  FAILS(wv_raw_call(S("a/b/c"), NONE, NONE, OUT), INVALID_ARGUMENT);
  FAILS(wv_raw_call(S("bad_pointer"), NONE, NONE, OUT), TRAPPED);
  FAILS(wv_raw_call(S("give_up"), &(int32_t){WV_THROTTLED}, 4, NONE, OUT), THROTTLED);
  CHECK(number(LATEST_CALL, WV_TAG_RETRY_AFTER_MS) == 2500);

  for (char status = 1; status <= -WV_THROTTLED; status++) {
    CHECK(wv_raw_call(S("net/fail"), &status, 1, NONE, OUT) == -status && wv_raw_error_read(OUT) > 0);
  }
}

// Starts work of every kind, and then fails with the code in the input.
EXPORT(give_up) {
  int32_t code;
  wv_raw_stream_read(INPUT, &code, 4);
  OK(wv_raw_kv_set(0, S("k_a"), NONE, NONE));
  OK(wv_raw_message_send(0, S("net/sink"), NONE, NONE));
  OK(wv_raw_job_enqueue(0, S("net/sink"), NONE, NONE, OUT));
  OK(wv_raw_timer_set(0, S("t"), S("echo"), NONE, WITH(NUMBER(DELAY_MS, 0))));
  OK(wv_raw_workflow_start(0, S("net/flow"), S("1"), NONE, OUT));
  wv_raw_fail(code, S("out of tea"), 2500);
}

EXPORT(messages) {
  OK(wv_raw_message_send(0, S("net/sink"), S("late"),
                         WITH(NUMBER(DELAY_MS, 2000), NUMBER(PRIORITY, 2), TEXT(FAIRNESS_KEY, "acme"))));
  OK(wv_raw_message_send(0, S("keyed/key"), NONE, WITH(TEXT(PARTITION_KEY, "acme"))));
  for (char round = '1'; round <= '2'; round++) {
    OK(wv_raw_message_send(0, S("net/sink"), S("1"),
                           WITH(TEXT(IDEMPOTENCY_KEY, "a"), TEXT(ORDERING_KEY, "b"))));
    OK(wv_raw_message_send(0, S("net/sink"), &round, 1,
                           WITH(TEXT(DEBOUNCE_KEY, "c"), NUMBER(DEBOUNCE_QUIET_MS, 1000),
                                NUMBER(DEBOUNCE_MAX_MS, 5000))));
  }
  FAILS(wv_raw_message_send(0, S("net/closed"), NONE, NONE), PERMISSION_DENIED);
  FAILS(wv_raw_message_send(0, S("net/none"), NONE, NONE), FAILED);
  FAILS(wv_raw_message_send(0, S("net/sink"), large, 2 * MIB, NONE), TOO_LARGE);
  FAILS(wv_raw_message_send(0, S("net/sink"), NONE, WITH(NUMBER(PRIORITY, 3))), INVALID_ARGUMENT);
  FAILS(wv_raw_message_send(0, S("net/sink"), NONE, WITH(NUMBER(DEBOUNCE_MAX_MS, 3))), INVALID_ARGUMENT);
}

EXPORT(jobs) {
  FAILS(wv_raw_job_enqueue(0, S("net/closed"), NONE, NONE, OUT), PERMISSION_DENIED);
  FAILS(wv_raw_job_enqueue(0, S("echo"), NONE, WITH(TEXT(ON_FAILURE, "net/closed")), OUT), PERMISSION_DENIED);
  OK(wv_raw_job_enqueue(0, S("echo"), S("tea"), WITH(TEXT(THEN, "net/sink")), NONE));
  respond(wv_raw_result_read(OUT));
}

EXPORT(timers) {
  int64_t now = wv_raw_clock_now(0) / 1000000;
  OK(wv_raw_timer_set(0, S("at"), S("ring"), S("!"), WITH(NUMBER(AT_MS, now + 1000))));
  OK(wv_raw_timer_set(0, S("after"), S("ring"), S("!"), WITH(NUMBER(DELAY_MS, 2000))));
  OK(wv_raw_timer_set(0, S("every"), S("ring"), S("!"), WITH(NUMBER(INTERVAL_MS, 3000), NUMBER(OVERLAP, 1))));
  OK(wv_raw_timer_set(0, S("cron"), S("ring"), S("!"),
                      WITH(TEXT(CRON, "4 * * * * *"), TEXT(ZONE, "UTC"), NUMBER(MISFIRE, 2))));
  OK(wv_raw_timer_set(0, S("gone"), S("ring"), NONE, WITH(NUMBER(DELAY_MS, 500))));
  OK(wv_raw_timer_delete(0, S("gone")));
  FAILS(wv_raw_timer_set(0, S("t"), S("net/sink"), NONE, WITH(NUMBER(DELAY_MS, 1))), INVALID_ARGUMENT);
  FAILS(wv_raw_timer_set(0, S("t"), S("none"), NONE, WITH(NUMBER(DELAY_MS, 1))), NOT_FOUND);
  FAILS(wv_raw_timer_set(0, S("t"), S("ring"), NONE, WITH(TEXT(CRON, "often"))), INVALID_ARGUMENT);
  FAILS(wv_raw_timer_set(0, S("t"), S("ring"), NONE, NONE), INVALID_ARGUMENT);
  FAILS(wv_raw_timer_delete(0, NONE), INVALID_ARGUMENT);
}

EXPORT(ring) {
  CHECK(has(result(wv_raw_event_next(OUT)), WV_TAG_PAYLOAD, S("!")));
  CHECK(number(0, WV_TAG_AT_MS) == wv_raw_clock_now(0) / 1000000 && number(0, WV_TAG_MISSED) == 0);
  respond(wv_raw_field_get(0, WV_TAG_NAME, OUT));
}

EXPORT(workflows) {
  GIVES(wv_raw_workflow_start(0, S("net/flow"), S("40"), WITH(TEXT(ID, "a"), NUMBER(RESTART, 1)), OUT), "a");
  OK(wv_raw_workflow_signal(0, S("net/flow"), S("a"), S("add"), S("2")));
  OK(wv_raw_workflow_start(0, S("net/flow"), S("0"), WITH(TEXT(ID, "b"), NUMBER(DELAY_MS, 500)), OUT));
  OK(wv_raw_workflow_cancel(0, S("net/flow"), S("b")));
  FAILS(wv_raw_workflow_start(0, S("net/flow"), S("{"), NONE, OUT), INVALID_ARGUMENT);
  FAILS(wv_raw_workflow_start(0, S("net/closed"), NONE, NONE, OUT), PERMISSION_DENIED);
  FAILS(wv_raw_workflow_signal(0, S("net/closed"), S("a"), S("add"), NONE), PERMISSION_DENIED);
  FAILS(wv_raw_workflow_cancel(0, S("net/closed"), S("a")), PERMISSION_DENIED);
}

// Copies the value of each e_* key to k_*. The value "bad" fails its event.
EXPORT(copy) {
  CHECK(find(result(wv_raw_field_get(0, WV_TAG_EVENTS, OUT)), WV_TAG_EVENT, 2).len > 0);
  for (span event = {out, 0}; (event.len = wv_raw_event_next(OUT)) != WV_ABSENT;) {
    span value = find(event, WV_TAG_VALUE, 0);
    char key[] = {'k', '_', find(event, WV_TAG_KEY, 0).at[2]};
    CHECK(find(event, WV_TAG_ID, 0).len > 0 && number(0, WV_TAG_REVISION) > 0);
    OK(wv_raw_kv_set(0, key, sizeof key, value.at, value.len, NONE));
    if (has(event, WV_TAG_VALUE, S("bad"))) OK(wv_raw_event_fail(S("bad value")));
  }
}

EXPORT(skip) {}
