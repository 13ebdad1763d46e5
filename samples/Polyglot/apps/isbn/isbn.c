// Checks an ISBN-13, and returns its digits without hyphens and spaces.
#include "waverless/platform.h"

#define DIGITS 13

WV_EXPORT(check) void check(void) {
  wv_bytes text = wv_payload();
  char digits[DIGITS];
  uint32_t count = 0, sum = 0;
  for (uint32_t i = 0; i < text.len; i++) {
    char next = text.data[i];
    if (next == '-' || next == ' ') continue;
    if (next < '0' || next > '9' || count == DIGITS) {
      wv_fail(WV_BAD_PAYLOAD, WV_TEXT("An ISBN consists of 13 digits."));
    }
    sum += (uint32_t)(next - '0') * (count % 2 ? 3 : 1);
    digits[count++] = next;
  }

  if (count < DIGITS || sum % 10) wv_fail(WV_BAD_PAYLOAD, WV_TEXT("The ISBN has a typing error."));
  wv_respond((wv_bytes){digits, DIGITS});
}
