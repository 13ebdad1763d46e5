// The guest's imports in the canonical ABI. OUT receives a result that does not fit a number.
typedef long long i64;
typedef struct { const char *at; int length; } Text;

#define TEXT const char *, int
#define OUT void *
#define FROM(module, name) __attribute__((import_module(module), import_name(name)))

#define HTTP "wasi:http/types@0.2.12"
FROM(HTTP, "[constructor]fields") int fields_new(void);
FROM(HTTP, "[static]fields.from-list") void fields_from(void *, int, OUT);
FROM(HTTP, "[method]fields.get") void fields_get(int, TEXT, OUT);
FROM(HTTP, "[method]fields.has") int fields_has(int, TEXT);
FROM(HTTP, "[method]fields.set") void fields_set(int, TEXT, Text *, int, OUT);
FROM(HTTP, "[method]fields.append") void fields_append(int, TEXT, TEXT, OUT);
FROM(HTTP, "[method]fields.delete") void fields_delete(int, TEXT, OUT);
FROM(HTTP, "[method]fields.entries") void fields_entries(int, OUT);
FROM(HTTP, "[method]fields.clone") int fields_clone(int);
FROM(HTTP, "[resource-drop]fields") void fields_drop(int);
FROM(HTTP, "[method]incoming-request.method") void request_method(int, OUT);
FROM(HTTP, "[method]incoming-request.path-with-query") void request_path(int, OUT);
FROM(HTTP, "[method]incoming-request.scheme") void request_scheme(int, OUT);
FROM(HTTP, "[method]incoming-request.authority") void request_authority(int, OUT);
FROM(HTTP, "[method]incoming-request.headers") int request_headers(int);
FROM(HTTP, "[method]incoming-request.consume") void request_consume(int, OUT);
FROM(HTTP, "[resource-drop]incoming-request") void request_drop(int);
FROM(HTTP, "[method]incoming-body.stream") void incoming_stream(int, OUT);
FROM(HTTP, "[static]incoming-body.finish") int incoming_finish(int);
FROM(HTTP, "[method]future-trailers.subscribe") int trailers_subscribe(int);
FROM(HTTP, "[method]future-trailers.get") void trailers_get(int, OUT);
FROM(HTTP, "[constructor]outgoing-response") int response_new(int);
FROM(HTTP, "[method]outgoing-response.status-code") int response_status(int);
FROM(HTTP, "[method]outgoing-response.set-status-code") int response_set_status(int, int);
FROM(HTTP, "[method]outgoing-response.headers") int response_headers(int);
FROM(HTTP, "[method]outgoing-response.body") void response_body(int, OUT);
FROM(HTTP, "[static]response-outparam.set") void respond(int, int, int, int, i64, int, int, int, int);
FROM(HTTP, "[method]outgoing-body.write") void body_write(int, OUT);
FROM(HTTP, "[static]outgoing-body.finish") void body_finish(int, int, int, OUT);
FROM(HTTP, "[resource-drop]outgoing-body") void body_drop(int);
FROM(HTTP, "[constructor]outgoing-request") int call_new(int);
FROM(HTTP, "[method]outgoing-request.method") void call_method(int, OUT);
FROM(HTTP, "[method]outgoing-request.set-method") int call_set_method(int, int, TEXT);
FROM(HTTP, "[method]outgoing-request.set-scheme") int call_set_scheme(int, int, int, TEXT);
FROM(HTTP, "[method]outgoing-request.set-authority") int call_set_authority(int, int, TEXT);
FROM(HTTP, "[method]outgoing-request.set-path-with-query") int call_set_path(int, int, TEXT);
FROM(HTTP, "[method]outgoing-request.body") void call_body(int, OUT);
FROM(HTTP, "[constructor]request-options") int options_new(void);
FROM(HTTP, "[method]request-options.set-first-byte-timeout") int options_set_first(int, int, i64);
FROM(HTTP, "[method]request-options.set-between-bytes-timeout") int options_set_between(int, int, i64);
FROM(HTTP, "[method]future-incoming-response.subscribe") int future_subscribe(int);
FROM(HTTP, "[method]future-incoming-response.get") void future_get(int, OUT);
FROM(HTTP, "[resource-drop]future-incoming-response") void future_drop(int);
FROM(HTTP, "[method]incoming-response.status") int reply_status(int);
FROM(HTTP, "[method]incoming-response.headers") int reply_headers(int);
FROM(HTTP, "[method]incoming-response.consume") void reply_consume(int, OUT);
FROM(HTTP, "[resource-drop]incoming-response") void reply_drop(int);
FROM(HTTP, "http-error-code") void error_code(int, OUT);

