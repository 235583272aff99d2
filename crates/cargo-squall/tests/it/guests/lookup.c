// Looks up each argument, and prints one line for it.
//
//   NAME, ADDRESS     by libc, which `RES_OPTIONS=use-vc` sends over TCP
//   first:NAME        the number of addresses that come first in 30 answers
//   serve:PORT        takes this port of UDP and TCP, and listens
//   reach:NAME        connects to port 53 there
//   pipeline:PORT     sends two queries for `b` to this port of 127.0.0.11, in pieces over TCP; then one over UDP
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static struct addrinfo *find(const char *name, int flags) {
    struct addrinfo *found = NULL, hints = {.ai_socktype = SOCK_STREAM, .ai_flags = flags};
    int error = getaddrinfo(name, "53", &hints, &found);
    if (error && !flags) printf(error == EAI_NONAME ? " unknown" : " error %d", error);
    return error ? NULL : found;
}

static char *text_of(struct addrinfo *entry, int flags) {
    char *text = calloc(256, 1);
    return getnameinfo(entry->ai_addr, entry->ai_addrlen, text, 256, NULL, 0, flags) ? "unknown" : text;
}

static void list(const char *name) {
    char *texts[16];
    int count = 0;
    for (struct addrinfo *next = find(name, 0); next; next = next->ai_next) {
        int at = count++;
        char *text = text_of(next, NI_NUMERICHOST);
        for (; at && strcmp(texts[at - 1], text) > 0; at--) texts[at] = texts[at - 1];
        texts[at] = text;
    }
    for (int at = 0; at < count; at++) printf(" %s", texts[at]);
}

static void count_first(const char *name) {
    unsigned long seen = 0;
    for (int round = 0; round < 30; round++) seen |= 1UL << ((unsigned char *)gethostbyname(name)->h_addr)[3];
    printf(" %d", __builtin_popcountl(seen));
}

static void serve(int port) {
    struct sockaddr_in any = {.sin_family = AF_INET, .sin_port = htons(port)};
    int udp = socket(AF_INET, SOCK_DGRAM, 0), tcp = socket(AF_INET, SOCK_STREAM, 0);
    printf(" %d", bind(udp, (void *)&any, sizeof any) || bind(tcp, (void *)&any, sizeof any) || listen(tcp, 9));
}

static void pipeline(int port) {
    struct sockaddr_in server = {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {inet_addr("127.0.0.11")}};
    char query[] = "\0\x13" "id\1\0\0\1\0\0\0\0\0\0" "\1b\0\0\1\0\1", answers[200];
    int tcp = socket(AF_INET, SOCK_STREAM, 0), udp = socket(AF_INET, SOCK_DGRAM, 0), len = sizeof query - 1;
    if (!connect(tcp, (void *)&server, sizeof server)) {
        for (int at = 0; at < 2 * len; at++) send(tcp, query + at % len, 1, 0);
        shutdown(tcp, SHUT_WR);
    }
    printf(" %ld", recv(tcp, answers, sizeof answers, MSG_WAITALL));
    if (!connect(udp, (void *)&server, sizeof server)) send(udp, query + 2, len - 2, 0);
    printf(" %ld", recv(udp, answers, sizeof answers, 0));
}

int main(int count, char **arguments) {
    for (int index = 1; index < count; index++) {
        char *word = arguments[index], *rest = word + strcspn(word, ":") + 1;
        struct addrinfo *entry = find(word, AI_NUMERICHOST);
        printf("%s =", word);
        if (entry) printf(" %s", text_of(entry, NI_NAMEREQD));
        else if (!strncmp(word, "first:", 6)) count_first(rest);
        else if (!strncmp(word, "serve:", 6)) serve(atoi(rest));
        else if (!strncmp(word, "pipeline:", 9)) pipeline(atoi(rest));
        else if (strncmp(word, "reach:", 6)) list(word);
        else if ((entry = find(rest, 0))) printf(" %d", connect(socket(entry->ai_family, SOCK_STREAM, 0), entry->ai_addr, entry->ai_addrlen));
        printf("\n");
    }
    fflush(stdout);
    pause();
}
