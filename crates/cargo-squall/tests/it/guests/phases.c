// A durable counter with rare phases, and its client: `phases serve FLAW` or `phases ask ADDRESS FLAW`.
//
// order  A compaction empties the log before the snapshot is durable.
// retry  The rare request PAY counts twice if it is repeated.
// child  It takes for granted that an export is over after three seconds.
// noise  It has no bug, but prints and sends random words, and makes a file for each request.
#include <arpa/inet.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

static const char *flaw;

static int has(const char *name) { return strcmp(flaw, name) == 0; }

static const char *word(void) {
    static char text[9];
    getrandom(text, 8, 0);
    for (int at = 0; at < 8; at++) text[at] = 'g' + (unsigned char)text[at] % 20;
    return text;
}

static long load(const char *name) {
    long count = 0;
    int file = open(name, O_RDONLY);
    read(file, &count, sizeof count);
    close(file);
    return count;
}

static void store(const char *name, long count) {
    int file = open(name, O_WRONLY | O_CREAT, 0600);
    write(file, &count, sizeof count);
    fsync(file);
    close(file);
}

static void compact(long count) {
    if (has("order")) store("log", 0);
    store("snapshot.new", count);
    rename("snapshot.new", "snapshot");
    int folder = open(".", O_RDONLY);
    fsync(folder);
    close(folder);
    store("log", 0);
    printf("compacted up to %ld\n", count);
}

static void export(void) {
    static pid_t child;
    static time_t last;
    if (time(NULL) < last + 4) return;
    if (child && waitpid(child, NULL, WNOHANG) == 0) {
        if (has("child")) puts("BUG: two exports at once");
        return;
    }
    last = time(NULL);
    if ((child = fork()) == 0) _exit(creat("export", 0600) < 0);
}

static void serve(struct sockaddr_in address) {
    long count = load("log") > load("snapshot") ? load("log") : load("snapshot"), wanted;
    // A killed predecessor may have left this count in the page cache.
    sync();
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    if (bind(listener, (struct sockaddr *)&address, sizeof address) || listen(listener, 16)) exit(1);
    puts("listening");
    for (char verb[16];;) {
        FILE *peer = fdopen(accept(listener, NULL, NULL), "r");
        while (fscanf(peer, "%15s %ld", verb, &wanted) == 2 && getc(peer) == '\n') {
            if (count < wanted || (has("retry") && strcmp(verb, "PAY") == 0)) store("log", ++count);
            dprintf(fileno(peer), "%ld\n", count);
            if (count % 32 == 0) compact(count);
            if (has("noise")) puts(word()), store(word(), count);
            export();
        }
        fclose(peer);
    }
}

static void ask(struct sockaddr_in address) {
    for (long wanted = 1, count;; usleep(100000)) {
        FILE *peer = fdopen(socket(AF_INET, SOCK_STREAM, 0), "r");
        setsockopt(fileno(peer), SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){.tv_sec = 2}, sizeof(struct timeval));
        for (int error = connect(fileno(peer), (struct sockaddr *)&address, sizeof address); !error; usleep(50000)) {
            dprintf(fileno(peer), "%s %ld\n", has("noise") ? word() : wanted % 40 ? "ADD" : "PAY", wanted);
            if (fscanf(peer, "%ld", &count) != 1 || getc(peer) != '\n') break;
            if (count != wanted++) exit(puts(count < wanted ? "lost" : "twice") >= 0);
        }
        fclose(peer);
    }
}

int main(int count, char **words) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(7000)};
    flaw = words[count - 1];
    setlinebuf(stdout);
    signal(SIGPIPE, SIG_IGN);
    if (count == 4 && inet_aton(words[2], &address.sin_addr)) ask(address);
    if (chdir("/data") == 0) serve(address);
    return 1;
}
