// Writes a number from `rdrand` in generated code, which no breakpoint reaches.
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

int main(void) {
    void *page = mmap(0, 4096, PROT_READ | PROT_WRITE | PROT_EXEC, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    static volatile char code[] = {0x48, 0x0f, 0xc7, 0xf0, 0xc3}; // rdrand rax; ret
    for (unsigned at = 0; at < sizeof code; at++) ((char *)page)[at] = code[at];
    long number = ((long (*)(void))page)();
    return write(creat("identity", 0644), &number, sizeof number) < 0 || pause();
}