#define OUTGOING "wasi:http/outgoing-handler@0.2.12"
FROM(OUTGOING, "handle") void call_send(int, int, int, OUT);

#define STREAMS "wasi:io/streams@0.2.12"
FROM(STREAMS, "[method]input-stream.blocking-read") void input_read(int, i64, OUT);
FROM(STREAMS, "[method]input-stream.blocking-skip") void input_skip(int, i64, OUT);
FROM(STREAMS, "[resource-drop]input-stream") void input_drop(int);
FROM(STREAMS, "[method]output-stream.check-write") void output_check(int, OUT);
FROM(STREAMS, "[method]output-stream.blocking-write-and-flush") void output_write(int, TEXT, OUT);
FROM(STREAMS, "[method]output-stream.write-zeroes") void output_zeroes(int, i64, OUT);
FROM(STREAMS, "[method]output-stream.blocking-splice") void output_splice(int, int, i64, OUT);
FROM(STREAMS, "[resource-drop]output-stream") void output_drop(int);

#define POLL "wasi:io/poll@0.2.12"
FROM(POLL, "[method]pollable.ready") int is_ready(int);
FROM(POLL, "[method]pollable.block") void block(int);
FROM(POLL, "poll") void poll(int *, int, OUT);

#define CLOCK "wasi:clocks/monotonic-clock@0.2.12"
FROM(CLOCK, "now") i64 now(void);
FROM(CLOCK, "subscribe-duration") int after(i64);
FROM(CLOCK, "subscribe-instant") int at(i64);

#define STORE "wasi:keyvalue/store@0.2.0-draft2"
FROM(STORE, "open") void kv_open(TEXT, OUT);
FROM(STORE, "[method]bucket.get") void kv_get(int, TEXT, OUT);
FROM(STORE, "[method]bucket.set") void kv_set(int, TEXT, TEXT, OUT);
FROM(STORE, "[method]bucket.delete") void kv_delete(int, TEXT, OUT);
FROM(STORE, "[method]bucket.exists") void kv_exists(int, TEXT, OUT);
FROM(STORE, "[method]bucket.list-keys") void kv_list(int, int, TEXT, OUT);

#define ATOMICS "wasi:keyvalue/atomics@0.2.0-draft2"
FROM(ATOMICS, "increment") void kv_increment(int, TEXT, i64, OUT);
FROM(ATOMICS, "[static]cas.new") void cas_new(int, TEXT, OUT);
FROM(ATOMICS, "[method]cas.current") void cas_current(int, OUT);
FROM(ATOMICS, "swap") void cas_swap(int, TEXT, OUT);

#define BATCH "wasi:keyvalue/batch@0.2.0-draft2"
FROM(BATCH, "get-many") void kv_get_many(int, Text *, int, OUT);
FROM(BATCH, "set-many") void kv_set_many(int, Text *, int, OUT);
FROM(BATCH, "delete-many") void kv_delete_many(int, Text *, int, OUT);

#define DRAFT "wasi:keyvalue/store@0.2.0-draft"
FROM(DRAFT, "open") void draft_open(TEXT, OUT);
FROM(DRAFT, "[method]bucket.list-keys") void draft_list(int, int, i64, OUT);

#define DRAFT_ATOMICS "wasi:keyvalue/atomics@0.2.0-draft"
FROM(DRAFT_ATOMICS, "increment") void draft_increment(int, TEXT, i64, OUT);

#define DRAFT_BATCH "wasi:keyvalue/batch@0.2.0-draft"
FROM(DRAFT_BATCH, "get-many") void draft_get_many(int, Text *, int, OUT);

#define SPIN "fermyon:spin/key-value@2.0.0"
FROM(SPIN, "[static]store.open") void spin_open(TEXT, OUT);
FROM(SPIN, "[method]store.get-keys") void spin_keys(int, OUT);

#define VARIABLES "fermyon:spin/variables@2.0.0"
FROM(VARIABLES, "get") void spin_variable(TEXT, OUT);

#define CONFIG "wasi:config/store@0.2.0-draft"
FROM(CONFIG, "get") void config_get(TEXT, OUT);

#define RUNTIME "wasi:config/runtime@0.2.0-draft"
FROM(RUNTIME, "get-all") void config_all(OUT);

#define LOGGING "wasi:logging/logging"
FROM(LOGGING, "log") void log_write(int, TEXT, TEXT);

FROM("wasi:cli/stderr@0.2.12", "get-stderr") int standard_error(void);
