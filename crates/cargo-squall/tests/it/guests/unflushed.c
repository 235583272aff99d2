// Copies a file to the output of the Antithesis SDK through stdio, and never flushes.
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

int main(void) {
    FILE *from = fopen("records", "r"), *to = fopen(getenv("ANTITHESIS_SDK_LOCAL_OUTPUT"), "w");
    for (int byte; (byte = getc(from)) != EOF;) putc(byte, to);
    return pause();
}
