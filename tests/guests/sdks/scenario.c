#include "waverless/platform.h"

#define T WV_TEXT
#define IS(value, literal) wv_same(value, T(literal))
#define YEAR_2100 4102444800000
#define HOUR 3600000

static void seen(wv_bytes name, wv_bytes value) {
  WV_TRY(wv_kv_set(WV_NO_BATCH, wv_concat(T("seen/"), name), value, 0));
}

static wv_bytes config(wv_bytes name) {
  wv_bytes value;
  WV_TRY(wv_config(name, &value));
  return value;
}

static wv_bytes keys(wv_scan scan) {
  wv_bytes all = T("");
  for (wv_entry entry;; all = wv_concat(all, entry.key)) {
    WV_TRY(wv_kv_scan(&scan, &entry));
    if (!entry.value.data) return all;
  }
}

WV_EXPORT(save) void save(void) {
  wv_bytes text = wv_payload();
  WV_TRY(wv_kv_set(WV_NO_BATCH, T("k/big"), text, 0));
  WV_TRY(wv_kv_set(WV_NO_BATCH, T("k/empty"), T(""), 0));
  WV_TRY(wv_kv_set(WV_NO_BATCH, T("k/ü"), T("x"), &(wv_set_options){.lifetime_ms = HOUR}));
  WV_TRY(wv_kv_set(WV_NO_BATCH, T("k/at"), T("🌍"), &(wv_set_options){.expires_at_ms = YEAR_2100}));
  WV_TRY(wv_kv_set(WV_NO_BATCH, T("k/gone"), T("x"), 0));
  WV_TRY(wv_kv_delete(WV_NO_BATCH, T("k/gone")));
  wv_handle blob;
  WV_TRY(wv_blob_create(T("blob"), &(wv_blob_options){T("text/x-test"), T("ü.txt")}, &blob));
  WV_TRY(wv_write(blob, T("head")));
  WV_TRY(wv_write(blob, text));
  WV_TRY(wv_blob_set(WV_NO_BATCH, blob, HOUR));
  assert(wv_kv_set(WV_NO_BATCH, T("undeclared"), text, 0) == WV_PERMISSION_DENIED);
  wv_respond(wv_handle_error());
}

WV_EXPORT(verify) void verify(void) {
  wv_bytes text = wv_payload();
  wv_entry big, one, many[3];
  assert(!wv_kv_get(T("k/big"), &big) && wv_same(big.value, text) && !big.expires_at_ms);
  assert(!wv_kv_get(T("k/empty"), &one) && IS(one.value, ""));
  assert(!wv_kv_get(T("k/gone"), &one) && !one.value.data);
  assert(!wv_kv_get(T("k/ü"), &one) && one.expires_at_ms > wv_now_ns() / 1000000);
  wv_bytes names[] = {T("k/empty"), T("k/gone"), T("k/at")};
  WV_TRY(wv_kv_get_many(names, 3, many));
  assert(IS(many[0].value, "") && !many[1].value.data && many[2].expires_at_ms == YEAR_2100);
  wv_scan all = {.prefix = T("k/"), .page_size = 1};
  wv_scan last = {.from = T("k/at"), .to = T("k/empty"), .reverse = true, .limit = 1};
  assert(IS(keys(all), "k/atk/bigk/emptyk/ü") && IS(keys(last), "k/big"));
  wv_scan bare = {.prefix = T("k/big"), .keys_only = true};
  assert(!wv_kv_scan(&bare, &one) && IS(one.key, "k/big") && IS(one.value, ""));

  wv_handle batch, lock, blob;
  int64_t outcome;
  WV_TRY(wv_batch_open(&batch));
  WV_TRY(wv_require_present(batch, T("k/big")));
  WV_TRY(wv_require_absent(batch, T("k/empty")));
  WV_TRY(wv_kv_set(batch, T("seen/discarded"), T("batch"), 0));
  assert(wv_batch_commit(batch, &outcome) == WV_CONDITION_FAILED && outcome == 1);
  WV_TRY(wv_batch_open(&batch));
  WV_TRY(wv_require_revision(batch, T("k/big"), big.revision));
  WV_TRY(wv_kv_set(batch, T("seen/batch"), T("1"), 0));
  WV_TRY(wv_batch_commit(batch, 0));
  WV_TRY(wv_lock_acquire(T("k/lock"), WV_EXCLUSIVE, &lock));
  assert(wv_field_number(lock, WV_TAG_REVISION) > 0);
  WV_TRY(wv_close(lock));
  WV_TRY(wv_lock_acquire(T("k/shared"), WV_SHARED, &lock));

  assert(wv_blob_open(T("k/gone"), &blob) == WV_ABSENT);
  WV_TRY(wv_blob_open(T("blob"), &blob));
  assert(wv_field_number(blob, WV_TAG_LENGTH) == text.len + 4);
  assert(IS(wv_field(blob, WV_TAG_CONTENT_TYPE), "text/x-test"));
  assert(IS(wv_field(blob, WV_TAG_FILE_NAME), "ü.txt"));
  WV_TRY(wv_blob_seek(blob, 4));
  WV_TRY(wv_read_all(blob, &text));
  wv_respond(text);
}

