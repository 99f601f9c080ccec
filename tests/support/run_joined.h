/* The tests of a module in one program: build/sanitized/tests/base_tests TOPIC.
 * tests/CMakeLists.txt generates the table. */
#ifndef LOGSHIP_TESTS_SUPPORT_RUN_JOINED_H
#define LOGSHIP_TESTS_SUPPORT_RUN_JOINED_H

struct joined_test {
    const char *topic; /* NULL: the end */
    int (*main)(void);
};
extern const struct joined_test joined_tests[];

#endif
