/* The walks over the containers of a pod. */
#include "proto/document_helper.h"

#include "proto/object/containers.h"

#define SPEC                                                                                       \
    "{'ephemeralContainers':[{'name':'debug'}],'containers':[{'name':'app'},{'name':'log'}],"      \
    "'initContainers':[{'name':'setup'}]}"

static void note(const struct container_iter *it, struct buf *seen)
{
    buf_printf(seen, "%s[%u]=%.*s ", it->field, it->index,
               STR_ARGS(mp_str(mp_get(it->value, "name"))));
}

static void containers_come_in_the_order_in_which_they_start(void **state)
{
    (void)state;
    struct buf spec buf_auto = doc_of(SPEC), seen buf_auto = BUF_INIT;
    pod_each_container_in(it, mp_read_buf(&spec), CONTAINERS_ALL) note(&it, &seen);
    assert_string_equal(seen.data, "initContainers[0]=setup containers[0]=app "
                                   "containers[1]=log ephemeralContainers[0]=debug ");
    buf_clear(&seen);
    pod_each_container(it, mp_read_buf(&spec))
        if (it.list != CONTAINERS_REGULAR) note(&it, &seen);
    assert_string_equal(seen.data, "initContainers[0]=setup ");
}

static void a_status_has_its_own_lists(void **state)
{
    (void)state;
    struct buf seen buf_auto = BUF_INIT;
    struct buf status buf_auto =
        doc_of("{'containers':[{'name':'x'}],'containerStatuses':[{'name':'app'}],"
               "'initContainerStatuses':[{'name':'setup'}],"
               "'ephemeralContainerStatuses':[{'name':'debug'}]}");
    pod_each_container_status(it, mp_read_buf(&status), CONTAINERS_REGULAR | CONTAINERS_EPHEMERAL)
        note(&it, &seen);
    assert_string_equal(seen.data, "containerStatuses[0]=app ephemeralContainerStatuses[0]=debug ");
}

static void a_list_that_is_missing_or_no_list_is_skipped(void **state)
{
    (void)state;
    struct buf seen buf_auto = BUF_INIT;
    struct buf spec buf_auto =
        doc_of("{'initContainers':'none','containers':[],'ephemeralContainers':[{'name':'a'}]}");
    pod_each_container_in(it, mp_read_buf(&spec), CONTAINERS_ALL) note(&it, &seen);
    pod_each_container(it, (struct mp){0}) note(&it, &seen);
    assert_string_equal(seen.data, "ephemeralContainers[0]=a ");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(containers_come_in_the_order_in_which_they_start),
        cmocka_unit_test(a_status_has_its_own_lists),
        cmocka_unit_test(a_list_that_is_missing_or_no_list_is_skipped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
