// image FILE CONTROL: mounts a slow disk image over FILE with FUSE, and serves one request at a time.
// The contents are in memory. CONTROL is a file with the struct below, which may change at any time.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <linux/fuse.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

static const long SIZE = 8L << 30;
static volatile struct { long hangs, request_us, flush_us, bytes_per_us, operations_per_s, written_bytes; } *control;
static union { struct fuse_in_header head; char bytes[2 << 20]; } input;
static int fuse;

static long now_us(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * 1000000 + time.tv_nsec / 1000;
}

static void finish_at(long us) {
  while (control->hangs) usleep(20000);
  long left = us - now_us();
  if (left > 20) usleep(left);
}

// When the next operation may begin. The allowance builds up during a flush, so that the limit is
// reached although only one request is served at a time. A limit of zero is none.
static long admitted_us(long now) {
  static const long BURST_US = 5000;
  static long next_ns;
  long limit = control->operations_per_s;
  if (!limit) return now;
  if (next_ns < (now - BURST_US) * 1000) next_ns = (now - BURST_US) * 1000;
  next_ns += 1000000000 / limit;
  return next_ns / 1000 > now ? next_ns / 1000 : now;
}

// A bandwidth of zero has no limit.
static long transfer_us(long bytes) {
  long bandwidth = control->bytes_per_us;
  return control->request_us + (bandwidth ? bytes / bandwidth : 0);
}

static void reply(int error, void *data, long size) {
  struct fuse_out_header head = {sizeof head + size, -error, input.head.unique};
  if (writev(fuse, (struct iovec[]) {{&head, sizeof head}, {data, size}}, 2) < 0) perror("reply");
}
#define REPLY(type, ...) reply(0, &(struct type) {__VA_ARGS__}, sizeof(struct type))

static void serve(char *image) {
  struct fuse_write_in *io = (void *) (input.bytes + sizeof input.head); // A read has the same fields.
  long begun = now_us();
  switch (input.head.opcode) {
    case FUSE_INIT:
      REPLY(fuse_init_out, 7, 31, .flags = FUSE_BIG_WRITES | FUSE_MAX_PAGES, .max_write = 1 << 20, .max_pages = 256);
      break;
    case FUSE_GETATTR:
    case FUSE_SETATTR:
      REPLY(fuse_attr_out, .attr_valid = 9999, .attr = {.ino = 1, .size = SIZE, .mode = 0100600, .nlink = 1});
      break;
    case FUSE_OPEN:
      REPLY(fuse_open_out, .open_flags = FOPEN_DIRECT_IO);
      break;
    case FUSE_READ:
      finish_at(admitted_us(begun) + transfer_us(io->size));
      reply(0, image + io->offset, io->size);
      break;
    case FUSE_WRITE:
      memcpy(image + io->offset, io + 1, io->size);
      finish_at(admitted_us(begun) + transfer_us(io->size));
      control->written_bytes += io->size;
      REPLY(fuse_write_out, io->size);
      break;
    case FUSE_FSYNC:
      finish_at(admitted_us(begun) + control->flush_us);
      reply(0, 0, 0);
      break;
    case FUSE_FLUSH:
    case FUSE_RELEASE:
      reply(0, 0, 0);
      break;
    case FUSE_FORGET:
    case FUSE_BATCH_FORGET:
    case FUSE_INTERRUPT:
      break;
    default:
      reply(ENOSYS, 0, 0);
  }
}

int main(int count, char **names) {
  char options[99];
  char *image = mmap(0, SIZE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  control = mmap(0, sizeof *control, PROT_READ | PROT_WRITE, MAP_SHARED, open(names[2], O_RDWR), 0);
  if (image == MAP_FAILED || control == MAP_FAILED) return perror("mmap"), 1;
  fuse = open("/dev/fuse", O_RDWR);
  sprintf(options, "fd=%d,rootmode=100000,user_id=0,group_id=0,allow_other", fuse);
  if (mount("slow", names[1], "fuse", 0, options)) return perror("mount"), 1;
  close(STDOUT_FILENO); // The caller waits for this.
  for (;;) {
    if (read(fuse, &input, sizeof input) >= 0) serve(image);
    else if (errno != EINTR && errno != ENOENT) return 0;
  }
}
