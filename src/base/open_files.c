#include "base/open_files.h"

#include <limits.h>
#include <sys/resource.h>

/* The descriptors reserved for log segments, keyframes and connections to other masters. If the limit is low, only a
 * quarter of it is reserved. */
enum { OWN_FILES = 512 };

static unsigned limited(rlim_t n)
{
    return n > INT_MAX ? INT_MAX : (unsigned)n;
}

unsigned open_files_raise(void)
{
    struct rlimit r;
    getrlimit(RLIMIT_NOFILE, &r);
    r.rlim_cur = r.rlim_max;
    setrlimit(RLIMIT_NOFILE, &r);
    return limited(r.rlim_max);
}

unsigned open_files_for_connections(void)
{
    struct rlimit r;
    getrlimit(RLIMIT_NOFILE, &r);
    unsigned all = limited(r.rlim_cur);
    return all - (all / 4 < OWN_FILES ? all / 4 : OWN_FILES);
}

bool open_files_allow_connection(int fd)
{
    return fd < (int)open_files_for_connections();
}
