// Checks WASI 0.3 from inside a command. The first argument selects the check. A failed check writes its
// line to standard error and traps.
#include "imports.h"

#define S(literal) literal, sizeof(literal) - 1
#define T(text) (text).at, (text).length
#define QUOTED(x) #x
#define LINE(x) "check in line " QUOTED(x)
#define CHECK(condition) ((condition) ? (void)0 : fail(S(LINE(__LINE__))))
#define OK(call) (call, CHECK(!r.b[0]), r.i[1])
#define FAILS(call, error) (call, CHECK(r.b[0] == 1 && r.b[4] == (error)))
#define AWAIT(function, handle, ...) await(handle, function(handle, __VA_ARGS__))
#define IS(text, literal) equal(text, S(literal))
#define EXPORT(name) __attribute__((export_name(name)))

enum { BLOCKED = -1, COMPLETED, DROPPED, CANCELLED };
enum { EXIT, YIELD, WAIT };
enum { RETURNED = 2 };
enum { CREATE = 1 };
enum { READ = 1, WRITE = 2 };
enum { DIRECTORY = 2, REGULAR = 5 };
enum { BAD_DESCRIPTOR = 2, IS_DIRECTORY = 13, NO_ENTRY = 19, NO_SPACE = 22, NOT_DIRECTORY = 23 };
enum { NOT_PERMITTED = 30, READ_ONLY = 32 };
enum { NO_STORE = 1, DENIED };
enum { INVALID_NAME, UNDEFINED };

typedef union { unsigned char b[128]; int i[32]; i64 l[16]; } Result;
typedef struct { int stream, future; } Source;

static Result r;
static int set, output;
static int (*next)(void);
static char buffer[4096];

EXPORT("cabi_realloc") void *allocate(void *old, int old_size, int align, int size) {
  (void)old, (void)old_size, (void)align;
  return (void *)(__builtin_wasm_memory_grow(0, (size >> 16) + 1) << 16);
}

static Text text(int *words) { return (Text){(char *)words[0], words[1]}; }

static int equal(Text one, const char *other, int length) {
  if (one.length != length) return 0;
  while (length--)
    if (one.at[length] != other[length]) return 0;
  return 1;
}

// Returns the final status of a read or write.
static int await(int handle, int status) {
  if (status != BLOCKED) return status;
  int event[2];
  join(handle, set);
  set_wait(set, event);
  join(handle, 0);
  return event[1];
}

static void await_call(int status) {
  if (status != RETURNED) await(status >> 4, BLOCKED);
}

// Returns the writable end of a stream that a function of the host reads.
static int connect(int (*reader)(int)) {
  i64 ends = bytes_new();
  reader((int)ends);
  return ends >> 32;
}

static void fail(const char *line, int length) {
  bytes_write(connect(stderr_from), line, length);
  __builtin_trap();
}

static void say(const char *bytes, int length) {
  CHECK(AWAIT(bytes_write, output, bytes, length) == length << 4);
}

// Copies a stream to standard output in reads of at most `size` bytes.
static void copy(int stream, int size) {
  for (int status = COMPLETED; (status & 15) == COMPLETED;) {
    status = AWAIT(bytes_read, stream, buffer, size);
    say(buffer, status >> 4);
  }
}

static void echo(void) {
  Source input;
  stdin_open(&input);
  copy(input.stream, 3);
  OK(AWAIT(standard_result, input.future, &r));
}

static void pipe(void) {
  Source input;
  stdin_open(&input);
  int written = stdout_from(input.stream);
  OK(AWAIT(standard_result, written, &r));
}

static void drop_input(void) {
  Source input;
  stdin_open(&input);
  say(buffer, AWAIT(bytes_read, input.stream, buffer, 2) >> 4);
  bytes_drop(input.stream);
  OK(AWAIT(standard_result, input.future, &r));
}

static void mix(void) {
  say(S("a"));
  OK(older_write(older_stdout(), S("b"), &r));
  say(S("c"));
}

static void system(void) {
  system_now(&r);
  CHECK(r.l[0] > 1700000000 && r.i[2] < 1000000000 && system_resolution() == 100);
  random_bytes(5, &r);
  CHECK(r.i[1] == 5);
  random_bytes(-1, &r);
  CHECK(r.i[1] == 16 << 20 && insecure_number() != insecure_number());
  insecure_seed(r.l);
  insecure_seed(r.l + 2);
  CHECK(r.l[0] == r.l[2] && r.l[1] == r.l[3]);
  error_terminal(&r);
  CHECK(!r.b[0]);
  initial_folder(&r);
  CHECK(!r.b[0]);
}

static void seed(void) {
  insecure_seed(&r);
  for (int index = 0; index < 16; index++) say(&"0123456789abcdef"[r.b[index] & 15], 1);
}

