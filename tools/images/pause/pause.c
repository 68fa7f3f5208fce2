/*
 * The process that holds a pod's namespaces. As their first process it also reaps the orphans of a pod whose containers
 * share one process namespace.
 *
 * It uses no C library, so the image contains no code of the build host.
 */
#include <signal.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#define BIT(signal) (1UL << ((signal) - 1))

static long call(long number, long first, long second, long third, long fourth) {
#if defined(__x86_64__)
  register long r10 __asm__("r10") = fourth;
  __asm__ volatile("syscall" : "+a"(number) : "D"(first), "S"(second), "d"(third), "r"(r10) : "rcx", "r11", "memory");
  return number;
#elif defined(__aarch64__)
  register long x8 __asm__("x8") = number;
  register long x0 __asm__("x0") = first;
  register long x1 __asm__("x1") = second;
  register long x2 __asm__("x2") = third;
  register long x3 __asm__("x3") = fourth;
  __asm__ volatile("svc 0" : "+r"(x0) : "r"(x8), "r"(x1), "r"(x2), "r"(x3) : "memory");
  return x0;
#else
#error "add this architecture's system call instruction"
#endif
}

void _start(void) {
  /* The kernel queues blocked signals also for the first process of a namespace, which otherwise needs handlers. */
  static const unsigned long signals = BIT(SIGINT) | BIT(SIGTERM) | BIT(SIGCHLD);
  if (call(SYS_rt_sigprocmask, SIG_BLOCK, (long)&signals, 0, sizeof signals) < 0) call(SYS_exit, 1, 0, 0, 0);
  for (;;) {
    while (call(SYS_wait4, -1, 0, WNOHANG, 0) > 0) {
    }
    const long received = call(SYS_rt_sigtimedwait, (long)&signals, 0, 0, sizeof signals);
    if (received == SIGINT || received == SIGTERM) call(SYS_exit, 0, 0, 0, 0);
  }
}
