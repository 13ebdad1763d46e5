// Checks the WASI interfaces from inside a component. The path selects the check, and the query is its
// argument. A failed check writes its line to standard error and traps.
#include "imports.h"

#define S(literal) literal, sizeof(literal) - 1
#define T(text) (text).at, (text).length
#define QUOTED(x) #x
#define LINE(x) "check in line " QUOTED(x)
#define CHECK(condition) ((condition) ? (void)0 : fail(S(LINE(__LINE__))))
#define OK(call) (call, CHECK(!r.b[0]), r.i[1])
#define FAILS(call, offset, error) (call, CHECK(r.b[0] == 1 && r.b[offset] == (error)))
#define IS(text, literal) equal(text, S(literal))
#define MS 1000000LL

enum { INVALID, FORBIDDEN, IMMUTABLE };
enum { FAILED, CLOSED };
enum { NO_STORE, DENIED, OTHER };
enum { GET = 0, POST = 2, OTHER_METHOD = 9 };
enum { URI_INVALID = 19, RESPONSE_SIZE = 28, INTERNAL = 38 };

static union { unsigned char b[64]; int i[16]; i64 l[8]; } r;
static int request, outparam, headers, response, body, output, incoming;
static Text query;
static char heap[1 << 20];
static int used;

__attribute__((export_name("cabi_realloc"))) void *allocate(void *old, int old_size, int align, int size) {
  (void)old, (void)old_size;
  used = ((used + align - 1) & -align) + size;
  return heap + used - size;
}

static void fail(const char *line, int length) {
  output_write(standard_error(), line, length, &r);
  __builtin_trap();
}

static Text text(int word) { return (Text){(char *)r.i[word], r.i[word + 1]}; }
static Text *texts(int word) { return (Text *)r.i[word]; }

static int equal(Text one, const char *other, int length) {
  if (one.length != length) return 0;
  while (length--)
    if (one.at[length] != other[length]) return 0;
  return 1;
}

// Returns the text from the first `mark` on, and shortens `whole` to the part before it.
static Text split(Text *whole, char mark) {
  Text rest = *whole;
  while (rest.length && *rest.at != mark) rest.at++, rest.length--;
  whole->length -= rest.length;
  return rest;
}

static void begin(void) {
  if (response) return;
  response = response_new(headers);
  body = OK(response_body(response, &r));
  output = OK(body_write(body, &r));
}

static void send(void) {
  begin();
  if (outparam) respond(outparam, 0, response, 0, 0, 0, 0, 0, 0);
  outparam = 0;
}

static void say(Text part) { begin(), OK(output_write(output, T(part), &r)); }
static void word(Text part) { say(part), say((Text){S(" ")}); }

static void number(int value) {
  char digits[12], *first = digits + 12;
  do *--first = '0' + value % 10;
  while (value /= 10);
  word((Text){first, digits + 12 - first});
}

static void words(int at_word, int per_item) {
  Text *items = texts(at_word);
  for (int left = r.i[at_word + 1] * per_item; left; left--) word(*items++);
}

static void finish(int trailers) { output_drop(output), body_finish(body, !!trailers, trailers, &r), body = 0; }

static int input(void) {
  incoming = OK(request_consume(request, &r));
  return OK(incoming_stream(incoming, &r));
}

// Returns the HTTP error code of a failure, or 0 at the end.
static int copy(int from, int to) {
  do output_splice(to, from, -1, &r);
  while (!r.b[0]);
  if (r.b[8] == CLOSED) return 0;
  error_code(r.i[3], &r);
  return r.b[8];
}

static void describe(void) {
  request_method(request, &r);
  r.b[0] == OTHER_METHOD ? word(text(1)) : number(r.b[0]);
  request_scheme(request, &r), number(r.b[4]);
  request_authority(request, &r), word(text(1));
  request_path(request, &r), word(text(1));
  fields_entries(request_headers(request), &r), words(0, 2);
  copy(input(), output);
}

