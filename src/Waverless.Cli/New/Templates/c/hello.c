// Greets the caller and stores the latest name in a key. app.yaml defines the triggers.
#include "waverless/platform.h"

WV_EXPORT(hello) void hello(void) {
  wv_bytes name = wv_payload();
  if (name.len == 0) name = WV_TEXT("world");
  WV_TRY(wv_kv_set(WV_NO_BATCH, WV_TEXT("greeting_last"), name, 0));
  wv_respond(wv_concat(WV_TEXT("hello "), name));
}
