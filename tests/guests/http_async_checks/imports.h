// The guest's imports in the canonical ABI. OUT receives a result that does not fit a number.
typedef long long i64;
typedef struct { const char *at; int length; } Text;

#define TEXT const char *, int
#define OUT void *
#define FROM(module, name) __attribute__((import_module(module), import_name(name)))

#define HTTP "wasi:http/types@0.3.0"
FROM(HTTP, "[constructor]fields") int fields_new(void);
FROM(HTTP, "[method]fields.append") void fields_append(int, TEXT, TEXT, OUT);
FROM(HTTP, "[method]fields.get") void fields_get(int, TEXT, OUT);
FROM(HTTP, "[constructor]request-options") int options_new(void);
FROM(HTTP, "[method]request-options.set-first-byte-timeout") void options_set_first(int, int, i64, OUT);
FROM(HTTP, "[static]request.new") void request_new(int, int, int, int, int, int, OUT);
FROM(HTTP, "[method]request.get-path-with-query") void request_path(int, OUT);
FROM(HTTP, "[method]request.get-headers") int request_headers(int);
FROM(HTTP, "[method]request.set-method") int request_set_method(int, int, TEXT);
FROM(HTTP, "[method]request.set-scheme") int request_set_scheme(int, int, int, TEXT);
FROM(HTTP, "[method]request.set-authority") int request_set_authority(int, int, TEXT);
FROM(HTTP, "[method]request.set-path-with-query") int request_set_path(int, int, TEXT);
FROM(HTTP, "[static]request.consume-body") void request_consume(int, int, OUT);
FROM(HTTP, "[static]response.new") void response_new(int, int, int, int, OUT);
FROM(HTTP, "[method]response.set-status-code") int response_set_status(int, int);
FROM(HTTP, "[static]response.consume-body") void response_consume(int, int, OUT);
FROM(HTTP, "[resource-drop]response") void response_drop(int);

// Streams and futures are named after their position in a signature.
#define NEW "[static]response.new"
FROM(HTTP, "[stream-new-0]" NEW) i64 stream_new(void);
FROM(HTTP, "[async-lower][stream-read-0]" NEW) int stream_read(int, char *, int);
FROM(HTTP, "[async-lower][stream-write-0]" NEW) int stream_write(int, TEXT);
FROM(HTTP, "[stream-drop-writable-0]" NEW) void stream_close(int);
FROM(HTTP, "[future-new-1]" NEW) i64 trailers_new(void);
FROM(HTTP, "[async-lower][future-write-1]" NEW) int trailers_write(int, void *);
FROM(HTTP, "[future-new-2]" NEW) i64 outcome_new(void);
FROM(HTTP, "[async-lower][future-read-2]" NEW) int outcome_read(int, OUT);
FROM(HTTP, "[async-lower][future-write-2]" NEW) int outcome_write(int, void *);

FROM("wasi:http/client@0.3.0", "[async-lower]send") int send(int, OUT);
FROM("wasi:clocks/monotonic-clock@0.3.0", "[async-lower]wait-for") int wait_for(i64);
FROM("waverless:platform-async/calls@1.0.0", "[async-lower]call") int invoke(const void *, OUT);
FROM("wasi:cli/exit@0.3.0", "exit") void exit_with(int);
FROM("[export]wasi:http/handler@0.3.0", "[task-return]handle")
void task_return(int, int, int, i64, int, int, int, int);
FROM("$root", "[waitable-set-new]") int set_new(void);
FROM("$root", "[waitable-join]") void join(int, int);
FROM("$root", "[subtask-cancel]") int subtask_cancel(int);

#define STORE "wasi:keyvalue/store@0.2.0-draft2"
FROM(STORE, "open") void kv_open(TEXT, OUT);
FROM(STORE, "[method]bucket.set") void kv_set(int, TEXT, TEXT, OUT);