static void fields(void) {
  FAILS(fields_append(headers, S("a b"), S("1"), &r), 1, INVALID);
  FAILS(fields_append(headers, S("a"), S("1\r\nb: 2"), &r), 1, INVALID);
  FAILS(fields_delete(headers, S(""), &r), 1, INVALID);
  FAILS(fields_append(headers, S("Transfer-Encoding"), S("chunked"), &r), 1, FORBIDDEN);
  FAILS(fields_from((Text[]){{S("host")}, {S("a")}}, 1, &r), 4, FORBIDDEN);
  OK(fields_append(headers, S("set-cookie"), S("old"), &r));
  OK(fields_set(headers, S("Set-Cookie"), (Text[]){{S("a=1")}, {S("b=2")}}, 2, &r));
  FAILS(fields_set(headers, S("set-cookie"), (Text[]){{S("c=3")}, {S("\n")}}, 2, &r), 1, INVALID);
  int clone = fields_clone(headers);
  OK(fields_delete(clone, S("SET-COOKIE"), &r));
  CHECK(fields_has(headers, S("set-cookie")) && !fields_has(clone, S("set-cookie")));
  OK(fields_append(clone, S("X-Raw"), S("\xff\t"), &r));
  fields_entries(clone, &r), CHECK(r.i[1] == 1 && IS(texts(0)[0], "X-Raw") && IS(texts(0)[1], "\xff\t"));
  fields_get(headers, S("SET-cookie"), &r), CHECK(r.i[1] == 2 && IS(texts(0)[1], "b=2"));
  fields_get(headers, S("a b"), &r), CHECK(r.i[1] == 0);
  FAILS(fields_delete(request_headers(request), S("a"), &r), 1, IMMUTABLE);
  begin();
  int view = response_headers(response);
  FAILS(fields_append(view, S("a"), S("1"), &r), 1, IMMUTABLE);
  OK(fields_append(fields_clone(view), S("a"), S("1"), &r));
  fields_drop(view);
  CHECK(response_set_status(response, 99) && response_status(response) == 200);
  CHECK(!response_set_status(response, 201));
}

// Expects the body "abcdef".
static void streams(void) {
  int from = input();
  begin();
  request_consume(request, &r), CHECK(r.b[0]);
  incoming_stream(incoming, &r), CHECK(r.b[0]);
  response_body(response, &r), CHECK(r.b[0]);
  body_write(body, &r), CHECK(r.b[0]);
  OK(input_read(from, 0, &r)), CHECK(r.i[2] == 0);
  OK(input_read(from, 1, &r)), say(text(1));
  OK(input_skip(from, 1, &r)), CHECK(r.l[1] == 1);
  OK(output_check(output, &r)), OK(output_zeroes(output, 2, &r));
  send();
  CHECK(!copy(from, output));
  FAILS(input_read(from, 0, &r), 4, CLOSED);
  input_drop(from);
}

static void trailers(void) {
  int future = incoming_finish(OK(request_consume(request, &r)));
  block(trailers_subscribe(future));
  trailers_get(future, &r), CHECK(r.b[0] && !r.b[8] && !r.b[16] && !r.b[24]);
  trailers_get(future, &r), CHECK(r.b[0] && r.b[8]);
  send();
  finish(OK(fields_from((Text[]){{S("sum")}, {S("1")}}, 1, &r)));
}

static void clocks(void) {
  i64 start = now();
  int waits[] = {after(-1), after(5 * MS), at(start)};
  CHECK(!is_ready(waits[0]) && is_ready(waits[2]));
  poll(waits, 2, &r), CHECK(r.i[1] == 1 && *(int *)r.i[0] == 1 && now() - start >= 5 * MS);
  poll(waits, 3, &r), CHECK(r.i[1] == 2);
}

static void length(void) {
  OK(fields_append(headers, S("content-length"), T(query), &r));
  send();
  output_write(output, S("abc"), &r);
  if (r.b[0]) {
    CHECK(r.b[4] == FAILED), error_code(r.i[2], &r), CHECK(r.b[8] == RESPONSE_SIZE);
    FAILS(output_check(output, &r), 8, CLOSED);
  }
  finish(0), CHECK(IS(query, "3") ? !r.b[0] : r.b[0] && r.b[8] == RESPONSE_SIZE);
}

static int bucket(void) { return OK(kv_open(T(query), &r)); }

