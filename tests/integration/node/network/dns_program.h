/* The agent starts its DNS process by running its own program again. A test that runs the agent's code includes this
 * file, so that the test program then does what `logship node dns` does. */
#pragma once

#include "node/network/dns/dns_process.h"

#include <signal.h>
#include <sodium.h>
#include <string.h>

/* glibc passes the arguments of main to constructors. */
__attribute__((constructor)) static void become_dns_process(int argc, char **argv)
{
    if (argc != 3 || strcmp(argv[1], "node") != 0 || strcmp(argv[2], "dns") != 0) return;
    signal(SIGPIPE, SIG_IGN);
    if (sodium_init() >= 0) dns_process_run();
}
