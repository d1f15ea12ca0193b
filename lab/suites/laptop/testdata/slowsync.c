// slowsync MS PROGRAM ARGUMENT... runs a program and its children on a drive that needs MS
// milliseconds for each sync, and serves one at a time. It prints their number at the end.
//
// It intercepts the system calls, because Go programs do not call the C library.
#define _GNU_SOURCE
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <pthread.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

// With this flag, a signal does not restart a call that is being served. Linux has it since 5.19.
#ifndef SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV
#define SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV (1UL << 5)
#endif

static int listener;
static int delay_ms;
static _Atomic long syncs;

// ids is a pipe with the syncs that wait for the drive.
static int ids[2];

// receive queues each sync at once. Until then, any signal would send it to the end of the queue.
static void *receive(void *unused) {
  for (;;) {
    struct seccomp_notif call = {0};
    if (ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &call) != 0) continue; // the caller was interrupted
    if (write(ids[1], &call.id, sizeof call.id) < 0) return NULL;
  }
}

// drive answers one sync after another with success. It syncs nothing.
static void *drive(void *unused) {
  struct seccomp_notif_resp success = {0};
  while (read(ids[0], &success.id, sizeof success.id) > 0) {
    usleep(delay_ms * 1000);
    syncs++;
    ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &success);
  }
  return NULL;
}

static void fail(const char *what) {
  perror(what);
  exit(2);
}

int main(int argc, char **argv) {
  if (argc < 3) return 2;
  delay_ms = atoi(argv[1]);

  struct sock_filter rules[] = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fsync, 2, 0),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fdatasync, 1, 0),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF),
  };
  struct sock_fprog filter = {sizeof rules / sizeof rules[0], rules};
  prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
  listener = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER,
                     SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV, &filter);
  if (listener < 0) fail("seccomp");

  pid_t child = fork();
  if (child < 0) fail("fork");
  if (child == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    execv(argv[2], argv + 2);
    fail(argv[2]);
  }
  pthread_t thread;
  if (pipe(ids) != 0) fail("pipe");
  pthread_create(&thread, NULL, receive, NULL);
  pthread_create(&thread, NULL, drive, NULL);
  int status;
  waitpid(child, &status, 0);
  fprintf(stderr, "slowsync: %ld syncs\n", syncs);
  return WIFEXITED(status) ? WEXITSTATUS(status) : 2;
}
