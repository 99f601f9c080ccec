/* Laws that functions keep for all values, with random ones: each law is an expression over x, y and z. */
#include "kube/cel/cel.h"
#include "kube/cel/equality.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

enum { ROUNDS = 400 };

static uint64_t state = 1;

static uint64_t next_random(void)
{
    state = state * 6364136223846793005ULL + 1442695040888963407ULL;
    return state >> 33 | state << 31;
}

static unsigned below(unsigned n)
{
    return (unsigned)(next_random() % n);
}

/* Small numbers, limits, and numbers at which doubles become inexact. */
static struct cel_value random_number(enum cel_kind kind)
{
    static const int64_t special[] = {0,         1,         -1,        INT64_MAX, INT64_MIN,
                                      1LL << 53, INT32_MAX, 1LL << 62, 100};
    int64_t i =
        below(2) ? (int64_t)below(9) - 4 : (int64_t)((uint64_t)special[below(9)] + below(3) - 1);
    if (kind == CEL_UINT) return cel_uint((uint64_t)i);
    return kind == CEL_DOUBLE ? cel_double((double)i / (1 + below(4))) : cel_int(i);
}

static struct cel_value random_text(struct cel_run *run)
{
    static const char *const letters[] = {"a", "b", "ab", "ß", "€", "🐟", ",", " ", "A", ""};
    struct buf text buf_auto = BUF_INIT;
    for (unsigned n = below(8); n; n--) buf_puts(&text, letters[below(10)]);
    return cel_copy_text(run, (struct str){text.data, text.len});
}

static struct cel_value random_list(struct cel_run *run)
{
    struct cel_builder list = {0};
    for (unsigned n = below(30); n; n--) cel_add(run, &list, cel_int(below(12)));
    return cel_list(list.items, list.count);
}

static struct cel_value random_value(struct cel_run *run, enum cel_kind kind)
{
    if (kind == CEL_STRING) return random_text(run);
    return kind == CEL_LIST ? random_list(run) : random_number(kind);
}

static void check_law(const char *law, enum cel_kind kind)
{
    const struct cel_type *type = cel_type_of(kind);
    const struct cel_variable variables[] = {{STR("x"), type}, {STR("y"), type}, {STR("z"), type}};
    const struct cel_environment env = {
        .variables = variables, .variable_count = 3, .version = CEL_VERSION_ALL};
    struct cel_program *p;
    struct error err = {0};
    if (cel_compile(&env, str_of(law), &p, &err)) fail_msg("%s: %s", law, err.text);
    for (unsigned round = 0; round < ROUNDS; round++) {
        struct cel_run *run = cel_run_new(CEL_COST_OBJECT);
        uint64_t seed = state;
        struct cel_value values[3];
        for (unsigned i = 0; i < 3; i++) values[i] = random_value(run, kind);
        struct cel_value v = cel_evaluate(run, p, values, CEL_COST_CALL);
        if (!cel_is_true(v))
            fail_msg("%s: does not hold with seed %llu: %.*s", law, (unsigned long long)seed,
                     cel_is_error(v) ? (int)v.s.n : 5, cel_is_error(v) ? v.s.p : "false");
        cel_run_free(run);
    }
    cel_program_free(p);
}

static void texts_keep_their_laws(void **unused)
{
    static const char *const laws[] = {
        "(x + y).size() == x.size() + y.size()",
        "(x + y).startsWith(x) && (x + y).endsWith(y) && (x + y).contains(y)",
        "(x + y).substring(x.size()) == y && (x + y).substring(0, x.size()) == x",
        "(x + y + z).indexOf(y) <= x.size() && (x + y + z).lastIndexOf(y) >= x.size()",
        "x.split(',').join(',') == x && x.split('').join() == x",
        "x.replace(y, y) == x && x.replace('a', 'aa').size() >= x.size()",
        "x.contains(y) == (x.indexOf(y) >= 0) && x.contains(y) == (x.lastIndexOf(y) >= 0)",
        "x.trim().trim() == x.trim() && x.lowerAscii().upperAscii() == x.upperAscii()",
        "lists.range(x.size()).map(i, x.charAt(i)).join() == x",
        "string(bytes(x)) == x && size(bytes(x)) >= size(x)",
        "(x < y) == (y > x) && (x <= y) == !(x > y) && (x == y) == (x <= y && y <= x)",
        "x.findAll('.').join() == x.replace('\\n', '')",
    };
    (void)unused;
    for (size_t i = 0; i < sizeof laws / sizeof *laws; i++) check_law(laws[i], CEL_STRING);
}

static void numbers_keep_their_laws(void **unused)
{
    static const char *const laws[] = {
        "(x < y) == (y > x) && (x <= y) == (x < y || x == y)",
        "!(x < y && y < z) || x < z",
        "dyn(x) == dyn(y) ? {x: 1}.all(k, k == x) && x in [z, y] : x != y",
        "[x, y, z].min() <= [x, y, z].max() && [x, y, z].sort().isSorted()",
    };
    (void)unused;
    for (size_t i = 0; i < sizeof laws / sizeof *laws; i++) {
        check_law(laws[i], CEL_INT);
        check_law(laws[i], CEL_UINT);
    }
    check_law("int(string(x)) == x", CEL_INT);
    check_law("uint(string(x)) == x", CEL_UINT);
    check_law("double(string(x)) == x && (x < y) == (y > x) && -(-x) == x", CEL_DOUBLE);
    check_law("y == 0 || y == -1 || x / y * y + x % y == x", CEL_INT);
}

static void lists_keep_their_laws(void **unused)
{
    static const char *const laws[] = {
        "(x + y).size() == x.size() + y.size() && x.reverse().reverse() == x",
        "x.sort().isSorted() && x.sort().size() == x.size() && x.all(v, v in x.sort())",
        "x.sortBy(v, -v) == x.sort().reverse()",
        "x.distinct().size() <= x.size() && sets.equivalent(x, x.distinct())",
        "sets.intersects(x, y) == x.exists(v, v in y)",
        "sets.contains(x, y) == y.all(v, v in x)",
        "x.filter(v, v > 5).size() + x.filter(v, v <= 5).size() == x.size()",
        "x.sum() + y.sum() == (x + y).sum()",
        "x.all(v, x[x.indexOf(v)] == v && x.indexOf(v) <= x.lastIndexOf(v))",
        "x.size() == 0 || x.slice(0, 1) + x.slice(1, x.size()) == x",
    };
    (void)unused;
    for (size_t i = 0; i < sizeof laws / sizeof *laws; i++) check_law(laws[i], CEL_LIST);
}

static void equal_values_have_equal_hashes(void **unused)
{
    struct cel_run *run = cel_run_new(CEL_COST_OBJECT);
    (void)unused;
    for (unsigned round = 0; round < 20000; round++) {
        struct cel_value a = random_number(CEL_INT + below(3)),
                         b = random_number(CEL_INT + below(3));
        int order = cel_compare(a, b), other = cel_compare(b, a);
        assert_int_equal(order, -other);
        assert_int_equal(cel_equal(run, a, b), order == 0);
        if (order == 0) assert_true(cel_hash(run, a) == cel_hash(run, b));
    }
    cel_run_free(run);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(texts_keep_their_laws),
        cmocka_unit_test(numbers_keep_their_laws),
        cmocka_unit_test(lists_keep_their_laws),
        cmocka_unit_test(equal_values_have_equal_hashes),
    };
    if (getenv("SEED")) state = strtoull(getenv("SEED"), NULL, 10);
    printf("seed %llu\n", (unsigned long long)state);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
