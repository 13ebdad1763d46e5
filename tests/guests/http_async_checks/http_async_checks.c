// A handler for wasi:http 0.3. The path selects a check, and the query is its argument.
#include "imports.h"

#define EXPORT(name) __attribute__((export_name(name)))
#define HANDLE "[async-lift]wasi:http/handler@0.3.0#handle"
#define S(literal) literal, sizeof literal - 1
#define T(text) (text).at, (text).length
#define CHECK(condition) ((condition) ? (void)0 : __builtin_trap())
#define MS 1000000LL
enum { EXIT = 0, WAIT = 2, BLOCKED = -1, DROPPED = 1, RETURNED = 2, POST = 2, INTERNAL = 38 };

// The function 'run' returns to the node while it waits, and continues at the same line.
#define PARK(handle) { join(handle, set), line = __LINE__; return WAIT | set << 4; case __LINE__:; }
#define AWAIT(handle, start) if ((event = (start)) == BLOCKED) PARK(handle)
#define CALL(start) if ((event = (start)) != RETURNED) PARK(event >> 4)
#define WRITE(...) \
  for (rest = (Text){__VA_ARGS__}; rest.length; rest.at += event >> 4, rest.length -= event >> 4) { \
    AWAIT(output, stream_write(output, T(rest))) \
    CHECK((event & 15) != DROPPED); \
  }
#define FINISH() { stream_close(output); AWAIT(trailers, trailers_write(trailers, &ending)) }
#define ROUTE(name) else if (is(route, name))

typedef union { unsigned char b[40]; int i[10]; i64 align; } Result;
static Result r, reply, ending, verdict;
static _Alignas(8) char heap[1024], block[1 << 16];
static int used, line, event, set, request, headers, output, trailers, outcome, input, count, status = 200;
static Text route, query, rest;
static i64 ends;

EXPORT("cabi_realloc") void *allocate(void *old, int old_size, int align, int size) {
  (void)old, (void)old_size, (void)align;
  CHECK((used += (size + 7) & -8) <= (int)sizeof heap);
  return heap + sizeof heap - used;
}

static int is(Text text, const char *name) {
  for (int i = 0; i < text.length; i++) if (text.at[i] != *name++) return 0;
  return !*name;
}

// Removes and returns the text before a separator.
static Text cut(Text *text, char separator) {
  Text first = {text->at, 0};
  while (text->length && *text->at != separator) text->at++, text->length--, first.length++;
  return first;
}

static int number(Text text) {
  int value = 0;
  for (int i = 0; i < text.length; i++) value = value * 10 + text.at[i] - '0';
  return value;
}

static Text digits(int value) {
  block[0] = '0' + value / 10, block[1] = '0' + value % 10, block[2] = ' ';
  return (Text){block, 3};
}

// Returns the readable end, and keeps the writable one.
static int split(i64 both, int *writable) { return *writable = both >> 32, (int)both; }

static int build(void) {
  response_new(headers, 1, split(stream_new(), &output), split(trailers_new(), &trailers), &r);
  CHECK(!response_set_status(r.i[0], status));
  return outcome = r.i[1], r.i[0];
}

static void respond(int response) { task_return(0, response, 0, 0, 0, 0, 0, 0); }

// Responds with the stream and the trailers that 'consume-body' has returned.
static void pass_on(void) { response_new(fields_new(), 1, r.i[0], r.i[1], &r), respond(r.i[0]); }

// Writes a key that is named after the route and the query.
static void store(void) {
  kv_open(S("web"), &r), CHECK(!r.b[0]);
  kv_set(r.i[1], route.at + 1, route.length + query.length, S("written"), &r), CHECK(!r.b[0]);
}

static void end_with_error(void) { ending.b[0] = 1, ending.b[8] = INTERNAL; }

static void end_with_trailers(void) {
  ending.b[8] = 1, ending.i[3] = fields_new();
  fields_append(ending.i[3], S("x-sum"), S("1"), &r);
}

// Directs a request to the authority and the path in the query.
static int direct(int call) {
  Text authority = cut(&query, '/');
  CHECK(!request_set_scheme(call, 1, 0, 0, 0) && !request_set_authority(call, 1, T(authority)));
  CHECK(!request_set_path(call, 1, T(query)));
  return call;
}

// Builds a request whose trailers are written in advance. A POST request has the body "tea".
static int build_call(int is_post, int options) {
  int body = is_post ? split(stream_new(), &output) : 0;
  request_new(fields_new(), is_post, body, split(trailers_new(), &trailers), options != 0, options, &r);
  trailers_write(trailers, &ending);
  CHECK(!request_set_method(r.i[0], is_post ? POST : 0, 0, 0));
  return outcome = r.i[1], direct(r.i[0]);
}

