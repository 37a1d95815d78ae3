/* Usage: first-address NAME SERVERS LOOKUPS
 * Looks NAME up with the C library until SERVERS different addresses have come first, LOOKUPS times at most. Prints each first address. */
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { MAX_SERVERS = 1024, HOST_BYTES = 64 };

static char seen[MAX_SERVERS][HOST_BYTES];

int main(int argc, char **argv) {
  if (argc != 4 || atoi(argv[2]) > MAX_SERVERS) return 2;
  const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
  int count = 0;
  for (int left = atoi(argv[3]); left > 0 && count < atoi(argv[2]); left--) {
    struct addrinfo *found;
    int error = getaddrinfo(argv[1], NULL, &hints, &found);
    if (error == 0) error = getnameinfo(found->ai_addr, found->ai_addrlen, seen[count], HOST_BYTES, NULL, 0, NI_NUMERICHOST);
    if (error != 0) {
      fprintf(stderr, "%s: %s\n", argv[1], gai_strerror(error));
      return 1;
    }
    freeaddrinfo(found);
    puts(seen[count]);
    int index = 0;
    while (strcmp(seen[index], seen[count]) != 0) index++;
    if (index == count) count++;
  }
  return 0;
}
