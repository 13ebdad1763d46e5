// Does the same as app.js, in a component that runs on the pooled path. A failed check names its line.
#include "imports.h"

#define S(literal) literal, sizeof literal - 1
#define SOME(literal) {1, {S(literal)}}
#define NONE 0, 0, 0
#define DIRECT 0, 0
#define QUOTE(line) #line
#define PLACE(line) "line " QUOTE(line)
#define CHECK(condition) ((condition) ? (void)0 : fail(FAILED, S(PLACE(__LINE__)), 0, 0))
#define OK(function, ...) (function(__VA_ARGS__, &last), CHECK(!last.has_failed), &last)
#define FAILS(error, function, ...) \
  (function(__VA_ARGS__, &last), CHECK(last.has_failed && last.failure.code == error))
#define SAME(actual, literal) CHECK(equal(actual, S(literal)))
#define RUN(function) if (equal(given->name, S(#function))) function()

static result last, reply;
static request *given;

// Each allocation grows the memory, so the host must not rely on an earlier size.
__attribute__((export_name("cabi_realloc"))) int allocate(int old, int old_size, int alignment, int size) {
  (void)old, (void)old_size, (void)alignment;
  return __builtin_wasm_memory_grow(0, (size >> 16) + 1) << 16;
}

static int equal(text actual, const char *expected, int len) {
  if (actual.len != len) return 0;
  while (len > 0 && actual.at[len - 1] == expected[len - 1]) len--;
  return len == 0;
}

static uint64_t now(void) { return *(const uint64_t *)given->input.at; }

static void keys(void) {
  OK(set, S("k_a"), S("apple"), NONE, DIRECT);
  CHECK(!OK(get_many, (text[]){{S("k_none")}, {S("k_old")}}, 2)->entries.at[0].is_some);
  SAME(last.entries.at[1].value.value, "old");
  SAME(OK(get, S("k_old"))->entry.value.value, "old");
  OK(remove, S("k_old"), DIRECT);
  CHECK(!OK(get, S("k_old"))->entry.is_some);
  FAILS(DENIED, set, S("other"), S(""), NONE, DIRECT);
}

static void lifetimes(void) {
  OK(set, S("k_1"), S(""), 1, 0, 1000, DIRECT);
  OK(set, S("k_2"), S(""), 1, 1, now() + 2000, DIRECT);
  OK(blob_set, OK(blob_create, S("k_3"), NONE, NONE)->handle, 1, 3000, DIRECT);
}

static void scans(void) {
  OK(set, S("k_a"), S("a"), NONE, DIRECT);
  text cursor = OK(scan, 1, S("k_"), NONE, NONE, 1, 1, 1, 1, NONE)->page.cursor.value;
  SAME(last.page.entries.at->key, "k_old");
  SAME(last.page.entries.at->value, "old");
  SAME(OK(scan, 1, S("k_"), NONE, NONE, 1, 1, 1, 1, 1, cursor.at, cursor.len)->page.entries.at->key, "k_a");
  CHECK(OK(scan, NONE, 1, S("k_b"), 1, S("k_z"), 0, 0, 0, 0, NONE)->page.entries.len == 1);
}

static void batches(void) {
  int batch = batch_new();
  OK(batch_require, batch, S("k_a"), PRESENT, 0);
  FAILS(UNMET, batch_commit, batch);
  FAILS(INVALID_STATE, batch_commit, batch);
  batch = batch_new();
  OK(batch_require, batch, S("k_a"), ABSENT, 0);
  OK(batch_require, batch, S("k_old"), REVISION, OK(get, S("k_old"))->entry.value.revision);
  OK(set, S("k_a"), S("whole"), NONE, 1, batch);
  OK(batch_commit, batch);
}

static void locks(void) {
  int lock = OK(acquire, S("k_a"), 0)->handle;
  uint64_t token[2];
  lock_token(lock, token);
  CHECK(token[1] > 0);
  OK(set, S("k_a"), S("locked"), NONE, DIRECT);
  lock_drop(lock);
  FAILS(DENIED, acquire, S("other"), 0);
}

static void blobs(void) {
  int writer = OK(blob_create, S("k_a"), 1, S("a/b"), 1, S("c.d"))->handle;
  OK(blob_write, writer, S("green tea"));
  OK(blob_set, writer, 0, 0, DIRECT);
  int reader = OK(blob_open, S("k_a"))->reader.value;
  metadata blob;
  blob_describe(reader, &blob);
  SAME(blob.file_name.value, "c.d");
  SAME(OK(blob_read, reader, 6, 100)->text, "tea");
  FAILS(DENIED, blob_open, S("other"));
}