WV_EXPORT(dispatch) void dispatch(void) {
  wv_enqueue_options once = {.idempotency_key = T("once"), .ordering_key = T("order")};
  wv_enqueue_options merged = {.debounce_key = T("d"), .debounce_quiet_ms = 1, .debounce_max_ms = 2};
  wv_enqueue_options late = {.delay_ms = HOUR};
  WV_TRY(wv_enqueue(WV_NO_BATCH, T("receive"), T("retry"), 0));
  WV_TRY(wv_enqueue(WV_NO_BATCH, T("receive"), T("once"), &once));
  WV_TRY(wv_enqueue(WV_NO_BATCH, T("receive"), T("merged"), &merged));
  WV_TRY(wv_enqueue(WV_NO_BATCH, T("receive"), T("discarded"), &late));
  wv_bytes id;
  wv_job_options job = {.priority = WV_PRIORITY_LOW, .fairness_key = T("ada"), .then = T("receive")};
  assert(!wv_enqueue_job(WV_NO_BATCH, T("job"), WV_NONE, &job, &id) && id.len);
  wv_schedule nightly = {.cron = T("0 3 29 2 *"), .zone = T("UTC"), .misfire = WV_MISFIRE_SKIP};
  wv_schedule hourly = {.interval_ms = HOUR, .overlap = true};
  WV_TRY(wv_set_timer(WV_NO_BATCH, T("soon"), T("tick"), T("🌍"), (wv_schedule){.delay_ms = 1}));
  WV_TRY(wv_set_timer(WV_NO_BATCH, T("far"), T("tick"), WV_NONE, (wv_schedule){.at_ms = YEAR_2100}));
  WV_TRY(wv_set_timer(WV_NO_BATCH, T("leap"), T("tick"), WV_NONE, nightly));
  WV_TRY(wv_set_timer(WV_NO_BATCH, T("hourly"), T("tick"), WV_NONE, hourly));
  wv_workflow_options named = {.id = T("named"), .restart = true};
  WV_TRY(wv_start_workflow(WV_NO_BATCH, T("peer/approve"), T("40"), &named, 0));
  WV_TRY(wv_start_workflow(WV_NO_BATCH, T("peer/approve"), T("0"), 0, &id));
  wv_respond(id);
}

WV_EXPORT(decide) void decide(void) {
  WV_TRY(wv_delete_timer(WV_NO_BATCH, T("hourly")));
  WV_TRY(wv_signal_workflow(WV_NO_BATCH, T("peer/approve"), T("named"), T("add"), T("2")));
  WV_TRY(wv_cancel_workflow(WV_NO_BATCH, T("peer/approve"), wv_payload()));
}

WV_EXPORT(receive) void receive(void) {
  wv_event event;
  wv_bytes events = wv_field(WV_INVOCATION, WV_TAG_EVENTS);
  assert(wv_peek_event(&events, &event) && event.trigger == WV_TRIGGER_MESSAGE && event.id.len);
  while (wv_next_event(&event)) {
    seen(event.payload, wv_format((uint64_t)event.attempt));
    if (IS(event.payload, "retry") && event.attempt == 1) WV_TRY(wv_fail_event(T("not yet")));
  }
}

WV_EXPORT(job) void job(void) {
  assert(wv_current_priority() == WV_PRIORITY_LOW);
  WV_TRY(wv_report_progress(0.5, T("half")));
  WV_TRY(wv_append_output(T("row 🌍")));
  wv_respond(wv_field(WV_INVOCATION, WV_TAG_FAIRNESS_KEY));
}

