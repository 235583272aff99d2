// An HTTP server on port 8000, whose accounts and jobs are files.
//
// `POST /accounts/NAME` creates an account, `PUT` adds one to it, `GET` returns its sum, and `DELETE` removes it.
// `POST /jobs/NAME` creates a job, whose `GET` returns 0 until somebody sends `POST /work`.
// With an address as its argument, it passes each request on to that server instead, and repeats it until it gets an answer.
// With the variable GIVES_UP, it answers each `PUT` after such a failure with 500, until it restarts.
// Without an argument, the variable AFTER_RESTART breaks each boot but the first: `hangs`, `unavailable` or `read-only`.
#include <arpa/inet.h>
#include <fcntl.h>
#include <glob.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static int read_head(int peer, char *head, int room) {
    struct timeval patience = {2};
    setsockopt(peer, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    memset(head, 0, room);
    for (int len = 0, got; !strstr(head, "\r\n\r\n"); len += got)
        if ((got = read(peer, head + len, room - 1 - len)) <= 0) return 0;
    return 1;
}

static int forward(const char *host, const char *request, char *answer) {
    struct sockaddr_in address = {AF_INET, htons(8000), {inet_addr(host)}};
    int db = socket(AF_INET, SOCK_STREAM, 0);
    int is_answered = !connect(db, (struct sockaddr *)&address, sizeof address) && dprintf(db, "%s", request) > 0 &&
                      read_head(db, answer, 128);
    close(db);
    return is_answered;
}

static int add(const char *name, int flags) {
    int file = open(name, O_WRONLY | O_APPEND | flags, 0644);
    if (file >= 0 && !flags) dprintf(file, "+");
    return !close(file);
}

// The sum is in the place of the reason, so that an answer is one head.
static void serve(const char *request, char *answer) {
    char method[8] = "", kind[16] = "", id[32] = "", name[64];
    sscanf(request, "%7s /%15[a-z]/%31s", method, kind, id);
    sprintf(name, "%s-%s", kind, id);
    struct stat file = {0};
    int status = 200;
    glob_t jobs = {0};
    if (!strcmp(kind, "work")) glob("jobs-*", 0, NULL, &jobs);
    if (!strcmp(kind, "work"))
        for (size_t job = 0; job < jobs.gl_pathc; job++) truncate(jobs.gl_pathv[job], 1);
    else if (!strcmp(method, "POST")) status = add(name, O_CREAT | O_EXCL) ? 201 : 409;
    else if (!strcmp(method, "PUT")) status = add(name, 0) ? 200 : 404;
    else if (!strcmp(method, "DELETE")) status = unlink(name) ? 404 : 200;
    else status = stat(name, &file) ? 404 : 200;
    if (strcmp(method, "GET")) sync();
    sprintf(answer, "HTTP/1.1 %d %ld\r\nContent-Length: 0\r\n\r\n", status, file.st_size);
}

int main(int count, char **words) {
    struct sockaddr_in address = {AF_INET, htons(8000)};
    int listener = socket(AF_INET, SOCK_STREAM, 0), on = 1;
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (bind(listener, (struct sockaddr *)&address, sizeof address) || listen(listener, 16)) return 1;
    signal(SIGPIPE, SIG_IGN);
    const char *defect = getenv("AFTER_RESTART");
    if (!defect || add("booted", O_CREAT | O_EXCL)) defect = "";
    sync();
    while (!strcmp(defect, "hangs")) accept(listener, 0, 0);
    for (int client, has_given_up = 0;; close(client)) {
        char request[256], answer[128];
        if (!read_head(client = accept(listener, 0, 0), request, sizeof request)) continue;
        if (!strcmp(defect, "unavailable")) strcpy(answer, "HTTP/1.1 503 No\r\nContent-Length: 0\r\n\r\n");
        else if ((has_given_up || !strcmp(defect, "read-only")) && !strncmp(request, "PUT", 3)) strcpy(answer, "HTTP/1.1 500 No\r\nContent-Length: 0\r\n\r\n");
        else if (count == 1) serve(request, answer);
        else while (!forward(words[1], request, answer)) has_given_up = !!getenv("GIVES_UP"), usleep(100000);
        dprintf(client, "%s", answer);
    }
}