static void keys(void) {
  int b = bucket(), draft = OK(draft_open(T(query), &r));
  Text names[] = {{S("a")}, {S("none")}, {S("b")}};
  FAILS(kv_open(S("a/b"), &r), 4, NO_STORE);
  FAILS(kv_open(heap + sizeof heap - 257, 257, &r), 4, NO_STORE);
  FAILS(spin_open(S("a/b"), &r), 4, NO_STORE + 1);
  FAILS(kv_set(OK(kv_open(S("closed"), &r)), S("a"), S("1"), &r), 4, DENIED);
  OK(kv_get(b, S("a"), &r)), CHECK(!r.b[4]);
  OK(kv_set_many(b, (Text[]){{S("a")}, {S("one")}, {S("b")}, {S("")}}, 2, &r));
  OK(kv_get(b, S("a"), &r)), CHECK(r.b[4] && IS(text(2), "one"));
  OK(kv_exists(b, S("b"), &r)), CHECK(r.b[4]);
  char *items = (char *)OK(kv_get_many(b, names, 3, &r));
  CHECK(IS(*(Text *)(items + 12), "one") && IS(*(Text *)(items + 20), "none") && !items[28] && items[48]);
  items = (char *)OK(draft_get_many(draft, names, 3, &r));
  CHECK(IS(*(Text *)(items + 4), "a") && IS(*(Text *)(items + 12), "one") && !items[20] && items[40]);
  FAILS(kv_increment(b, S("a"), 1, &r), 8, OTHER);
  OK(kv_delete_many(b, names, 2, &r)), OK(kv_delete(b, S("b"), &r));
  OK(kv_exists(b, S("b"), &r)), CHECK(!r.b[4]);
  OK(draft_increment(draft, S("a"), 5, &r)), CHECK(r.l[1] == 5);
  FAILS(draft_increment(draft, S("a"), -1, &r), 8, OTHER);
  int seen = OK(cas_new(b, S("a"), &r));
  OK(kv_increment(b, S("a"), -7, &r)), CHECK(r.l[1] == -2);
  FAILS(cas_swap(seen, S("lost"), &r), 4, 1), seen = r.i[2];
  OK(cas_current(seen, &r)), CHECK(IS(text(2), "-2"));
  OK(cas_swap(seen, S("swapped"), &r));
}

// Writes the keys three times, once for each way to list them.
static void list(void) {
  int b = bucket(), draft = OK(draft_open(T(query), &r)), more = 0;
  Text cursor = {0, 0};
  do OK(kv_list(b, more, T(cursor), &r)), more = r.b[12], cursor = text(4), words(1, 1);
  while (more);
  i64 count = 0;
  do {
    // The repeated call has to find its position again, like a call in a later invocation.
    OK(draft_list(draft, more, count, &r));
    int length = r.i[3];
    OK(draft_list(draft, more, count, &r)), CHECK(r.i[3] == length);
    more = r.b[16], count = r.l[3], words(2, 1);
  } while (more);
  OK(spin_keys(OK(spin_open(T(query), &r)), &r)), words(1, 1);
}

static void config(void) {
  OK(config_get(S("none"), &r)), CHECK(!r.b[4]);
  FAILS(spin_variable(S("none"), &r), 4, 1);
  OK(config_get(T(query), &r)), word(text(2));
  OK(spin_variable(T(query), &r)), word(text(1));
  OK(config_all(&r)), words(1, 2);
}

// The query is an authority with a path.
static int call(int method) {
  Text authority = query, path = split(&authority, '/');
  int made = call_new(fields_clone(request_headers(request)));
  CHECK(!call_set_method(made, method, 0, 0) && !call_set_scheme(made, 1, 0, 0, 0));
  CHECK(!call_set_authority(made, 1, T(authority)) && !call_set_path(made, 1, T(path)));
  return made;
}

// Returns 0 after writing an error code.
static int start(int made, int options) {
  call_send(made, !!options, options, &r);
  return r.b[0] ? number(r.b[8]), 0 : r.i[2];
}

// Writes the status, the header x-reply and the body, or an error code.
static void receive(int future) {
  if (!future) return;
  block(future_subscribe(future));
  future_get(future, &r), CHECK(r.b[0] && !r.b[8]);
  if (r.b[16]) return number(r.b[24]);
  int reply = r.i[6], view = reply_headers(reply);
  future_get(future, &r), CHECK(r.b[0] && r.b[8]);
  future_drop(future);
  number(reply_status(reply));
  fields_get(view, S("x-reply"), &r), words(0, 1), fields_drop(view);
  int content = OK(reply_consume(reply, &r)), from = OK(incoming_stream(content, &r));
  reply_drop(reply), send();
  int code = copy(from, output);
  input_drop(from);
  trailers_get(incoming_finish(content), &r), CHECK(r.b[0] && r.b[16] == !!code);
  if (code) number(code);
}

static void forward(int method, int finishes) {
  int made = call(method), content = OK(call_body(made, &r)), to = OK(body_write(content, &r));
  int future = start(made, 0);
  copy(input(), to), output_drop(to);
  finishes ? body_finish(content, 0, 0, &r) : body_drop(content);
  receive(future);
}

static void invalid_calls(void) {
  int made = call_new(fields_new());
  CHECK(call_set_method(made, OTHER_METHOD, S("A B")) && !call_set_method(made, OTHER_METHOD, S("PURGE")));
  call_method(made, &r), CHECK(IS(text(1), "PURGE"));
  CHECK(call_set_scheme(made, 1, 2, S("1:")) && call_set_path(made, 1, S("/a b")));
  CHECK(call_set_authority(made, 1, S("127.0.0.1/a")) && call_set_authority(made, 1, S("127.0.0.1:x")));
  FAILS(call_send(made, 0, 0, &r), 8, URI_INVALID);
}

