// `listener PORT SECONDS` listens for this time, and then exits with 1.
#include <netinet/in.h>
#include <stdlib.h>
#include <unistd.h>

int main(int count, char **words) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(atoi(words[1]))};
    int own = socket(AF_INET, SOCK_STREAM, 0);
    if (count != 3 || bind(own, (struct sockaddr *)&address, sizeof address) || listen(own, 8)) return 2;
    sleep(atoi(words[2]));
    return 1;
}
