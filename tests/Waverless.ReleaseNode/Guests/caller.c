// Responds with the response of prices/quote. To compile: sdk/c/build-guest.sh caller.wasm caller.c
#define IMPORT(name) __attribute__((import_module("waverless"), import_name(#name))) name
#define RESPONSE 2

int IMPORT(call)(const char *function, int function_len, const void *payload, int payload_len,
                 const void *options, int options_len, void *out, int out_cap);
int IMPORT(stream_write)(int stream, const void *bytes, int len);

__attribute__((export_name("ask"))) void ask(void) {
  char text[64];
  int len = call("prices/quote", 12, 0, 0, 0, 0, text, sizeof text);
  if (len < 0 || len > (int)sizeof text) __builtin_trap();
  stream_write(RESPONSE, text, len);
}
