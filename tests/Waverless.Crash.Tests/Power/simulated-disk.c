// Preloaded into a node by SimulatedDisk.cs. Records what each sync makes durable, in the folder that
// SIMULATED_DISK names:
//
//   mount/    the files of the node
//   syncs     a line for each sync: "file INODE BYTES", or "folder PATH NAME=INODE NAME=folder ..."
//   inodes/   a link to each synced file, which keeps its bytes when the node replaces or deletes it
//   off       once this file exists, no sync returns
//   boot_id   replaces the id of this boot, so that the next node finds a restarted system
#define _GNU_SOURCE
#include <dirent.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static pthread_mutex_t gate = PTHREAD_MUTEX_INITIALIZER;

// The result is valid until the thread's next call.
static const char *in_disk(const char *name) {
  static __thread char path[PATH_MAX];
  snprintf(path, sizeof path, "%s/%s", getenv("SIMULATED_DISK"), name);
  return path;
}

static void record_file(FILE *syncs, const char *descriptor, const struct stat *file) {
  char name[64];
  snprintf(name, sizeof name, "inodes/%llu", (unsigned long long)file->st_ino);
  linkat(AT_FDCWD, descriptor, AT_FDCWD, in_disk(name), AT_SYMLINK_FOLLOW);
  fprintf(syncs, "file %llu %lld\n", (unsigned long long)file->st_ino, (long long)file->st_size);
}

static void record_folder(FILE *syncs, const char *path, const char *relative) {
  DIR *folder = opendir(path);
  if (!folder) return;
  fprintf(syncs, "folder .%s", relative);
  for (struct dirent *entry; (entry = readdir(folder));) {
    const char *name = entry->d_name;
    struct stat child;
    if (!strcmp(name, ".") || !strcmp(name, "..") || fstatat(dirfd(folder), name, &child, 0)) continue;
    if (S_ISDIR(child.st_mode)) {
      fprintf(syncs, " %s=folder", name);
    } else {
      fprintf(syncs, " %s=%llu", name, (unsigned long long)child.st_ino);
    }
  }
  fputc('\n', syncs);
  closedir(folder);
}

static void record(int fd) {
  char descriptor[64], path[PATH_MAX], mount[PATH_MAX];
  struct stat file;
  snprintf(descriptor, sizeof descriptor, "/proc/self/fd/%d", fd);
  if (!realpath(in_disk("mount"), mount)) abort();
  if (!realpath(descriptor, path) || strncmp(path, mount, strlen(mount)) || fstat(fd, &file)) return;

  FILE *syncs = fopen(in_disk("syncs"), "ae");
  if (!syncs) abort();
  if (S_ISDIR(file.st_mode)) {
    record_folder(syncs, path, path + strlen(mount));
  } else {
    record_file(syncs, descriptor, &file);
  }
  fclose(syncs);
}

int fsync(int fd) {
  pthread_mutex_lock(&gate);
  while (access(in_disk("off"), F_OK) == 0) pause();
  record(fd);
  pthread_mutex_unlock(&gate);

  // Lets further commits wait for the next sync, as on a real disk.
  usleep(1000);
  return 0;
}

int fdatasync(int fd) { return fsync(fd); }

int open64(const char *path, int flags, ...) {
  va_list rest;
  va_start(rest, flags);
  int mode = va_arg(rest, int);
  va_end(rest);
  int is_boot_id = !strcmp(path, "/proc/sys/kernel/random/boot_id");
  return openat64(AT_FDCWD, is_boot_id ? in_disk("boot_id") : path, flags, mode);
}

// The node looks up fsync in the C library itself. The handle of the program finds this library first.
void *dlopen(const char *name, int flags) {
  void *(*next)(const char *, int) = dlsym(RTLD_NEXT, "dlopen");
  return next(name && !strcmp(name, "libc.so.6") ? NULL : name, flags);
}
