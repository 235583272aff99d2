// Holds a robust mutex in a file until it is killed. It exits if an earlier process has left the mutex locked.
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

int main(void) {
    int file = open("/dev/shm/lock", O_CREAT | O_RDWR, 0600);
    struct { pthread_mutex_t mutex; int exists; } *shared;
    if (ftruncate(file, sizeof *shared)) return 1;
    shared = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    pthread_mutexattr_t robust;
    pthread_mutexattr_init(&robust);
    pthread_mutexattr_setpshared(&robust, PTHREAD_PROCESS_SHARED);
    pthread_mutexattr_setrobust(&robust, PTHREAD_MUTEX_ROBUST);
    if (!shared->exists++) pthread_mutex_init(&shared->mutex, &robust);
    int error = pthread_mutex_trylock(&shared->mutex);
    if (error == EOWNERDEAD) fputs("inherited\n", stderr), error = pthread_mutex_consistent(&shared->mutex);
    while (!error) sleep(100);
    return error;
}
