/*
 * reserve-ports [tcp:FIRST[-LAST] | udp:FIRST[-LAST]]...: lets only system accounts bind these ports. Without arguments, it
 * releases all ports.
 *
 * It attaches a BPF program to the node's root cgroup, where it stays until the next run or boot. The program applies to the
 * node's own network namespace, so pods keep all of their ports. See docs/adr/0065.
 */
#define _GNU_SOURCE
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/bpf.h>
#include <linux/magic.h>
#include <linux/mount.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <unistd.h>

#define NAME "reserve_ports"
enum { MAX_RANGES = 64, MAX_ATTACHED = 64 };
/* System accounts are those below the first user, and those from systemd's dynamic users to nobody. */
enum { FIRST_USER = 1000, FIRST_DYNAMIC = 61184, NOBODY = 65534 };

struct range {
  bool is_udp;
  unsigned long first, last;
};

static struct bpf_insn code[32 + 4 * MAX_RANGES];
static int length;

static void emit(int operation, int target, int source, int offset, int value) {
  code[length++] = (struct bpf_insn){.code = operation, .dst_reg = target, .src_reg = source, .off = offset, .imm = value};
}

static void emit_call(int helper) { emit(BPF_JMP | BPF_CALL, 0, 0, 0, helper); }

/* Skips `count` instructions if the register's lower half compares so with the value. */
static void emit_skip(int count, int reg, int comparison, int value) { emit(BPF_JMP32 | comparison | BPF_K, reg, 0, count, value); }

/* Two instructions. */
static void emit_verdict(bool allows) {
  emit(BPF_ALU64 | BPF_MOV | BPF_K, BPF_REG_0, 0, 0, allows);
  emit(BPF_JMP | BPF_EXIT, 0, 0, 0, 0);
}

static void assemble(const struct range *ranges, int count, uint64_t network) {
  const int result = BPF_REG_0, argument = BPF_REG_1, port = BPF_REG_6, type = BPF_REG_7;
  emit(BPF_LDX | BPF_MEM | BPF_W, port, argument, offsetof(struct bpf_sock_addr, user_port), 0);
  emit(BPF_ALU | BPF_END | BPF_TO_BE, port, 0, 0, 16);
  emit(BPF_LDX | BPF_MEM | BPF_W, type, argument, offsetof(struct bpf_sock_addr, type), 0);

  /* Allows other network namespaces. */
  emit_call(BPF_FUNC_get_netns_cookie);
  emit_skip(2, result, BPF_JEQ, (uint32_t)network);
  emit_verdict(true);

  /* Allows system accounts. */
  emit_call(BPF_FUNC_get_current_uid_gid);
  emit_skip(2, result, BPF_JLT, FIRST_USER);
  emit_skip(3, result, BPF_JLT, FIRST_DYNAMIC);
  emit_skip(2, result, BPF_JGT, NOBODY);
  emit_verdict(true);

  /* Allows other ports. A match skips the remaining ranges and that verdict. */
  for (int index = 0; index < count; index++) {
    emit_skip(2, type, ranges[index].is_udp ? BPF_JNE : BPF_JEQ, SOCK_DGRAM);
    emit_skip(1, port, BPF_JLT, ranges[index].first);
    emit_skip(3 * (count - 1 - index) + 2, port, BPF_JLE, ranges[index].last);
  }
  emit_verdict(true);

  /* The same error as for a port below 1024. */
  emit(BPF_ALU64 | BPF_MOV | BPF_K, argument, 0, 0, -EACCES);
  emit_call(BPF_FUNC_set_retval);
  emit_verdict(false);
}

static struct range parse_range(char *text) {
  struct range range = {.is_udp = strncmp(text, "udp:", 4) == 0};
  char *end = text;
  if (range.is_udp || strncmp(text, "tcp:", 4) == 0) range.first = range.last = strtoul(text + 4, &end, 10);
  if (*end == '-') range.last = strtoul(end + 1, &end, 10);
  if (*end != '\0' || range.first < 1 || range.first > range.last || range.last > UINT16_MAX)
    errx(2, "\"%s\" is not a port range. Write it like tcp:6817-6820 or udp:8686.", text);
  return range;
}

static uint64_t network_cookie(void) {
  uint64_t cookie;
  socklen_t size = sizeof cookie;
  if (getsockopt(socket(AF_UNIX, SOCK_DGRAM, 0), SOL_SOCKET, SO_NETNS_COOKIE, &cookie, &size) != 0)
    err(1, "cannot identify the network namespace (Linux 6.1 or later is needed)");
  return cookie;
}

