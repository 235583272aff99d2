// A replicated log with one of three planted bugs. Each one needs a crash within about one sync of a rare step.
//
// Usage: replica BUG NUMBER. Node 1 sends 5 entries a second to the nodes 2 and 3, and each node syncs each entry.

#include <arpa/inet.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

enum { NODES = 3, PORT = 7000, SEGMENT_ENTRIES = 50, SNAPSHOT_GAP = 10, ELECTION_MS = 2000 };

// It has an entry, or else the term of a candidate.
struct message { long from, boot, entry, term; };

static const char *bug;
static long own, boot, last, segment, term;
static int network, log_file;

static int has(const char *name) { return strcmp(bug, name) == 0; }

static void require(int condition, const char *problem) {
    if (!condition) { printf("FATAL: %s\n", problem); exit(1); }
}

static void sync_and_close(int file) { fsync(file); close(file); }

static void overwrite(const char *path, long value) {
    int file = creat(path, 0644);
    require(write(file, &value, 1) == 1, "a write has failed");
    sync_and_close(file);
}

static void replace(const char *path, long value) {
    overwrite("new", value);
    rename("new", path);
    sync_and_close(open(".", O_RDONLY));
}

static long load(const char *path) {
    long value = 0;
    int file = open(path, O_RDONLY);
    require(file < 0 || read(file, &value, 1) == 1, "a file is empty");
    close(file);
    printf("loaded the %s file: %ld\n", path, value);
    return value;
}

static void open_segment(int flags) {
    char path[32];
    sprintf(path, "log.%ld", segment);
    require((log_file = open(path, O_WRONLY | O_APPEND | flags, 0644)) >= 0, "a segment is missing");
    sync_and_close(open(".", O_RDONLY));
}

static void broadcast(long entry, long new_term) {
    struct message message = {own, boot, entry, new_term};
    for (int node = 1; node <= NODES; node++) {
        struct sockaddr_in to = {.sin_family = AF_INET, .sin_port = htons(PORT), .sin_addr = {htonl(10 << 24 | node)}};
        if (node != own) sendto(network, &message, sizeof message, 0, (void *)&to, sizeof to);
    }
}

// The bug names a segment before it exists.
static void rotate(void) {
    printf("rotating to segment %ld\n", ++segment);
    close(log_file);
    if (has("rotation")) replace("manifest", segment);
    open_segment(O_CREAT);
    if (!has("rotation")) replace("manifest", segment);
    printf("closed segment %ld\n", segment - 1);
}

// The bug overwrites the snapshot in place.
static void catch_up(long entry) {
    printf("the log is %ld entries behind\nreceiving snapshot %ld\n", entry - last, entry);
    (has("snapshot") ? overwrite : replace)("snapshot", entry);
    printf("installed snapshot %ld\n", entry);
}

// The bug announces a term before it is durable.
static void campaign(void) {
    printf("no entry for %d ms\nstarting an election in term %ld\n", ELECTION_MS, ++term);
    if (has("election")) broadcast(0, term);
    replace("term", term);
    if (!has("election")) broadcast(0, term);
}

static void append(long entry) {
    if (last > 0 && entry > last + SNAPSHOT_GAP) catch_up(entry);
    else if (entry != last + 1) printf("entry %ld is out of order\n", entry);
    require(write(log_file, "x", 1) == 1, "a write has failed");
    fsync(log_file);
    printf("appended entry %ld\n", last = entry);
    if (entry % 17 == 0) printf("statistics: %ld entries\n", entry);
    if (entry % SEGMENT_ENTRIES == 0) rotate();
}

static void receive(void) {
    static struct message announced[NODES + 1];
    struct message message;
    if (recv(network, &message, sizeof message, MSG_DONTWAIT) != sizeof message) return;
    if (message.entry > 0) { append(message.entry); return; }
    struct message *before = &announced[message.from];
    require(before->term != message.term || before->boot == message.boot, "a node has used a term twice");
    printf("node %ld is a candidate\n", message.from);
    *before = message;
}

int main(int count, char **words) {
    setlinebuf(stdout);
    require(count == 3 && getrandom(&boot, sizeof boot, 0) > 0, "expected a bug and a number");
    bug = words[1], own = atol(words[2]);
    for (char module = 'a'; module < 'u'; module++) printf("started module %c\n", module);
    load("snapshot"), segment = load("manifest"), term = load("term");
    open_segment(segment == 0 ? O_CREAT : 0);
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(PORT)};
    require(bind(network = socket(AF_INET, SOCK_DGRAM, 0), (void *)&address, sizeof address) == 0, "the port is taken");
    for (;;) {
        if (poll(&(struct pollfd){network, POLLIN, 0}, 1, own == 1 ? 200 : ELECTION_MS) != 0) receive();
        else if (own == 1) append(last + 1), broadcast(last, 0);
        else campaign();
    }
}
