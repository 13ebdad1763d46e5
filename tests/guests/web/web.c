// A WASI command that runs the steps in its query string, such as "print=a~&sleep=1&echo". In an argument,
// '~' is a line feed. With -DIMPORTS, the command also uses the waverless import module.
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static char buffer[65536];

static void send(const char *bytes, size_t length) {
    if (write(1, bytes, length) != (ssize_t)length) exit(2);
}

static void print(const char *text) { send(text, strlen(text)); }

// Reads all input, and writes its first bytes.
static void echo(long most) {
    for (long count; (count = read(0, buffer, sizeof buffer)) > 0; most -= count)
        if (most > 0) send(buffer, count < most ? count : most);
}

static void fill(long left) {
    memset(buffer, 'x', 4096);
    for (; left > 0; left -= 4096) send(buffer, left < 4096 ? left : 4096);
}

#ifdef IMPORTS
#define IMPORT(name) __attribute__((import_module("waverless"), import_name(#name))) name
int IMPORT(response_start)(int, const void *, int);
int IMPORT(response_flush)(void);
int IMPORT(kv_get)(const char *, int, void *, int, void *);
int IMPORT(kv_set)(int, const char *, int, const char *, int, const void *, int);
int IMPORT(call)(const char *, int, const void *, int, const void *, int, void *, int);

// Takes "status,name,value,name,value...".
static void head(char *list) {
    enum { VALUE = 2, NAME = 36 };
    int status = atoi(strsep(&list, ",")), length = 0;
    for (int index = 0; list; index++) {
        char *text = strsep(&list, ",");
        int field[] = {index % 2 ? VALUE : NAME, strlen(text)};
        memcpy(buffer + length, field, sizeof field);
        memcpy(buffer + length + sizeof field, text, field[1]);
        length += sizeof field + field[1];
    }
    if (response_start(status, buffer, length) < 0) exit(3);
}

// Copies the key "a" to "b" and prints it. In between, "test/change" can cause a conflict.
static void copy(void) {
    char value = '-';
    kv_get("a", 1, &value, 1, 0);
    call("test/change", 11, 0, 0, 0, 0, buffer, sizeof buffer);
    kv_set(0, "b", 1, &value, 1, 0, 0);
    send(&value, 1);
}
#endif

int main(void) {
    char *steps = strdup(getenv("QUERY_STRING"));
    for (char *at; (at = strchr(steps, '~'));) *at = '\n';
    for (char *argument; (argument = strsep(&steps, "&"));) {
        const char *name = strsep(&argument, "=");
        if (!strcmp(name, "print")) print(argument);
        if (!strcmp(name, "variable")) print(getenv(argument) ?: "unset"), print(";");
        if (!strcmp(name, "echo")) echo(argument ? atol(argument) : __LONG_MAX__);
        if (!strcmp(name, "once")) send(buffer, read(0, buffer, atol(argument)));
        if (!strcmp(name, "fill")) fill(atol(argument));
        if (!strcmp(name, "sleep")) usleep(atol(argument) * 1000);
        if (!strcmp(name, "spin")) for (;;) {}
        if (!strcmp(name, "fail")) return 1;
#ifdef IMPORTS
        if (!strcmp(name, "head")) head(argument);
        if (!strcmp(name, "flush")) response_flush();
        if (!strcmp(name, "copy")) copy();
#endif
    }
}
