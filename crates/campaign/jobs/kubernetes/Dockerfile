# The image needs a C library that is at least as new as that of the machine that built the program.
FROM ubuntu:rolling
WORKDIR /srv
COPY bin @BUNDLE@/bin
COPY sim-seeds @BUNDLE@/sim-seeds
COPY shard merge common.sh @BUNDLE@/
