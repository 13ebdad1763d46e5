// Greets the caller and stores the latest name in a key. app.yaml defines the triggers.
#include "waverless.h"

#define GREETING "hello "

WV_EXPORT(hello) void hello(const char *name, uint32_t len) {
  if (len == 0) {
    name = "world";
    len = 5;
  }

  WV_BATCH(batch, 1);  // up to one operation
  wv_set(&batch, WV_KEY("greeting_last"), name, len);
  wv_run(&batch);

  uint32_t begin = sizeof(GREETING) - 1;
  char *answer = wv_alloc(begin + len);
  wv_copy(answer, GREETING, begin);
  wv_copy(answer + begin, name, len);
  wv_result(answer, begin + len);
}
