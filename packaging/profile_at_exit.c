/* Masters and nodes end with _exit(), which skips the handler that writes GCC's profile. In the build that records a
 * profile, the linker sends those calls here. */
void __gcov_dump(void);
[[noreturn]] void __real__exit(int status);

[[noreturn]] void __wrap__exit(int status)
{
    __gcov_dump();
    __real__exit(status);
}
