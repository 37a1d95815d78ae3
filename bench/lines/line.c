// Carries packets between two tun devices, with a delay, a rate, a drop-tail queue, loss and reordering. Not every kernel has netem.
//   line SERVER_DEVICE CLIENT_DEVICE
// Each line of standard input sets the fields of `struct quality`, in their order, and is confirmed on standard output.
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <linux/if.h>
#include <linux/if_tun.h>
#include <math.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/queue.h>
#include <time.h>
#include <unistd.h>

// See LineQuality in lines.ts.
static struct quality {
  double round_trip_ms, mbit_per_second[2], queue_ms, loss, burst_ms, reordering, reordering_ms;
} quality;

struct packet {
  TAILQ_ENTRY(packet) neighbours;
  double arrival_ms;
  ssize_t size_bytes;
  char data[1500];
};

static struct direction {
  TAILQ_HEAD(packets, packet) in_flight; // sorted by arrival
  double busy_until_ms, lossy_until_ms, last_arrival_ms;
} directions[2];

static double now_ms(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * 1e3 + time.tv_nsec / 1e6;
}

static int open_device(const char *name) {
  struct ifreq request = {.ifr_flags = IFF_TUN | IFF_NO_PI};
  strncpy(request.ifr_name, name, IFNAMSIZ - 1);
  int device = open("/dev/net/tun", O_RDWR | O_NONBLOCK);
  if (device < 0 || ioctl(device, TUNSETIFF, &request) < 0) err(1, "cannot create %s", name);
  return device;
}

static void read_quality(void) {
  struct quality *q = &quality;
  int fields = scanf("%lf %lf %lf %lf %lf %lf %lf %lf", &q->round_trip_ms, &q->mbit_per_second[0], &q->mbit_per_second[1],
                     &q->queue_ms, &q->loss, &q->burst_ms, &q->reordering, &q->reordering_ms);
  if (fields != 8) exit(fields != EOF);
  puts("set");
  fflush(stdout);
}

// Drops a packet, or schedules the arrival of a copy.
static void admit(int side, const struct packet *received) {
  struct direction *way = &directions[side];
  if (way->busy_until_ms - now_ms() > quality.queue_ms) return;
  way->busy_until_ms = fmax(way->busy_until_ms, now_ms()) + received->size_bytes * 8 / (quality.mbit_per_second[side] * 1e3);
  if (drand48() < quality.loss) way->lossy_until_ms = way->busy_until_ms + quality.burst_ms;
  if (way->busy_until_ms <= way->lossy_until_ms) return;

  struct packet *packet = malloc(sizeof *packet), *earlier;
  if (packet == NULL) err(1, "cannot hold a packet");
  *packet = *received;
  packet->arrival_ms = way->last_arrival_ms = fmax(way->last_arrival_ms, way->busy_until_ms + quality.round_trip_ms / 2);
  if (drand48() < quality.reordering) packet->arrival_ms += drand48() * quality.reordering_ms;
  TAILQ_FOREACH_REVERSE(earlier, &way->in_flight, packets, neighbours) {
    if (earlier->arrival_ms <= packet->arrival_ms) break;
  }
  if (earlier == NULL) TAILQ_INSERT_HEAD(&way->in_flight, packet, neighbours);
  else TAILQ_INSERT_AFTER(&way->in_flight, earlier, packet, neighbours);
}

// Writes the packets that are due. Returns the milliseconds until the next one.
static double deliver(struct direction *way, int device) {
  for (struct packet *packet; (packet = TAILQ_FIRST(&way->in_flight)) != NULL; free(packet)) {
    double wait_ms = packet->arrival_ms - now_ms();
    if (wait_ms > 0) return wait_ms;
    TAILQ_REMOVE(&way->in_flight, packet, neighbours);
    if (write(device, packet->data, packet->size_bytes) < 0) continue; // the device is not up yet
  }
  return 1000;
}

int main(int count, char **names) {
  if (count != 3) errx(2, "usage: line SERVER_DEVICE CLIENT_DEVICE");
  struct pollfd inputs[] = {{open_device(names[1]), POLLIN}, {open_device(names[2]), POLLIN}, {STDIN_FILENO, POLLIN}};
  for (int side = 0; side < 2; side++) TAILQ_INIT(&directions[side].in_flight);
  srand48(getpid());
  read_quality();
  for (;;) {
    poll(inputs, 3, ceil(fmin(deliver(&directions[0], inputs[1].fd), deliver(&directions[1], inputs[0].fd))));
    if (inputs[2].revents) read_quality();
    for (int side = 0; side < 2; side++) {
      struct packet packet;
      while (inputs[side].revents && (packet.size_bytes = read(inputs[side].fd, packet.data, sizeof packet.data)) > 0)
        admit(side, &packet);
    }
  }
}
