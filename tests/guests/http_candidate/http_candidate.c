// A handler for wasi:http@0.2.0-rc-2023-10-18. For the target /AUTHORITY/PATH, it posts "tea" there and
// responds with the reply or the error. A path that begins with "/s" has a short timeout.
#define VERSION "@0.2.0-rc-2023-10-18"
#define FROM(module, name) __attribute__((import_module("wasi:" module VERSION), import_name(name)))
#define HTTP(name) FROM("http/types", name)
#define TEXT const char *, int
#define OUT void *

FROM("io/poll", "poll-one") void poll_one(int);
FROM("io/poll", "poll-list") void poll_list(int *, int, OUT);
FROM("clocks/monotonic-clock", "subscribe") int timer(long long, int);
FROM("io/streams", "[method]input-stream.blocking-read") void input_read(int, long long, OUT);
FROM("io/streams", "[resource-drop]input-stream") void input_drop(int);
FROM("io/streams", "[method]output-stream.blocking-write-and-flush") void output_write(int, TEXT, OUT);
FROM("io/streams", "[resource-drop]output-stream") void output_drop(int);
FROM("http/outgoing-handler", "handle") void call_send(int, int, int, int, int, int, int, int, OUT);
HTTP("[constructor]fields") int fields_new(int *, int);
HTTP("[method]fields.append") void fields_append(int, TEXT, TEXT);
HTTP("[method]incoming-request.path-with-query") void request_path(int, OUT);
HTTP("[constructor]outgoing-request") int call_new(int, TEXT, int, TEXT, int, int, TEXT, int, TEXT, int);
HTTP("[method]outgoing-request.write") void call_body(int, OUT);
HTTP("[constructor]outgoing-response") int response_new(int, int);
HTTP("[method]outgoing-response.write") void response_body(int, OUT);
HTTP("[method]outgoing-body.write") void body_write(int, OUT);
HTTP("[static]outgoing-body.finish") void body_finish(int, int, int);
HTTP("[static]response-outparam.set") void respond(int, int, int, int, int);
HTTP("[method]future-incoming-response.subscribe") int future_subscribe(int);
HTTP("[method]future-incoming-response.get") void future_get(int, OUT);
HTTP("[method]incoming-response.consume") void reply_consume(int, OUT);
HTTP("[method]incoming-body.stream") void incoming_stream(int, OUT);
HTTP("[static]incoming-body.finish") int incoming_finish(int);
HTTP("[method]future-trailers.get") void trailers_get(int, OUT);

enum { POST = 2, TIMEOUT = 1 };

static union { unsigned char b[32]; int i[8]; } r;
static char heap[4096];
static int used;

#define CHECK(condition) ((condition) ? (void)0 : __builtin_trap())
#define OK(call) (call, CHECK(!r.b[0]), r.i[1])

__attribute__((export_name("cabi_realloc"))) void *allocate(void *old, int old_size, int align, int size) {
  (void)old, (void)old_size;
  used = ((used + align - 1) & -align) + size;
  return heap + used - size;
}

static void write_all(int body, const char *bytes, int length) {
  int output = OK(body_write(body, &r));
  OK(output_write(output, bytes, length, &r)), output_drop(output), body_finish(body, 0, 0);
}

__attribute__((export_name("wasi:http/incoming-handler" VERSION "#handle"))) void handle(int in, int out) {
  request_path(in, &r);
  char *host = (char *)r.i[1] + 1, *end = host + r.i[2] - 1, *path = host;
  while (*path != '/') path++;
  int headers = fields_new((int[]){(int)"x-a", 3, (int)"1", 1}, 1);
  int call = call_new(POST, 0, 0, 1, path, end - path, 1, 0, 0, 0, 1, host, path - host, headers);
  write_all(OK(call_body(call, &r)), "tea", 3);
  call_send(call, 1, 0, 0, 1, path[1] == 's' ? 20 : 60000, 0, 0, &r);
  if (r.b[0]) return respond(out, 1, r.b[4], r.i[2], r.i[3]);

  int future = r.i[1];
  poll_one(timer(1, 1));
  poll_list((int[]){timer(-1, 0), future_subscribe(future)}, 2, &r), CHECK(*(int *)r.i[0] == 1);
  future_get(future, &r), CHECK(r.b[0] && !r.b[4]);
  if (r.b[8]) return CHECK(r.b[12] == TIMEOUT), respond(out, 1, TIMEOUT, r.i[4], r.i[5]);

  int body = OK(reply_consume(r.i[3], &r)), input = OK(incoming_stream(body, &r)), start = used;
  do input_read(input, 100, &r);
  while (!r.b[0]);
  input_drop(input), trailers_get(incoming_finish(body), &r), CHECK(r.b[0] && !r.b[4]);

  fields_append(headers, "x-a", 3, "2", 1);
  int response = response_new(201, headers);
  body = OK(response_body(response, &r));
  respond(out, 0, response, 0, 0), write_all(body, heap + start, used - start);
}
