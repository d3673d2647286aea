// Replaces getaddrinfo in a test's process, through LD_PRELOAD. It never asks a DNS server.
//
// The folder $BISIM_TEST_NAMES has a file for each host name. The file holds a variant of `Lookup`
// in lookups.rs, and an IP address.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int getaddrinfo(const char *name, const char *port, const struct addrinfo *hints,
                struct addrinfo **result) {
    char path[4096], lookup[16], address[16];
    snprintf(path, sizeof path, "%s/%s", getenv("BISIM_TEST_NAMES"), name);
    FILE *file = fopen(path, "r");
    if (!file || fscanf(file, "%15s %15s", lookup, address) != 2) abort();
    fclose(file);
    if (strcmp(lookup, "SlowlyGone") == 0) usleep(800 * 1000);
    if (strstr(lookup, "Gone")) return EAI_NONAME;
    if (strcmp(lookup, "NoData") == 0) return EAI_NODATA;
    if (strcmp(lookup, "Failing") == 0) return EAI_AGAIN;
    if (strcmp(lookup, "Slow") == 0) usleep(1500 * 1000);
    __typeof__(getaddrinfo) *original = dlsym(RTLD_NEXT, "getaddrinfo");
    return original(address, port, hints, result);
}
