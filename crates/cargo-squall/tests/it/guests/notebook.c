// A server that answers each line with `ok`. It stores each `add` with a sync, without one, or only at its end. The first kind also logs each request.
#include <arpa/inet.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

static int data;

static void save(int signal) { _exit(write(data, "all", 3) < 0 || fsync(data)); }

int main(int count, char **words) {
    struct sockaddr_in address = {AF_INET, htons(7000)};
    int listener = socket(AF_INET, SOCK_STREAM, 0), on = 1, log = open("log", O_WRONLY | O_CREAT | O_APPEND, 0644);
    int syncs = !strcmp(words[1], "syncs"), writes = syncs || !strcmp(words[1], "writes");
    data = open("data", O_WRONLY | O_CREAT | O_APPEND, 0644);
    signal(SIGPIPE, SIG_IGN);
    signal(SIGTERM, save);
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (bind(listener, (struct sockaddr *)&address, sizeof address) || listen(listener, 16)) return 1;
    for (int client;; close(client)) {
        char first = 0, byte = 0;
        if (read(client = accept(listener, 0, 0), &first, 1) != 1) continue;
        while (byte != '\n' && read(client, &byte, 1) == 1) {}
        if (syncs && write(log, &first, 1) < 0) return 1;
        if (first == 'a' && writes && (write(data, "+", 1) < 0 || (syncs && fsync(data)))) return 1;
        send(client, "ok\n", 3, 0);
    }
}