static void large_fields(int count) {
  static char value[8000];
  for (unsigned i = 0; i < sizeof value; i++) value[i] = 'a';
  while (count--) OK(fields_append(headers, S("a"), value, sizeof value, &r));
}

#define ROUTE(name) else if (IS(path, "/" name))

__attribute__((export_name("wasi:http/incoming-handler@0.2.12#handle"))) void handle(int in, int out) {
  request = in, outparam = out, headers = fields_new();
  request_path(request, &r);
  Text path = text(1);
  query = split(&path, '?');
  if (query.length) query.at++, query.length--;
  int one, other;

  if (IS(path, "/")) {
    input_read(input(), 100, &r);
    Text payload = text(1);
    if (payload.length > 3 && equal((Text){payload.at, 3}, S("in_"))) {
      OK(kv_set(OK(kv_open(S("seen"), &r)), T(payload), S("1"), &r));
    }
    if (IS(payload, "nap")) block(after(5000 * MS));
    if (payload.length > 4 && equal((Text){payload.at, 4}, S("127."))) {
      query = payload, receive(start(call(GET), 0));
    } else say(payload), response_set_status(response, IS(payload, "refuse") ? 422 : 200);
  }
  ROUTE("fields") fields();
  ROUTE("streams") streams();
  ROUTE("trailers") trailers();
  ROUTE("clocks") clocks();
  ROUTE("length") length();
  ROUTE("finished-first") say(query), OK(finish(0));
  ROUTE("no-body") response = response_new(headers);
  ROUTE("no-response") return;
  ROUTE("error") return respond(outparam, 1, INTERNAL, 1, (int)query.at, query.length, 0, 0, 0);
  ROUTE("unfinished") say(query), body = 0;
  ROUTE("dropped") send(), say(query), output_drop(output), body_drop(body), body = 0;
  ROUTE("live-output") begin(), body_finish(body, 0, 0, &r);
  ROUTE("live-input") input(), incoming_finish(incoming);
  ROUTE("live-headers") request_headers(request), request_drop(request);
  ROUTE("empty-poll") poll(0, 0, &r);
  ROUTE("large-poll") {
    one = at(0);
    for (int i = 0; i < 32769; i++) ((int *)heap)[i] = one;
    poll((int *)heap, 32769, &r);
  }
  ROUTE("large-write") begin(), OK(output_check(output, &r)), output_zeroes(output, 1048577, &r);
  ROUTE("large-fields") large_fields(40);
  ROUTE("large-head") large_fields(10);
  ROUTE("many-fields") for (large_fields(30);;) fields_clone(headers);
  ROUTE("dropped-fields") {
    large_fields(30);
    for (int i = 0; i < 1000; i++) fields_drop(fields_clone(headers));
    headers = fields_new();
  }
  ROUTE("sleep") block(after(-1));
  ROUTE("event") send(), say(query), block(after(-1));
  ROUTE("afterwards") send(), OK(finish(0)), block(after(MS)), OK(kv_set(bucket(), S("a"), S("late"), &r));
  ROUTE("keys") keys();
  ROUTE("list") list();
  ROUTE("count") OK(kv_increment(bucket(), S("a"), 1, &r)), number(r.l[1]);
  ROUTE("write-and-fail") return kv_set(bucket(), S("a"), S("written"), &r);
  ROUTE("write-and-respond") {
    // The body is the status. A fourth byte makes the response start early.
    input_read(input(), 4, &r);
    Text status = text(1);
    OK(kv_set(bucket(), S("a"), S("written"), &r)), say((Text){S("page")});
    response_set_status(response, (status.at[0] - '0') * 100 + status.at[2] - '0');
    if (status.length > 3) send(), block(after(50 * MS));
  }
  ROUTE("read") OK(kv_get(bucket(), S("a"), &r)), say(text(2));
  ROUTE("header") input_read(input(), 100, &r), OK(fields_append(headers, T(query), T(text(1)), &r));
  ROUTE("config") config();
  ROUTE("log") log_write(3, S("orders"), T(query));
  ROUTE("invalid-calls") invalid_calls();
  ROUTE("get") forward(GET, 1);
  ROUTE("post") forward(POST, 1);
  ROUTE("post-dropped") forward(POST, 0);
  ROUTE("twice") one = start(call(GET), 0), other = start(call(GET), 0), receive(one), receive(other);
  ROUTE("first-byte") options_set_first(one = options_new(), 1, 20 * MS), receive(start(call(GET), one));
  ROUTE("between-bytes") options_set_between(one = options_new(), 1, 20 * MS), receive(start(call(GET), one));
  else describe();

  send();
  if (body) OK(finish(0));
}
