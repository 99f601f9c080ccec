/* The tests of a module in one program: build/sanitized/tests/base_tests TOPIC.
 * tests/CMakeLists.txt generates the table. */
#pragma once

struct joined_test {
    const char *topic; /* NULL: the end */
    int (*main)(void);
};
extern const struct joined_test joined_tests[];