static void facts(void) {
  invocation own;
  current(&own);
  CHECK(equal(own.name, S("facts")) && own.priority == 1 && own.remaining == 30000 && !own.user.is_some);
  SAME(OK(secret, S("token"))->text, "test-token");
  FAILS(DENIED, secret, S("other"));
}

static void echo(void) {
  progress(0.5, S("half"));
  append_output(S("half"), &(result){0});
  reply.text = given->input;
}

static void calls(void) {
  SAME(OK(call, S("echo"), S("tea"), 0, NONE, NONE)->response.body, "tea");
  SAME(OK(call, S("keyed/key"), S(""), 1, NONE, 1, S("acme"))->response.body, "acme");
  FAILS(THROTTLED, call, S("give_up"), S(""), 0, NONE, NONE);
  CHECK(last.failure.retry_after.value == 2500);
}

static void give_up(void) { fail(THROTTLED, S("out of tea"), 1, 2500); }

static void messages(void) {
  text sink = {S("net/sink")};
  OK(send, &(message){sink, {S("late")}, {1, {{1, 2000}, {1, 2}, .fairness_key = SOME("acme")}}});
  OK(send, &(message){{S("keyed/key")}, {S("")}, {1, {.partition_key = SOME("acme")}}});
  for (char round = '1'; round <= '2'; round++) {
    OK(send, &(message){sink, {S("1")}, {1, {.idempotency_key = SOME("a")}}});
    OK(send, &(message){sink, {&round, 1}, {1, {.debounce = {1, {{S("c")}, 1000, 5000}}}}});
  }
  FAILS(DENIED, send, &(message){{S("net/closed")}});
}

static void jobs(void) {
  FAILS(DENIED, enqueue_job, &(job){{S("echo")}, {S("")}, {1, {.on_success = SOME("net/closed")}}});
  reply = *OK(enqueue_job, &(job){{S("echo")}, {S("tea")}, {1, {.on_success = SOME("net/sink")}}});
}

static void timers(void) {
  text ring = {S("ring")};
  OK(timer_set, &(timer){{S("at")}, ring, .kind = AT, .ms = now() + 1000});
  OK(timer_set, &(timer){{S("after")}, ring, .kind = AFTER, .ms = 2000});
  OK(timer_set, &(timer){{S("every")}, ring, .kind = EVERY, .ms = 3000, .overlap = {1, 1}});
  OK(timer_set, &(timer){{S("cron")}, ring, .kind = CRON, .cron = {S("4 * * * * *")}, .misfire = {1, 2}});
  OK(timer_set, &(timer){{S("gone")}, ring, .kind = AFTER, .ms = 500});
  OK(timer_remove, S("gone"), DIRECT);
  FAILS(INVALID_ARGUMENT, timer_set, &(timer){{S("t")}, {S("net/sink")}, .kind = AFTER});
  FAILS(NOT_FOUND, timer_set, &(timer){{S("t")}, {S("none")}, .kind = AFTER});
}

static void ring(void) { reply.text = given->event.value.timer.value.name; }

static void workflows(void) {
  SAME(OK(workflow_start, &(workflow){{S("net/flow")}, {S("40")}, {1, {SOME("a")}}})->text, "a");
  OK(workflow_signal, S("net/flow"), S("a"), S("add"), S("2"), DIRECT);
  OK(workflow_start, &(workflow){{S("net/flow")}, {S("0")}, {1, {SOME("b"), {1, 500}}}});
  OK(workflow_cancel, S("net/flow"), S("b"), DIRECT);
  FAILS(DENIED, workflow_start, &(workflow){{S("net/private")}});
  FAILS(DENIED, workflow_signal, S("net/private"), S("a"), S("add"), S(""), DIRECT);
  FAILS(DENIED, workflow_cancel, S("net/private"), S("a"), DIRECT);
}

static void copy(void) {
  events all;
  all_events(&all);
  CHECK(all.len == 3);
  text value = given->event.value.change.value.value.value;
  OK(set, (char[]){'k', '_', given->input.at[2]}, 3, value.at, value.len, NONE, DIRECT);
  if (equal(value, S("bad"))) reply = (result){1, .failure = {FAILED, {S("bad value")}}};
}

__attribute__((export_name("waverless:platform/handler@1.0.0#handle"))) result *handle(request *arguments) {
  given = arguments;
  reply = (result){.text = {S("")}};
  RUN(keys); RUN(lifetimes); RUN(scans); RUN(batches); RUN(locks); RUN(blobs); RUN(facts); RUN(echo);
  RUN(calls); RUN(give_up); RUN(messages); RUN(jobs); RUN(timers); RUN(ring); RUN(workflows); RUN(copy);
  return &reply;
}