WV_EXPORT(tick) void tick(void) {
  wv_event event;
  assert(wv_next_event(&event) && event.trigger == WV_TRIGGER_TIMER && event.scheduled_ms > 0);
  seen(event.timer, event.payload);
}

WV_EXPORT(changed) void changed(void) {
  wv_event event;
  assert(wv_next_event(&event) && event.trigger == WV_TRIGGER_KEY_SET && event.revision > 0);
  seen(event.key, event.value);
}

WV_EXPORT(calls) void calls(void) {
  assert(wv_invoke(T("peer/missing"), WV_NONE, 0, 0) == WV_NOT_FOUND);
  assert(wv_invoke(T("reject"), WV_NONE, 0, 0) == WV_BAD_PAYLOAD);
  assert(wv_invoke(T("later"), WV_NONE, 0, 0) == WV_THROTTLED);
  assert(wv_field_number(WV_LATEST_CALL, WV_TAG_RETRY_AFTER_MS) == 7000);
  wv_bytes reply;
  wv_invoke_options once = {.idempotency_key = T("once")};
  WV_TRY(wv_invoke(T("peer/echo"), T("x"), &once, 0));
  WV_TRY(wv_invoke(T("peer/echo"), wv_payload(), 0, &reply));
  assert(wv_field_number(WV_LATEST_CALL, WV_TAG_STATUS) == 200);
  wv_respond(reply);
}

WV_EXPORT(outbound) void outbound(void) {
  wv_handle request;
  int32_t status;
  WV_TRY(wv_http_open(T("GET"), config(T("unlisted")), 0, &request));
  assert(wv_http_send(request, WV_NONE, &status) == WV_PERMISSION_DENIED && wv_handle_error().len);
  wv_http_options options = {&(wv_pair){T("X-In"), T("tea")}, 1, HOUR};
  WV_TRY(wv_http_open(T("PUT"), config(T("url")), &options, &request));
  WV_TRY(wv_write(request, wv_payload()));
  WV_TRY(wv_http_send(request, WV_NONE, &status));
  assert(status == 202 && IS(wv_header(request, T("x-out")), "tea"));
  char part[1000];
  for (int32_t count = 1; count; wv_respond((wv_bytes){part, (uint32_t)count})) {
    WV_TRY(wv_read(request, part, sizeof part, &count));
  }
}

WV_EXPORT(web) void web(void) {
  assert(IS(wv_field(WV_INVOCATION, WV_TAG_METHOD), "PUT"));
  assert(IS(wv_field(WV_INVOCATION, WV_TAG_SUBPATH), "/items/a%20b"));
  assert(IS(wv_field(WV_INVOCATION, WV_TAG_QUERY), "q=%C3%BC"));
  wv_pair pair;
  wv_bytes value, headers = wv_field(WV_INVOCATION, WV_TAG_HEADERS);
  assert(wv_next_pair(&headers, &pair) && wv_same(wv_header(WV_INVOCATION, pair.name), pair.value));
  assert(!wv_header(WV_INVOCATION, T("missing")).data);
  assert(IS(config(T("empty")), "") && wv_config(T("missing"), &value) == WV_ABSENT);
  assert(!wv_secret(T("token"), &value) && IS(value, "geheim-ü"));
  int64_t before = wv_monotonic_ns();
  wv_sleep_ns(1000000);
  assert(wv_monotonic_ns() > before && wv_remaining_ns() > 0);
  wv_log(WV_INFORMATION, T("logged 🌍"));

  uint64_t random = 0;
  wv_random(&random, sizeof random);
  wv_pair out[] = {{T("X-Out"), wv_header(WV_INVOCATION, T("x-in"))},
                   {T("X-Random"), wv_format(random)}};
  WV_TRY(wv_response_start(201, out, 2));
  wv_respond(wv_payload());
  WV_TRY(wv_response_flush());
}

WV_EXPORT(reject) void reject(void) { wv_fail(WV_BAD_PAYLOAD, T("no such product")); }

WV_EXPORT(later) void later(void) { wv_retry_later(7000); }

WV_EXPORT(boom) void boom(void) {
  seen(T("discarded"), T("panic"));
  assert(!"the order has no customer");
}
