/* Tests how CSV traces are read: the spellings and formats that are accepted, and the messages for the others. */
#include "base/mem.h"
#include "bench/arrivals/arrival_objects.h"
#include "bench/arrivals/csv_arrivals.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static struct arrivals *read_pods(const char *text, const char *mapping, struct error *err)
{
    struct arrivals *a = arrivals_new();
    struct csv_options options = {.columns = {&mapping, mapping != NULL}};
    csv_arrivals_read_pods(a, "t.csv", str_of(text), &options, err);
    return a;
}

static void the_same_pod_is_read_from_many_formats(void **state)
{
    (void)state;
    static const struct {
        const char *text, *mapping;
    } files[] = {
        {.text = "name,cpu,memory,created,deleted\na,500m,2Gi,100,190\n"},
        {.text = "cpu_milli,memory_mib,creation_time,deletion_time\r500,2048,0,90"},
        {.text = "sep=;\r\nJobs, March\r\n\r\nJob;CPU requests;RAM (GiB);Start;Runtime;\r\n"
                 "\"a;\"\"b\"\"\r\n\";0,5;2;2026-03-01 10:00:00;1m30s;\r\n;;;;\r\n"},
        {.text = "cores\tmem\tsubmit_time\tend\n .5 \t2 "
                 "GiB\t2026-03-01T11:00:00+01:00\t2026-03-01T10:01:30Z\n"},
        {.text = "# comment\nvcpus|memory|duration\n# comment\n5e-1|2147483648|00:01:30\n"},
        {.text = "cpu,Größe,time,duration\n0.5,2048,7,90\n", .mapping = "memory_mib=Größe"},
        {.text = "cpu,memory,priority,duration\n0.5,2Gi,high,90\n", .mapping = "priority="},
    };
    for (size_t i = 0; i < COUNT_OF(files); i++) {
        struct error err = {0};
        struct arrivals *a = read_pods(files[i].text, files[i].mapping, &err);
        if (a->event_count != 2) fail_msg("file %zu: %s", i, err.text);
        assert_int_equal(a->pods[0].template->requests.of[AMOUNT_CPU], 500);
        assert_int_equal(a->pods[0].template->requests.of[AMOUNT_MEMORY], 2LL << 30);
        assert_true(a->pods[0].created_s == 0 && a->pods[0].deleted_s == 90);
        arrivals_free(a);
    }
}

static void a_refusal_names_the_place_and_the_fix(void **state)
{
    (void)state;
    static const struct {
        const char *text, *mapping, *message;
    } files[] = {
        {"", .message = "t.csv: the file is empty"},
        {"cpu\n", .message = "no row follows"},
        {"a,b\n1,2\n", .message = "--column cpu=HEADER"},
        {"CPU %,b\n1,2\n", .message = "--column cpu=HEADER"},
        {"cpu,cores\n1,2\n", .message = "'cpu' and 'cores' mean the same"},
        {"cpu\n1\n", "cpu=load", "no column 'load'"},
        {"cpu\n1\n", "disk=cpu", "one of these meanings: name cpu"},
        {"name,cpu\n\"a\nb\",1\nc,lots\n",
         .message = "line 4, column 2 (cpu): 'lots' is not a number"},
        {"cpu\n-1\n", .message = "is negative"},
        {"cpu_milli\n5m\n", .message = "is not a plain number"},
        {"name;cpu_milli\na;1.500\n", .message = "thousands separator"},
        {"memory\n512\n", .message = "--column memory_mib=NAME"},
        {"cpu,memory\n1\n", .message = "line 2 has 1 fields, but the header has 2"},
        {"cpu,memory\n1,5,2Gi\n", .message = "in quotes"},
        {"cpu,name\n1,\"a\n", .message = "line 2, column 2: the opening quote"},
        {"cpu,created\n1,01/02/2026\n", .message = "is not a time"},
        {"cpu,created\n1,\n", .message = "every pod needs one"},
        {"cpu,created\n1,1797736320000\n", .message = "--time-unit"},
        {"cpu,created,deleted\n1,5,4\n", .message = "before the pod's creation"},
        {"cpu,created,deleted\n1,5,2026-01-01\n", .message = "mixes dates and numbers"},
        {"cpu,deleted\n1,5\n", .message = "--column created=HEADER"},
        {"name,cpu\na,1\nTotal,1\n", .message = "row of sums"},
    };
    for (size_t i = 0; i < COUNT_OF(files); i++) {
        struct error err = {0};
        arrivals_free(read_pods(files[i].text, files[i].mapping, &err));
        if (!strstr(err.text, files[i].message)) fail_msg("file %zu: %s", i, err.text);
    }
}

