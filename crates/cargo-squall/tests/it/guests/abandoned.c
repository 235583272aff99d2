// `abandoned spin|yield|wait` has a child that holds a lock. Once the child is dead, it waits for that lock in this way.
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

int main(int count, char **words) {
    static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
    atomic_int *lock = mmap(0, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    *lock = 1;
    pthread_mutex_lock(&mutex);
    if (count != 2 || fork() == 0) return pause();
    wait(0);
    if (!strcmp(words[1], "wait")) pthread_mutex_lock(&mutex);
    while (!strcmp(words[1], "yield")) sched_yield();
    while (*lock) {}
}
