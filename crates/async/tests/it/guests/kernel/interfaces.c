// Questions about the loopback interface.
#include "check.h"
#include <arpa/inet.h>
#include <net/if.h>
#include <net/if_arp.h>

static char *dotted(struct sockaddr *address) {
    EQUALS(address->sa_family, AF_INET);
    return inet_ntoa(((struct sockaddr_in *)address)->sin_addr);
}

static struct ifreq answer;

#define ASK(fd, request) (answer = (struct ifreq){.ifr_name = "lo"}, WORKS(ioctl(fd, request, &answer)), &answer)

static void the_loopback_has_its_usual_settings(void) {
    int fd = socket(AF_INET, SOCK_DGRAM, 0);
    EQUALS(ASK(fd, SIOCGIFINDEX)->ifr_ifindex, 1);
    EQUALS(ASK(fd, SIOCGIFFLAGS)->ifr_flags, IFF_UP | IFF_LOOPBACK | IFF_RUNNING);
    EQUALS(ASK(fd, SIOCGIFMTU)->ifr_mtu, 65536);
    EQUALS(ASK(fd, SIOCGIFMETRIC)->ifr_metric, 0);
    EQUALS(ASK(fd, SIOCGIFTXQLEN)->ifr_qlen, 1000);
    EQUALS(ASK(fd, SIOCGIFHWADDR)->ifr_hwaddr.sa_family, ARPHRD_LOOPBACK);
    SAME_TEXT(dotted(&ASK(fd, SIOCGIFADDR)->ifr_addr), "127.0.0.1");
    SAME_TEXT(dotted(&ASK(fd, SIOCGIFNETMASK)->ifr_netmask), "255.0.0.0");
    SAME_TEXT(dotted(&ASK(fd, SIOCGIFBRDADDR)->ifr_broadaddr), "0.0.0.0");
}

static void any_socket_translates_names_and_numbers(void) {
    int fd = socket(AF_UNIX, SOCK_DGRAM, 0);
    struct ifreq request = {.ifr_ifindex = 1};
    WORKS(ioctl(fd, SIOCGIFNAME, &request));
    SAME_TEXT(request.ifr_name, "lo");
    EQUALS(if_nametoindex("lo"), 1);
    FAILS(ioctl(fd, SIOCGIFNAME, &(struct ifreq){.ifr_ifindex = INT_MAX}), ENODEV);
    FAILS(ioctl(fd, SIOCGIFINDEX, &(struct ifreq){.ifr_name = "absent"}), ENODEV);
    FAILS(ioctl(fd, SIOCGIFINDEX, NULL), EFAULT);
    FAILS(ioctl(new_pipe(0).reader, SIOCGIFINDEX, &request), ENOTTY);
}

static void the_list_has_whole_entries(void) {
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    struct ifreq entries[2] = {0};
    struct ifconf list = {0};
    WORKS(ioctl(fd, SIOCGIFCONF, &list));
    HOLDS(list.ifc_len > 0 && list.ifc_len % sizeof *entries == 0);
    list = (struct ifconf){.ifc_len = sizeof entries - 1, .ifc_req = entries};
    WORKS(ioctl(fd, SIOCGIFCONF, &list));
    EQUALS(list.ifc_len, sizeof *entries);
    SAME_TEXT(entries->ifr_name, "lo");
    SAME_TEXT(dotted(&entries->ifr_addr), "127.0.0.1");
}

int main(int count, char **arguments) {
    begin();
    RUN(the_loopback_has_its_usual_settings);
    RUN(any_socket_translates_names_and_numbers);
    RUN(the_list_has_whole_entries);
    return finish(count, arguments);
}