static void wake(void) {
  int reader = (int)wake_new();
  CHECK(wake_read(reader, 0, 1) == BLOCKED);
  join(reader, set);
  CHECK(wake_cancel(reader) == CANCELLED);
}

static int root(void) {
  preopens(&r);
  return *(int *)r.i[0];
}

static int open(const char *path, int length, int options) {
  return OK(file_open(root(), 0, path, length, options, 0, &r));
}

// Writes at an offset, or at the end for -1. The result is in `r`.
static void write(int file, i64 offset, const char *bytes, int length) {
  i64 ends = bytes_new();
  int result = offset < 0 ? file_append(file, (int)ends) : file_write(file, (int)ends, offset);
  int writer = ends >> 32;
  AWAIT(bytes_write, writer, bytes, length);
  bytes_close(writer);
  AWAIT(file_result, result, &r);
}

static void read_package(void) {
  int file = open(S("list/a"), 0);
  file_stat(file, &r);
  CHECK(!r.b[0] && r.b[8] == REGULAR && r.l[4] == 6);
  Source part, rest;
  file_read(file, 0, &part);
  file_read(file, 3, &rest);
  say(buffer, AWAIT(bytes_read, part.stream, buffer, 2) >> 4);
  bytes_drop(part.stream);
  OK(AWAIT(file_result, part.future, &r));
  copy(rest.stream, 2);
  OK(AWAIT(file_result, rest.future, &r));
}

static void write_temporary(void) {
  FAILS(file_open(root(), 0, S("tmp/a"), 0, READ, &r), NO_ENTRY);
  int file = open(S("tmp/a"), CREATE);
  CHECK((OK(file_flags(file, &r)) & 255) == (READ | WRITE));
  OK(write(file, 0, S("abc")));
  OK(write(file, 1, S("B")));
  OK(write(file, -1, S("d")));
  FAILS(write(file, -1, buffer, sizeof buffer), NO_SPACE);
  Source content;
  file_read(file, 0, &content);
  copy(content.stream, sizeof buffer);
}

static void refuse_files(void) {
  FAILS(file_open(root(), 0, S("new"), CREATE, 0, &r), READ_ONLY);
  FAILS(file_open(root(), 0, S("../a"), 0, READ, &r), NOT_PERMITTED);
  int file = open(S("list/a"), 0);
  FAILS(write(file, 0, S("a")), BAD_DESCRIPTOR);
  Source source;
  folder_list(file, &source);
  FAILS(AWAIT(file_result, source.future, &r), NOT_DIRECTORY);
  int folder = open(S("tmp"), 0);
  CHECK((OK(file_type(folder, &r)) & 255) == DIRECTORY);
  file_read(folder, 0, &source);
  CHECK(AWAIT(bytes_read, source.stream, buffer, 1) == DROPPED);
  FAILS(AWAIT(file_result, source.future, &r), IS_DIRECTORY);
  FAILS(file_advise(folder, 0, 0, 0, &r), BAD_DESCRIPTOR);
  OK(link_create(folder, S(".."), S("up"), &r));
  FAILS(folder_remove(folder, S("up/"), &r), NOT_PERMITTED);
}

// Writes the names that each read returns, with a slash after a folder and a space after a read.
static void list(void) {
  struct { unsigned char type, padding[15]; Text name; } entries[2];
  int folder = open(S("list"), 0);
  Source all, dropped;
  folder_list(folder, &all);
  folder_list(folder, &dropped);
  CHECK(AWAIT(entries_read, dropped.stream, entries, 1) == 1 << 4);
  entries_drop(dropped.stream);
  OK(AWAIT(file_result, dropped.future, &r));
  for (int status = COMPLETED; (status & 15) == COMPLETED; say(S(" "))) {
    status = AWAIT(entries_read, all.stream, entries, 2);
    for (int index = 0; index < status >> 4; index++) {
      say(T(entries[index].name));
      say("/", entries[index].type == DIRECTORY);
    }
  }
  OK(AWAIT(file_result, all.future, &r));
}

static void sockets(void) {
  FAILS(tcp_create(0, &r), 0);
  FAILS(udp_create(1, &r), 0);
  FAILS(resolve(S("localhost"), &r), 0);
}

static void keys(void) {
  int store = OK(store_open(S("kept"), &r));
  OK(store_set(store, S("a"), S("1"), &r));
  OK(store_set(store, S("b"), S("2"), &r));
  OK(store_set(store, S("c"), S("3"), &r));
  OK(store_delete(store, S("c"), &r));
  CHECK((OK(store_exists(store, S("b"), &r)) & 255) == 1);
  Result found, absent;
  int first = store_get(store, S("a"), &found);
  int second = store_get(store, S("c"), &absent);
  await_call(first);
  await_call(second);
  CHECK(!found.b[0] && found.b[4] && IS(text(found.i + 2), "1") && !absent.b[0] && !absent.b[4]);
}

