// The tables of the vDSO, and programs that measure their own speed.
#include "check.h"
#include <elf.h>
#include <sys/auxv.h>

static char *base(void) { return (char *)getauxval(AT_SYSINFO_EHDR); }

static long dynamic(long tag) {
    Elf64_Phdr *segment = (Elf64_Phdr *)(base() + ((Elf64_Ehdr *)base())->e_phoff);
    while (segment->p_type != PT_DYNAMIC) segment++;
    Elf64_Dyn *entry = (Elf64_Dyn *)(base() + segment->p_offset);
    while (entry->d_tag != tag && entry->d_tag != DT_NULL) entry++;
    return entry->d_un.d_val;
}

static void *table(long tag) { return base() + dynamic(tag); }
static char *text(long at) { return (char *)table(DT_STRTAB) + at; }

static unsigned elf_hash(const char *name) {
    unsigned hash = 0;
    while (*name) hash = (hash << 4) + *name++, hash = (hash ^ (hash >> 24 & 0xf0)) & 0x0fffffff;
    return hash;
}

static void versions_are_numbered_from_the_library_on(void) {
    const char *names[] = {text(dynamic(DT_SONAME)), "LINUX_2.6"};
    Elf64_Verdef *version = table(DT_VERDEF);
    EQUALS(dynamic(DT_VERDEFNUM), 2);
    for (int index = 0; index < 2; index++, version = (Elf64_Verdef *)((char *)version + version->vd_next)) {
        Elf64_Verdaux *name = (Elf64_Verdaux *)((char *)version + version->vd_aux);
        EQUALS(version->vd_version, VER_DEF_CURRENT);
        EQUALS(version->vd_flags, index ? 0 : VER_FLG_BASE);
        EQUALS(version->vd_ndx, index + 1);
        EQUALS(version->vd_cnt, 1);
        EQUALS(version->vd_hash, elf_hash(names[index]));
        EQUALS(version->vd_next == 0, index);
        SAME_TEXT(text(name->vda_name), names[index]);
        EQUALS(name->vda_next, 0);
    }
    for (unsigned symbol = 1; symbol < ((unsigned *)table(DT_HASH))[1]; symbol++)
        EQUALS(((Elf64_Versym *)table(DT_VERSYM))[symbol], 2);
}

static long now_ns(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000000000 + now.tv_nsec;
}

// .NET does so at its start.
static void a_loop_that_doubles_its_rounds_soon_takes_a_microsecond(void) {
    long rounds = 8, time_ns = 0;
    while (time_ns <= 1000 && rounds < 1 << 20) {
        long start_ns = now_ns();
        rounds *= 2;
        for (volatile long round = 0; round < rounds; round++) continue;
        time_ns = now_ns() - start_ns;
    }
    AT_LEAST(time_ns, 1001);
}

static void the_clock_never_goes_back_at_a_call(void) {
    for (int reads = 1; reads < 140; reads++) {
        long last_ns = now_ns();
        for (int read = 0; read < reads; read++) last_ns = AT_LEAST(now_ns(), last_ns);
        getppid();
        AT_LEAST(now_ns(), last_ns);
    }
}

int main(int count, char **arguments) {
    begin();
    RUN(versions_are_numbered_from_the_library_on);
    RUN(a_loop_that_doubles_its_rounds_soon_takes_a_microsecond);
    RUN(the_clock_never_goes_back_at_a_call);
    return finish(count, arguments);
}
