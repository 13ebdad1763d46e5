// Runs one file operation per line of input, and prints its result or the negative error number.
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <wasi/libc.h>

#define IS(name) (strcmp(word[0], name) == 0)
#define NUMBER(index) strtoll(word[index], NULL, 10)

static char line[8192], *word[4];
static unsigned char data[1 << 16];
static int slots[4] = {-1, -1, -1, -1};

static long long checksum(const void *bytes, long long count) {
  unsigned sum = count;
  for (int i = 0; i < count; i++) sum = sum * 31 + ((const unsigned char *)bytes)[i];
  return count < 0 ? -1LL : sum;
}

static int flags(const char *mode) {
  return (!strchr(mode, 'w') ? O_RDONLY : strchr(mode, 'r') ? O_RDWR : O_WRONLY) |
         (strchr(mode, 'c') ? O_CREAT : 0) | (strchr(mode, 'x') ? O_EXCL : 0) |
         (strchr(mode, 't') ? O_TRUNC : 0) | (strchr(mode, 'a') ? O_APPEND : 0);
}

// Prints the names in a folder. If `renames` is set, renames each entry as soon as it is read.
static int list(const char *path, int renames) {
  DIR *folder = opendir(path);
  if (!folder) return -1;
  int count = 0;
  for (struct dirent *entry; (entry = readdir(folder)); count++) {
    snprintf((char *)data, sizeof data, "%s+", entry->d_name);
    if (renames) renameat(dirfd(folder), entry->d_name, dirfd(folder), (char *)data);
    else printf("%s,", entry->d_name);
  }
  closedir(folder);
  return count;
}

static int print(const char *path) {
  int file = open(path, O_RDONLY), count = file < 0 ? -1 : read(file, data, sizeof data);
  if (count < 0) return -1;
  printf("%.*s,", count, data);
  return close(file);
}

static long long run(void) {
  struct stat status;
  int *slot = &slots[NUMBER(1) & 3];
  if (IS("open")) return (*slot = open(word[2], flags(word[3]))) < 0 ? -1 : 0;
  if (IS("close")) {
    int file = *slot;
    *slot = -1;
    return close(file);
  }
  if (IS("write")) {
    int count = NUMBER(2);
    for (int i = 0; i < count; i++) data[i] = (count + i) % 251;
    return write(*slot, data, count);
  }
  if (IS("say")) return write(*slot, word[2], strlen(word[2]));
  if (IS("read")) return checksum(data, read(*slot, data, NUMBER(2)));
  if (IS("pread")) return checksum(data, pread(*slot, data, NUMBER(2), NUMBER(3)));
  if (IS("seek")) return lseek(*slot, NUMBER(2), NUMBER(3));
  if (IS("resize")) return ftruncate(*slot, NUMBER(2));
  if (IS("allocate")) return -posix_fallocate(*slot, 0, NUMBER(2));
  if (IS("renumber")) return __wasilibc_fd_renumber(*slot, NUMBER(2));
  if (IS("mkdir")) return mkdir(word[1], 0700);
  if (IS("rmdir")) return rmdir(word[1]);
  if (IS("unlink")) return unlink(word[1]);
  if (IS("rename")) return rename(word[1], word[2]);
  if (IS("link")) return link(word[1], word[2]);
  if (IS("symlink")) return symlink(word[1], word[2]);
  if (IS("readlink")) return checksum(data, readlink(word[1], (char *)data, sizeof data));
  if (IS("exists")) return stat(word[1], &status);
  if (IS("list") || IS("rename-all")) return list(word[1], IS("rename-all"));
  if (IS("print")) return print(word[1]);
  if (IS("complain")) return write(2, word[1], strlen(word[1]));
  if (IS("sleep")) return sleep(NUMBER(1));
  if (IS("poll")) return poll(&(struct pollfd){.fd = 0, .events = POLLIN}, 1, NUMBER(1));
  if (IS("exit")) exit(NUMBER(1));
  abort();
}

int main(int count, char **arguments) {
  while (fgets(line, sizeof line, stdin)) {
    for (int i = 0; i < 4; i++) {
      if (!(word[i] = strtok(i ? NULL : line, " \n"))) word[i] = "";
    }
    if (IS("args") || IS("env")) {
      extern char **environ;
      for (char **text = IS("env") ? environ : arguments; *text; text++) printf("%s,", *text);
      printf("%d\n", count);
    } else {
      long long result = run();
      printf("%lld\n", result == -1 ? -errno : result);
    }
  }
}
