// A thread waits in generated code until another one sets a flag.
#include <pthread.h>
#include <sys/mman.h>
#include <unistd.h>

static volatile char flag;

static void *set(void *unused) {
    sleep(1);
    flag = 1;
    return unused;
}

int main(void) {
    void *page = mmap(0, 4096, PROT_READ | PROT_WRITE | PROT_EXEC, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    static volatile char code[] = {0x80, 0x3f, 0x00, 0x74, 0xfb, 0xc3}; // cmp byte [rdi], 0; je back; ret
    for (unsigned at = 0; at < sizeof code; at++) ((char *)page)[at] = code[at];
    pthread_t thread;
    pthread_create(&thread, 0, set, 0);
    ((void (*)(volatile char *))page)(&flag);
    return pause();
}
