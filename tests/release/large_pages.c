/* A preloaded library that makes LMDB create its files as it does on a kernel with 64 KiB pages. qemu-user's own
 * emulation of such pages serves only for reading, because its mappings do not follow a file that grows. */
#include <dlfcn.h>
#include <string.h>
#include <unistd.h>

long sysconf(int name)
{
    Dl_info caller;
    if (name == _SC_PAGESIZE && dladdr(__builtin_return_address(0), &caller) &&
        strstr(caller.dli_fname, "liblmdb"))
        return 65536;
    return ((long (*)(int))dlsym(RTLD_NEXT, "sysconf"))(name);
}