static void list_keys(void) {
  int store = OK(store_open(S("listed"), &r));
  Source all, dropped;
  store_keys(store, &all);
  store_keys(store, &dropped);
  keys_drop(dropped.stream);
  OK(AWAIT(keys_result, dropped.future, &r));
  Text names[2];
  for (int status = COMPLETED; (status & 15) == COMPLETED;) {
    status = AWAIT(keys_read, all.stream, names, 2);
    for (int index = 0; index < status >> 4; index++) say(T(names[index]));
  }
  OK(AWAIT(keys_result, all.future, &r));
}

// Opens listings of the default bucket, and drops or keeps them unread.
static void open_listings(int drops) {
  int store = OK(store_open(S("default"), &r));
  for (int count = 0; count < 100; count++) {
    store_keys(store, &r);
    if (drops) keys_drop(r.i[0]);
  }
}

static void deny_keys(void) {
  FAILS(store_open(S("a/b"), &r), NO_STORE);
  int store = OK(store_open(S("narrow"), &r));
  FAILS(store_set(store, S("b"), S("1"), &r), DENIED);
  FAILS(await_call(store_get(store, S("b"), &r)), DENIED);
  Source listing;
  store_keys(store, &listing);
  CHECK(AWAIT(keys_read, listing.stream, buffer, 1) == DROPPED);
  FAILS(AWAIT(keys_result, listing.future, &r), DENIED);
}

static void variables(void) {
  OK(variable_get(S("color"), &r));
  say(T(text(r.i + 1)));
  FAILS(variable_get(S("size"), &r), UNDEFINED);
  FAILS(variable_get(S("-"), &r), INVALID_NAME);
}

// Returns to the host until a handle has an event.
static int suspend(int handle, int (*continuation)(void)) {
  join(handle, set);
  next = continuation;
  return WAIT | set << 4;
}

static int finish(void) {
  task_return(0);
  return EXIT;
}

static int write_rest(void) {
  say(S(" after"));
  return EXIT;
}

static int write_late(void) {
  say(S("before"));
  task_return(0);
  return suspend(wait_for(50000000) >> 4, write_rest);
}

static int write_blocks(void) {
  static int count;
  while (count++ < 10000)
    if (bytes_write(output, buffer, sizeof buffer) == BLOCKED) return suspend(output, write_blocks);
  return finish();
}

static int report_value(void) {
  say(T(text(r.i + 2)));
  return finish();
}

// Reads a key while the store has not completed a write.
static int use_slow_store(void) {
  static Result written;
  struct { int store; Text key, value; } pair = {OK(store_open(S("default"), &r)), {S("b")}, {S("2")}};
  store_start_set(&pair, &written);
  return suspend(store_get(pair.store, S("a"), &r) >> 4, report_value);
}

// The stub that Rust exports beside the function of WASI 0.3.
EXPORT("wasi:cli/run@0.2.0#run") int older_run(void) { __builtin_trap(); }

EXPORT("[async-lift]wasi:cli/run@0.3.0#run") int run(void) {
  set = set_new();
  output = connect(stdout_from);
  arguments(&r);
  Text check = ((Text *)r.i[0])[1];
  if (IS(check, "echo")) echo();
  else if (IS(check, "pipe")) pipe();
  else if (IS(check, "drop-input")) drop_input();
  else if (IS(check, "mix")) mix();
  else if (IS(check, "exit")) say(S("before")), exit_with(0);
  else if (IS(check, "system")) system();
  else if (IS(check, "seed")) seed();
  else if (IS(check, "wake")) wake();
  else if (IS(check, "read")) read_package();
  else if (IS(check, "write")) write_temporary();
  else if (IS(check, "refuse")) refuse_files();
  else if (IS(check, "list")) list();
  else if (IS(check, "sockets")) sockets();
  else if (IS(check, "keys")) keys();
  else if (IS(check, "list-keys")) list_keys();
  else if (IS(check, "keep-listings")) open_listings(0);
  else if (IS(check, "drop-listings")) open_listings(1);
  else if (IS(check, "deny-keys")) deny_keys();
  else if (IS(check, "variables")) variables();
  else if (IS(check, "redis")) redis_open(S(""), &r);
  else if (IS(check, "late")) return write_late();
  else if (IS(check, "blocks")) return write_blocks();
  else if (IS(check, "slow-store")) return use_slow_store();
  else {
    CHECK(IS(check, "fail"));
    int store = OK(store_open(S("failed"), &r));
    OK(store_set(store, S("a"), S("written"), &r));
    bytes_write(connect(stderr_from), S("the reason"));
    task_return(1);
    return EXIT;
  }
  return finish();
}

EXPORT("[callback][async-lift]wasi:cli/run@0.3.0#run") int resume(int event, int handle, int status) {
  (void)event, (void)status;
  join(handle, 0);
  return next();
}