/* Every process is in the unified hierarchy, even where only cgroup v1 is mounted. */
static int open_root_cgroup(void) {
  const char *const paths[] = {"/sys/fs/cgroup", "/sys/fs/cgroup/unified"};
  for (size_t index = 0; index < sizeof paths / sizeof *paths; index++) {
    struct statfs mounted;
    if (statfs(paths[index], &mounted) == 0 && mounted.f_type == CGROUP2_SUPER_MAGIC) return open(paths[index], O_DIRECTORY);
  }
  int context = syscall(SYS_fsopen, "cgroup2", 0);
  if (context < 0 || syscall(SYS_fsconfig, context, FSCONFIG_CMD_CREATE, NULL, NULL, 0) != 0) return -1;
  return openat(syscall(SYS_fsmount, context, 0, 0), ".", O_DIRECTORY);
}

/* The kernel rejects a request unless its unused bytes are zero, which an initializer of a union does not guarantee. */
static union bpf_attr request;

static int send_request(enum bpf_cmd command) {
  int result = syscall(SYS_bpf, command, &request, sizeof request);
  memset(&request, 0, sizeof request);
  return result;
}

static int load(enum bpf_attach_type hook) {
  request.prog_type = BPF_PROG_TYPE_CGROUP_SOCK_ADDR;
  request.expected_attach_type = hook;
  request.insns = (uintptr_t)code;
  request.insn_cnt = length;
  request.license = (uintptr_t) "";
  strcpy(request.prog_name, NAME);
  int program = send_request(BPF_PROG_LOAD);
  if (program < 0) err(1, "cannot load the BPF program (root and Linux 6.1 or later are needed)");
  return program;
}

/* Returns the program of an earlier run, or -1. */
static int find_attached(int cgroup, enum bpf_attach_type hook) {
  uint32_t ids[MAX_ATTACHED] = {0};
  request.query.target_fd = cgroup;
  request.query.attach_type = hook;
  request.query.prog_ids = (uintptr_t)ids;
  request.query.prog_cnt = MAX_ATTACHED;
  if (send_request(BPF_PROG_QUERY) != 0) err(1, "cannot list the cgroup's BPF programs (root and CONFIG_CGROUP_BPF are needed)");
  for (int index = 0; index < MAX_ATTACHED && ids[index] != 0; index++) {
    struct bpf_prog_info info = {0};
    request.prog_id = ids[index];
    int program = send_request(BPF_PROG_GET_FD_BY_ID);
    request.info.bpf_fd = program;
    request.info.info = (uintptr_t)&info;
    request.info.info_len = offsetof(struct bpf_prog_info, ifindex);
    if (send_request(BPF_OBJ_GET_INFO_BY_FD) == 0 && strcmp(info.name, NAME) == 0) return program;
  }
  return -1;
}

/* Attaches the new program first, so that the ports are never free in between. */
static void replace(int cgroup, enum bpf_attach_type hook) {
  int earlier = find_attached(cgroup, hook);
  if (length > 0) {
    int program = load(hook);
    request.target_fd = cgroup;
    request.attach_type = hook;
    request.attach_bpf_fd = program;
    request.attach_flags = BPF_F_ALLOW_MULTI;
    if (send_request(BPF_PROG_ATTACH) != 0) err(1, "cannot attach the BPF program (see `bpftool cgroup tree` for a conflict)");
  }
  if (earlier < 0) return;
  request.target_fd = cgroup;
  request.attach_type = hook;
  request.attach_bpf_fd = earlier;
  if (send_request(BPF_PROG_DETACH) != 0) err(1, "cannot detach the earlier BPF program, which stays until a reboot");
}

int main(int argc, char **argv) {
  struct range ranges[MAX_RANGES];
  int count = argc - 1;
  if (count > MAX_RANGES) errx(2, "too many port ranges. Give at most %d.", MAX_RANGES);
  for (int index = 0; index < count; index++) ranges[index] = parse_range(argv[index + 1]);
  if (count > 0) assemble(ranges, count, network_cookie());
  int cgroup = open_root_cgroup();
  if (cgroup < 0) err(1, "cannot open the unified cgroup hierarchy");
  /* Only the kernel's own root cgroup lacks this file. */
  if (access("/run/systemd/container", F_OK) == 0 && faccessat(cgroup, "cgroup.type", F_OK, 0) != 0)
    errx(1, "cannot reserve ports: this container shares its host's root cgroup. Give it a private cgroup namespace.");
  replace(cgroup, BPF_CGROUP_INET4_BIND);
  replace(cgroup, BPF_CGROUP_INET6_BIND);
  return 0;
}
