/* Tests the file of accepted findings. */
#include "change/plan/accepted.h"

#include "base/mem.h"
#include "proto/record/record.h"

#include <fnmatch.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

enum { ROUNDS = 20000, NEW_YEAR_2030_S = 1893456000 };

static void random_text(unsigned *seed, const char *alphabet, struct buf *out)
{
    buf_puts(out, "a");
    for (int n = rand_r(seed) % 7; n--;)
        buf_putc(out, alphabet[(size_t)rand_r(seed) % strlen(alphabet)]);
}

static void a_star_matches_as_in_a_shell(void **)
{
    unsigned seed = 1;
    for (int round = 0; round < ROUNDS; round++) {
        buf_auto struct buf pattern = BUF_INIT, id = BUF_INIT;
        random_text(&seed, "ab*", &pattern);
        random_text(&seed, "ab", &id);
        const char *wanted = pattern.data + (pattern.len > 1);
        const struct acceptance a = {str_of(wanted), .covers_harm = true};
        assert_int_equal(acceptance_matches(&a, buf_str(&id), true), !fnmatch(wanted, id.data, 0));
    }
}

static void a_printed_entry_accepts_its_identifier(void **)
{
    unsigned seed = 2;
    for (int round = 0; round < ROUNDS / 10; round++) {
        buf_auto struct buf id = BUF_INIT, ids = BUF_INIT, line = BUF_INIT;
        struct accepted accepted = {.memory = arena_new()};
        bool is_harm = round % 2;
        random_text(&seed, "\"'\\#:{}[],&!%@` /", &id);
        buf_putc(&id, 'z');
        record_write(&ids, FIELD_ARRAY(NULL, FIELD_IF(round % 3, FIELD_TEXT(NULL, "other")),
                                       FIELD_TEXT(NULL, &id)));
        accepted_put_entry(is_harm ? mp_read_buf(&ids) : (struct mp){0},
                           is_harm ? (struct mp){0} : mp_read_buf(&ids), &line);
        line.len -= strlen("\"}");
        buf_puts(&line, "why\"}");
        assert_int_equal(accepted_parse(&accepted, "file", buf_str(&line), 0, NULL), 0);
        assert_true(acceptance_matches(accepted.last, buf_str(&id), false));
        assert_int_equal(acceptance_matches(accepted.last, buf_str(&id), true), is_harm);
        arena_free(accepted.memory);
    }
}

static void an_entry_lasts_through_its_day(void **)
{
    for (int late = 0; late < 2; late++) {
        struct accepted accepted = {.memory = arena_new()};
        assert_int_equal(accepted_parse(&accepted, "file",
                                        STR("- {harm: a, reason: b, until: 2029-12-31}"),
                                        NEW_YEAR_2030_S - 1 + late, NULL),
                         0);
        assert_int_equal(accepted.first->has_expired, late);
        arena_free(accepted.memory);
    }
}

static void a_mistake_is_refused_with_its_line(void **)
{
    static const char *const cases[][2] = {
        {"harm: a\nreason: b", "must be a list"},
        {"# none\n- {harm: a, reason: b}\n- {harm: a, reason: ' '}",
         "file:3: an entry needs a reason"},
        {"- {harm: a, reason: b, untill: 2030-01-01}", "only the keys"},
        {"- {reason: b}", "needs the key harm"},
        {"- a", "needs the key harm"},
        {"- {harm: [], reason: b}", "must be identifiers"},
        {"- harm:\n  - config Deployment a: b\n  reason: b", "in their quotes"},
        {"- {harm: a, reason: b, until: 2030-02-30}", "must be a date"},
        {"- {harm: a, reason: b, until: 20300101}", "must be a date"},
        {"- {harm: a, reason: b}\n---\n- {harm: c, reason: d}", "file"},
        {"", NULL},
        {"# Nothing is accepted.\r\n", NULL},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct accepted accepted = {.memory = arena_new()};
        struct error err = {0};
        int rc = accepted_parse(&accepted, "file", str_of(cases[i][0]), 0, &err);
        if (cases[i][1] ? !rc || !strstr(err.text, cases[i][1]) : rc)
            fail_msg("%s: %s", cases[i][0], err.text);
        arena_free(accepted.memory);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_star_matches_as_in_a_shell),
        cmocka_unit_test(a_printed_entry_accepts_its_identifier),
        cmocka_unit_test(an_entry_lasts_through_its_day),
        cmocka_unit_test(a_mistake_is_refused_with_its_line),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
