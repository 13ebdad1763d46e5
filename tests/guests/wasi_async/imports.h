// The guest's imports in the canonical ABI. OUT receives a result that does not fit a number.
typedef long long i64;
typedef struct { const char *at; int length; } Text;

#define TEXT const char *, int
#define OUT void *
#define FROM(module, name) __attribute__((import_module(module), import_name(name)))

FROM("$root", "[waitable-set-new]") int set_new(void);
FROM("$root", "[waitable-set-wait]") int set_wait(int, OUT);
FROM("$root", "[waitable-join]") void join(int, int);
FROM("[export]wasi:cli/run@0.3.0", "[task-return]run") void task_return(int);

FROM("wasi:cli/stdout@0.2.0", "get-stdout") int older_stdout(void);
FROM("wasi:io/streams@0.2.0", "[method]output-stream.blocking-write-and-flush")
void older_write(int, TEXT, OUT);

#define STDOUT "wasi:cli/stdout@0.3.0"
FROM(STDOUT, "write-via-stream") int stdout_from(int);
FROM(STDOUT, "[stream-new-0]write-via-stream") i64 bytes_new(void);
FROM(STDOUT, "[async-lower][stream-read-0]write-via-stream") int bytes_read(int, OUT, int);
FROM(STDOUT, "[async-lower][stream-write-0]write-via-stream") int bytes_write(int, TEXT);
FROM(STDOUT, "[stream-drop-readable-0]write-via-stream") void bytes_drop(int);
FROM(STDOUT, "[stream-drop-writable-0]write-via-stream") void bytes_close(int);
FROM(STDOUT, "[async-lower][future-read-1]write-via-stream") int standard_result(int, OUT);
FROM("wasi:cli/stderr@0.3.0", "write-via-stream") int stderr_from(int);
FROM("wasi:cli/stdin@0.3.0", "read-via-stream") void stdin_open(OUT);
FROM("wasi:cli/environment@0.3.0", "get-arguments") void arguments(OUT);
FROM("wasi:cli/environment@0.3.0", "get-initial-cwd") void initial_folder(OUT);
FROM("wasi:cli/exit@0.3.0", "exit") void exit_with(int);
FROM("wasi:cli/terminal-stderr@0.3.0", "get-terminal-stderr") void error_terminal(OUT);

FROM("wasi:clocks/system-clock@0.3.0", "now") void system_now(OUT);
FROM("wasi:clocks/system-clock@0.3.0", "get-resolution") i64 system_resolution(void);
FROM("wasi:clocks/monotonic-clock@0.3.0", "[async-lower]wait-for") int wait_for(i64);
FROM("wasi:random/random@0.3.0", "get-random-bytes") void random_bytes(i64, OUT);
FROM("wasi:random/insecure@0.3.0", "get-insecure-random-u64") i64 insecure_number(void);
FROM("wasi:random/insecure-seed@0.3.0", "get-insecure-seed") void insecure_seed(OUT);

#define FILES "wasi:filesystem/types@0.3.0"
#define FILE "[method]descriptor."
FROM("wasi:filesystem/preopens@0.3.0", "get-directories") void preopens(OUT);
FROM(FILES, FILE "open-at") void file_open(int, int, TEXT, int, int, OUT);
FROM(FILES, FILE "get-flags") void file_flags(int, OUT);
FROM(FILES, FILE "get-type") void file_type(int, OUT);
FROM(FILES, FILE "stat") void file_stat(int, OUT);
FROM(FILES, FILE "advise") void file_advise(int, i64, i64, int, OUT);
FROM(FILES, FILE "symlink-at") void link_create(int, TEXT, TEXT, OUT);
FROM(FILES, FILE "remove-directory-at") void folder_remove(int, TEXT, OUT);
FROM(FILES, FILE "read-via-stream") void file_read(int, i64, OUT);
FROM(FILES, FILE "write-via-stream") int file_write(int, int, i64);
FROM(FILES, FILE "append-via-stream") int file_append(int, int);
FROM(FILES, FILE "read-directory") void folder_list(int, OUT);
FROM(FILES, "[async-lower][stream-read-0]" FILE "read-directory") int entries_read(int, OUT, int);
FROM(FILES, "[stream-drop-readable-0]" FILE "read-directory") void entries_drop(int);
FROM(FILES, "[async-lower][future-read-1]" FILE "read-directory") int file_result(int, OUT);

FROM("wasi:sockets/types@0.3.0", "[static]tcp-socket.create") void tcp_create(int, OUT);
FROM("wasi:sockets/types@0.3.0", "[static]udp-socket.create") void udp_create(int, OUT);
FROM("wasi:sockets/ip-name-lookup@0.3.0", "resolve-addresses") void resolve(TEXT, OUT);

#define KEYS "spin:key-value/key-value@3.0.0"
FROM(KEYS, "[static]store.open") void store_open(TEXT, OUT);
FROM(KEYS, "[async-lower][method]store.get") int store_get(int, TEXT, OUT);
FROM(KEYS, "[method]store.set") void store_set(int, TEXT, TEXT, OUT);
FROM(KEYS, "[async-lower][method]store.set") int store_start_set(void *, OUT);
FROM(KEYS, "[method]store.delete") void store_delete(int, TEXT, OUT);
FROM(KEYS, "[method]store.exists") void store_exists(int, TEXT, OUT);
FROM(KEYS, "[method]store.get-keys") void store_keys(int, OUT);
FROM(KEYS, "[async-lower][stream-read-0][method]store.get-keys") int keys_read(int, OUT, int);
FROM(KEYS, "[stream-drop-readable-0][method]store.get-keys") void keys_drop(int);
FROM(KEYS, "[async-lower][future-read-1][method]store.get-keys") int keys_result(int, OUT);
FROM("spin:variables/variables@3.0.0", "get") void variable_get(TEXT, OUT);
FROM("spin:redis/redis@3.0.0", "[static]connection.open") void redis_open(TEXT, OUT);

// The stream without values with which Rust's bindings wake a task.
FROM("$root", "[stream-new-unit]") i64 wake_new(void);
FROM("$root", "[async-lower][stream-read-unit]") int wake_read(int, OUT, int);
FROM("$root", "[stream-cancel-read-unit]") int wake_cancel(int);
