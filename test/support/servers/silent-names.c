// Replaces the system's resolver for names in the domain .test. A name that begins with "silent" gets no answer; the
// others resolve to 127.0.0.1. The first SILENT_TIMEOUTS lookups of silent names time out, and later ones never end.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

typedef int (*Resolver)(const char *, const char *, const struct addrinfo *, struct addrinfo **);

static int silent_lookups = 0;

int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints, struct addrinfo **result) {
  Resolver resolve = (Resolver)dlsym(RTLD_NEXT, "getaddrinfo");
  if (name == NULL || strstr(name, ".test") == NULL) return resolve(name, service, hints, result);
  if (strncmp(name, "silent", 6) != 0) {
    struct addrinfo numeric = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM};
    return resolve("127.0.0.1", service, &numeric, result);
  }
  if (__sync_fetch_and_add(&silent_lookups, 1) < atoi(getenv("SILENT_TIMEOUTS"))) {
    sleep(3);
    return EAI_AGAIN;
  }
  fprintf(stderr, "lookup hangs: %s\n", name);
  for (;;) pause();
}
