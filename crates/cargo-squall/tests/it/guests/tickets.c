// Two threads take tickets. Unless FIXED is set, both can get the same one. EDIT selects a change that fixes nothing.
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static int next, is_taken[64];

static void *take(void *unused) {
    for (int round = 0; round < 8; round++) {
        for (int call = 0; call < EDIT % 4; call++) getppid();
        if (FIXED) pthread_mutex_lock(&lock);
        int ticket = next;
        access("/tickets", F_OK);
        next = ticket + 1;
        if (is_taken[ticket]++) abort();
        if (FIXED) pthread_mutex_unlock(&lock);
        usleep(700 + 10 * EDIT + rand() % 600);
    }
    return unused;
}

int main(void) {
    pthread_t other;
    for (int line = 0; line < EDIT / 4; line++) fputs("starting\n", stderr);
    usleep(500);
    pthread_create(&other, NULL, take, NULL);
    usleep(300);
    take(NULL);
    pthread_join(other, NULL);
    puts("done");
    fflush(stdout);
    pause();
}
