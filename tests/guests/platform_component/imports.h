// The WIT package in the canonical ABI. Arguments of more than 16 core values are passed in memory.
#include <stdint.h>

#define FROM(interface, name) \
  __attribute__((import_module("waverless:platform/" #interface "@1.0.0"), import_name(name)))
#define OPTION(...) struct { uint8_t is_some; __VA_ARGS__ value; }
#define LIST(type) struct { type *at; int len; }
#define TEXT const char *, int
#define MAYBE_TEXT int, TEXT
#define MAYBE_INT int, int

typedef struct { const char *at; int len; } text;
typedef OPTION(text) maybe_text;
typedef OPTION(uint64_t) maybe_number;
typedef OPTION(uint8_t) maybe_case;
typedef OPTION(int) maybe_handle;
typedef struct { text key, value; uint64_t revision; maybe_number expires_at; } entry;
typedef struct { uint64_t length, revision; maybe_text content_type, file_name; } metadata;

typedef struct {
  text id;
  uint8_t trigger;
  int attempt;
  text payload;
  OPTION(struct { text key; uint64_t revision; maybe_text value; }) change;
  OPTION(struct { text name; uint64_t scheduled; int missed; }) timer;
} event;

typedef LIST(event) events;
typedef struct { text name, input; OPTION(event) event; } request;

typedef struct {
  text app, name, id;
  uint8_t trigger;
  int attempt;
  uint8_t priority;
  uint64_t remaining;
  maybe_text partition_key, fairness_key, traceparent, tracestate, user;
  LIST(text) claims;
} invocation;

typedef struct {
  uint8_t has_failed;
  union {
    struct { uint8_t code; text message; maybe_number retry_after; } failure;
    struct { text body; uint16_t status; maybe_text content_type; LIST(text) headers; } response;
    struct { LIST(entry) entries; maybe_text cursor; } page;
    LIST(OPTION(entry)) entries;
    OPTION(entry) entry;
    maybe_handle reader;
    int handle;
    text text;
  };
} result;

#define WORK(...) struct { text target, payload; OPTION(struct { __VA_ARGS__ }) options; maybe_handle batch; }
typedef WORK(maybe_number delay; maybe_case priority;
             maybe_text idempotency_key, ordering_key, partition_key, fairness_key;
             OPTION(struct { text key; uint64_t quiet, delay_max; }) debounce;) message;
typedef WORK(maybe_number delay; maybe_case priority;
             maybe_text ordering_key, partition_key, fairness_key, on_success, on_failure;) job;
typedef WORK(maybe_text id; maybe_number delay; maybe_text partition_key, fairness_key;
             maybe_case restart;) workflow;

typedef struct {
  text name, target, payload;
  uint8_t kind;
  union { uint64_t ms; struct { text cron; maybe_text zone; }; };
  maybe_case misfire, overlap;
  _Alignas(8) maybe_handle batch;
} timer;

enum { NOT_FOUND, FAILED = 9, DENIED = 13, THROTTLED = 27, UNMET, INVALID_ARGUMENT, INVALID_STATE };
enum { ABSENT, PRESENT, REVISION };
enum { AT, AFTER, EVERY, CRON };

FROM(context, "current") void current(invocation *);
FROM(context, "events") void all_events(events *);
FROM(context, "secret") void secret(TEXT, result *);
FROM(context, "progress") void progress(double, TEXT);
FROM(context, "append-output") void append_output(TEXT, result *);
FROM(context, "fail") void fail(int, TEXT, int, uint64_t);
FROM(store, "get") void get(TEXT, result *);
FROM(store, "get-many") void get_many(text *, int, result *);
FROM(store, "scan") void scan(MAYBE_TEXT, MAYBE_TEXT, MAYBE_TEXT, MAYBE_INT, MAYBE_INT, MAYBE_TEXT, result *);
FROM(store, "set") void set(TEXT, TEXT, MAYBE_INT, uint64_t, MAYBE_INT, result *);
FROM(store, "remove") void remove(TEXT, MAYBE_INT, result *);
FROM(store, "acquire") void acquire(TEXT, int, result *);
FROM(store, "[method]lock.token") void lock_token(int, uint64_t *);
FROM(store, "[resource-drop]lock") void lock_drop(int);
FROM(store, "[constructor]batch") int batch_new(void);
FROM(store, "[method]batch.require") void batch_require(int, TEXT, int, uint64_t, result *);
FROM(store, "[method]batch.commit") void batch_commit(int, result *);
FROM(blobs, "open") void blob_open(TEXT, result *);
FROM(blobs, "create") void blob_create(TEXT, MAYBE_TEXT, MAYBE_TEXT, result *);
FROM(blobs, "[method]reader.describe") void blob_describe(int, metadata *);
FROM(blobs, "[method]reader.read") void blob_read(int, uint64_t, int, result *);
FROM(blobs, "[method]writer.write") void blob_write(int, TEXT, result *);
FROM(blobs, "[method]writer.set") void blob_set(int, int, uint64_t, MAYBE_INT, result *);
FROM(messages, "send") void send(message *, result *);
FROM(messages, "enqueue-job") void enqueue_job(job *, result *);
FROM(timers, "set") void timer_set(timer *, result *);
FROM(timers, "remove") void timer_remove(TEXT, MAYBE_INT, result *);
FROM(workflows, "start") void workflow_start(workflow *, result *);
FROM(workflows, "signal") void workflow_signal(TEXT, TEXT, TEXT, TEXT, MAYBE_INT, result *);
FROM(workflows, "cancel") void workflow_cancel(TEXT, TEXT, MAYBE_INT, result *);
FROM(calls, "call") void call(TEXT, TEXT, int, MAYBE_TEXT, MAYBE_TEXT, result *);
