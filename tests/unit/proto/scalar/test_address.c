/* Addresses and ranges, against examples and random ones. */
#include "proto/scalar/address.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

static void ranges_hold_their_addresses(void **state)
{
    (void)state;
    static const struct {
        const char *range, *ip;
        bool held;
    } cases[] = {
        {"10.244.1.0/24", "10.244.1.255", true}, {"10.244.1.0/24", "10.244.2.0", false},
        {"0.0.0.0/0", "203.0.113.1", true},      {"0.0.0.0/0", "::1", false},
        {"10.1.2.3/32", "10.1.2.3", true},       {"10.1.2.3/32", "10.1.2.2", false},
        {"fd00:1::/63", "fd00:1:0:1::5", true},  {"fd00:1::/63", "fd00:1:0:2::5", false},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct ip_range range;
        struct ip ip;
        assert_true(ip_range_parse(str_of(cases[i].range), &range));
        assert_true(ip_parse(str_of(cases[i].ip), &ip));
        assert_int_equal(ip_range_contains(range, ip), cases[i].held);
    }
}

static void wrong_texts_are_refused(void **state)
{
    (void)state;
    static const char *const wrong[] = {"",           "10.0.0.0",   "10.0.0.0/",   "10.0.0.0/33",
                                        "10.0.0/8",   "/8",         "10.0.0.0/-1", "10.0.0.0/8/8",
                                        "fd00::/129", "10.0.0.0 /8"};
    struct ip_range range;
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
        assert_false(ip_range_parse(str_of(wrong[i]), &range));
}

static void the_nth_address_carries_over(void **state)
{
    (void)state;
    struct ip_range range;
    char text[IP_TEXT];
    assert_true(ip_range_parse(STR("10.0.255.7/16"), &range));
    assert_string_equal(ip_text(ip_range_at(range, 0), text), "10.0.0.0");
    assert_string_equal(ip_text(ip_range_at(range, 0x10005), text), "10.1.0.5");
    assert_true(ip_range_parse(STR("fd00::/64"), &range));
    assert_string_equal(ip_text(ip_range_at(range, 0x1ffff), text), "fd00::1:ffff");
}

static void a_range_has_a_last_address_and_neighbours(void **state)
{
    (void)state;
    static const char *const lasts[][2] = {{"10.1.2.0/24", "10.1.2.255"},
                                           {"10.1.2.4/30", "10.1.2.7"},
                                           {"10.1.2.3/32", "10.1.2.3"},
                                           {"0.0.0.0/0", "255.255.255.255"},
                                           {"fd00::/127", "fd00::1"}};
    struct ip_range a, b;
    char text[IP_TEXT];
    for (size_t i = 0; i < sizeof lasts / sizeof *lasts; i++) {
        assert_true(ip_range_parse(str_of(lasts[i][0]), &a));
        assert_string_equal(ip_text(ip_range_last(a), text), lasts[i][1]);
    }
    ip_range_parse(STR("10.1.2.0/24"), &a);
    ip_range_parse(STR("10.1.0.0/16"), &b);
    assert_true(ip_ranges_overlap(a, b) && ip_ranges_overlap(b, a) && ip_ranges_overlap(a, a));
    ip_range_parse(STR("10.1.3.0/24"), &b);
    assert_false(ip_ranges_overlap(a, b));
}

static void a_list_has_one_range_of_each_family(void **state)
{
    (void)state;
    struct ip_range ranges[2];
    unsigned count;
    assert_true(ip_ranges_parse(STR("10.1.0.0/16"), ranges, &count) && count == 1);
    assert_true(ip_ranges_parse(STR("fd00::/48,10.1.0.0/16"), ranges, &count) && count == 2);
    assert_int_equal(ranges[0].first.size, 16);
    static const char *const wrong[] = {
        "", ",", "10.1.0.0", "10.1.0.0/16,", "10.1.0.0/16,10.2.0.0/16", "10.1.0.0/16,fd00::/48,x"};
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
        assert_false(ip_ranges_parse(str_of(wrong[i]), ranges, &count));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ranges_hold_their_addresses),
        cmocka_unit_test(wrong_texts_are_refused),
        cmocka_unit_test(the_nth_address_carries_over),
        cmocka_unit_test(a_range_has_a_last_address_and_neighbours),
        cmocka_unit_test(a_list_has_one_range_of_each_family),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