static void events_are_ordered_and_changes_are_noted(void **state)
{
    (void)state;
    struct arrivals *a = read_pods("num_gpu,gpu_milli,gpu_spec,qos,creation_time,deletion_time\n"
                                   "1,250,T4|Tesla V100,LS,20,20\n"
                                   "2,1000,nan,LS,20,\n"
                                   "0,0,,BE,10,20\n",
                                   NULL, NULL);
    buf_auto struct buf order = BUF_INIT;
    for (size_t i = 0; i < a->event_count; i++)
        buf_printf(&order, "%c%u ", a->events[i].type == ARRIVAL_CREATE ? '+' : '-',
                   a->events[i].index);
    assert_string_equal(order.data, "+2 -2 +0 +1 -0 ");
    assert_string_equal(a->pods[0].template->gpu_models, "|T4|Tesla-V100|");
    assert_int_equal(a->pods[0].template->requests.of[AMOUNT_GPU], 1);
    assert_null(a->pods[1].template->gpu_models);
    assert_string_equal(a->notes.data,
                        "t.csv: columns that are not used: qos\n"
                        "1 pods request a share of a GPU, which is rounded up to a whole GPU\n");
    arrivals_free(a);
}

static void serial_dates_are_pointed_out(void **state)
{
    (void)state;
    struct arrivals *a = read_pods("cpu,created\n1,46023.5\n1,46035.25\n", NULL, NULL);
    assert_true(a->notes.len && strstr(a->notes.data, "--time-unit d"));
    arrivals_free(a);
}

static void a_row_of_units_is_no_node(void **state)
{
    (void)state;
    struct arrivals *a = arrivals_new();
    struct error err = {0};
    struct str text = STR("name,cpu,memory\n,-,-\nbig,64,1Ti\n");
    assert_int_equal(csv_arrivals_read_nodes(a, "n.csv", text, &(struct csv_options){0}, &err),
                     E_INVALID);
    assert_non_null(strstr(err.text, "line 2 has no CPU, memory or GPU"));
    arrivals_free(a);
}

static void nodes_are_counted_and_resized(void **state)
{
    (void)state;
    struct arrivals *a = arrivals_new();
    struct str text = STR("sn,cpu,memory,gpu,model,count\nbig,64,1Ti,8,T4,4\nsmall,2,4Gi,,,8\n");
    assert_int_equal(csv_arrivals_read_nodes(a, "n.csv", text, &(struct csv_options){0}, NULL), 0);
    assert_int_equal(a->node_count, 12);
    static const size_t sizes[] = {6, 30};
    for (size_t i = 0; i < COUNT_OF(sizes); i++) {
        int64_t gpus = 0;
        arrivals_resize(a, sizes[i]);
        for (size_t k = 0; k < a->event_count; k++)
            gpus += a->events[k].state->capacity.of[AMOUNT_GPU];
        assert_int_equal(a->event_count, sizes[i]);
        assert_int_equal(gpus, sizes[i] / 3 * 8);
    }
    assert_int_equal(arrivals_skip_nodes(a, ARRIVAL_GPU_LABEL "=T4", NULL), 0);
    assert_int_equal(a->event_count, 20);
    assert_int_equal(arrivals_skip_nodes(a, "medium", NULL), E_NOTFOUND);
    arrivals_free(a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_same_pod_is_read_from_many_formats),
        cmocka_unit_test(a_refusal_names_the_place_and_the_fix),
        cmocka_unit_test(events_are_ordered_and_changes_are_noted),
        cmocka_unit_test(serial_dates_are_pointed_out),
        cmocka_unit_test(a_row_of_units_is_no_node),
        cmocka_unit_test(nodes_are_counted_and_resized),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
