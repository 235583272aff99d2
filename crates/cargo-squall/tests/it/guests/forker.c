// Forks a child that exits with 1 and without a word. With an argument, it accepts a connection first. With two, it forks at once.
#include <arpa/inet.h>
#include <sys/wait.h>
#include <unistd.h>

int main(int count, char **words) {
    (void)words;
    if (count > 1) {
        struct sockaddr_in address = {AF_INET, htons(7000), {htonl(INADDR_LOOPBACK)}, {0}};
        struct sockaddr *own = (struct sockaddr *)&address;
        int listener = socket(AF_INET, SOCK_STREAM, 0), client = socket(AF_INET, SOCK_STREAM, 0), yes = 1;
        setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
        if (bind(listener, own, sizeof address) || listen(listener, 1) || connect(client, own, sizeof address)) return 2;
        if (accept(listener, 0, 0) < 0) return 2;
    }
    if (count < 3) usleep(1100000);
    if (fork() == 0) {
        usleep(1100000);
        return 1;
    }
    wait(0);
}
