/* Tests which runtimes are trusted to apply the names of CDI devices. */
#include "base/mem.h"
#include "node/cri/cdi.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static void only_runtimes_that_apply_the_names_pass(void **state)
{
    static const char on[] = "{\"enableCDI\":true}", off[] = "{\"enableCDI\":false}";
    static const char *const cases[][4] = {
        {"containerd", "1.6.20~ds1", "{}", "install containerd 1.7.2"},
        {"containerd", "v1.7.1", on, "install containerd 1.7.2"},
        {"containerd", "", on, "install containerd 1.7.2"},
        {"containerd", "v1.7.2-k3s1", on, NULL},
        {"containerd", "1.7.24~ds1", off, "enable_cdi = true"},
        {"containerd", "1.7.24", "{}", "enable_cdi = true"},
        {"containerd", "v2.1.0", off, "enable_cdi = true"},
        {"containerd", "v2.1.0", "", "enable_cdi = true"},
        {"containerd", "2.3.0+unknown", "{}", NULL},
        {"cri-o", "1.27.8", "", "install cri-o 1.28"},
        {"cri-o", "1.28.0", "", NULL},
        {"docker", "28.0.0", on, "not known to support"},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct error err = {0};
        int rc = cdi_check_description(cases[i][0], cases[i][1], cases[i][2], &err);
        if (cases[i][3] ? rc == 0 || !strstr(err.text, cases[i][3]) : rc != 0)
            fail_msg("%s %s: %s", cases[i][0], cases[i][1], err.text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_runtimes_that_apply_the_names_pass)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
