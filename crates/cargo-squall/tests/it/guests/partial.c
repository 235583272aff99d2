// A server that runs only a part of its code. Tests read the comments at the ends of lines.
#include <stdio.h>
#include <unistd.h>

void take_snapshot(void) {
    puts("snapshot"); // never
}

void serve(void) {
    for (;;) sleep(1); // runs
}

int main(int count, char **arguments) {
    if (count > 1) // runs
        take_snapshot(); // never
    serve(); // runs
    return puts(arguments[0]); // never
}