static int run(void) {
  switch (line) {
  case 0:
    if (is(route, "/")) {
      // A call without HTTP. The payload is the status, or 000 for an endless wait.
      request_consume(request, (int)outcome_new(), &r), input = r.i[0];
      AWAIT(input, stream_read(input, block, 3))
      status = number((Text){block, 3});
      if (!status) CALL(wait_for(-1))
      respond(build());
      WRITE(S("page"))
    }
    ROUTE("/echo") {
      request_consume(request, (int)outcome_new(), &r), input = r.i[0];
      respond(build());
      do {
        AWAIT(input, stream_read(input, block, sizeof block))
        count = event;
        WRITE(block, count >> 4)
      } while ((count & 15) != DROPPED);
    }
    ROUTE("/pass") return request_consume(request, (int)outcome_new(), &r), pass_on(), EXIT;
    ROUTE("/wrap") {
      // The outcome that the consumer writes must reach the author.
      count = build(), ends = outcome_new();
      response_consume(count, (int)ends, &r), pass_on();
      verdict.b[0] = 1, verdict.b[8] = 3;
      AWAIT(ends >> 32, outcome_write(ends >> 32, &verdict))
      AWAIT(outcome, outcome_read(outcome, &r))
      WRITE(digits(r.b[8]).at, 3)
    }
    ROUTE("/discard") {
      response_drop(build());
      AWAIT(outcome, outcome_read(outcome, &reply))
      headers = fields_new(), respond(build());
      WRITE(digits(reply.b[8]).at, 3)
    }
    ROUTE("/header") {
      fields_get(request_headers(request), T(query), &reply), respond(build());
      if (reply.i[1]) WRITE(T(*(Text *)reply.i[0]))
    }
    ROUTE("/large-field") {
      for (count = 0; count < (int)sizeof block; count++) block[count] = 'a';
      do fields_append(headers, S("spin-path-info"), block, sizeof block, &reply); while (!reply.b[0]);
      headers = fields_new(), respond(build());
      WRITE(digits(reply.b[4]).at, 3)
    }
    ROUTE("/length") {
      fields_append(headers, S("content-length"), T(query), &r), respond(build());
      WRITE(S("abc"))
    }
    ROUTE("/trailers") end_with_trailers(), respond(build());
    ROUTE("/error") return task_return(1, INTERNAL, 1, (int)query.at, query.length, 0, 0, 0), EXIT;
    ROUTE("/unfinished") return respond(build()), EXIT;
    ROUTE("/exit-first") exit_with(0);
    ROUTE("/exit-early") respond(build()), exit_with(0);
    ROUTE("/exit-late") {
      store(), status = number(query), respond(build());
      FINISH()
      exit_with(0);
    }
    ROUTE("/status") {
      store(), status = number(query), respond(build());
      WRITE(S("page"))
    }
    ROUTE("/afterwards") {
      respond(build());
      FINISH()
      AWAIT(outcome, outcome_read(outcome, &reply))
      CHECK(!reply.b[0]);
      CALL(wait_for(MS))
      store(), CHECK(!is(query, "trap"));
      return EXIT;
    }
    else if (is(route, "/blocks") || is(route, "/broken")) {
      store(), respond(build());
      for (count = number(query); count; count--) WRITE(block, sizeof block)
      if (is(route, "/broken")) end_with_error();
    }
    else if (is(route, "/event") || is(route, "/sleep")) {
      if (is(route, "/event")) {
        static const Text endless[6] = {{S("called")}, {S("000")}};
        if (is(query, "calling")) invoke(endless, block);
        store(), respond(build());
        WRITE(T(query))
      }
      CALL(wait_for(-1))
    }
    else {
      // Returns the other server's response, or the error codes of the call and of the transmission.
      if (is(route, "/forward")) count = send(direct(request), &reply);
      ROUTE("/get") count = send(build_call(0, 0), &reply);
      ROUTE("/impatient") {
        count = options_new(), options_set_first(count, 1, 20 * MS, &r);
        count = send(build_call(0, count), &reply);
      }
      ROUTE("/cancel") {
        subtask_cancel(send(build_call(0, 0), &reply) >> 4);
        count = RETURNED, reply.b[0] = 1;
      }
      else {
        if (is(route, "/post-broken")) end_with_error();
        if (is(route, "/post-trailers")) end_with_trailers();
        count = send(build_call(1, 0), &reply);
        AWAIT(output, stream_write(output, S("tea")))
        stream_close(output);
      }
      CALL(count)
      if (outcome) AWAIT(outcome, outcome_read(outcome, &verdict))
      if (!reply.b[0]) return CHECK(!verdict.b[0]), respond(reply.i[2]), EXIT;
      ending.b[0] = ending.b[8] = 0, respond(build());
      WRITE(digits(reply.b[8]).at, 3)
      WRITE(digits(verdict.b[8]).at, 3)
    }
    FINISH()
  }
  return EXIT;
}

EXPORT(HANDLE) int handle(int incoming) {
  request_path(request = incoming, &r);
  query = (Text){(char *)r.i[1], r.i[2]}, route = cut(&query, '?');
  if (query.length) query.at++, query.length--;
  set = set_new(), headers = fields_new();
  return run();
}

EXPORT("[callback]" HANDLE) int resume(int kind, int waitable, int payload) {
  (void)kind;
  join(waitable, 0), event = payload;
  return run();
}
