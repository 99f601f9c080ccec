/* Tests that routine changes are not accused merely because a failure sounds like theirs. */
#include "history/diagnosis/web_log.h"

#define IMAGE(name) "'image':'" name "'"

/* Replaces the pod by one of a new release that fails with this status. */
static void release(struct fixture *s, const char *set, const char *pod, const char *status)
{
    write_at(s, LATELY, "mallory", EVENT_UPDATED, kind_statefulset, "web", set);
    write_at(s, LATELY, NODE_CONTROLLER, EVENT_REMOVED, kind_pod, "web-0", NULL);
    start_pod(s, LATELY, "web-0", pod, status);
}

static void a_deleted_object_is_the_cause_only_if_the_api_misses_it(void **state)
{
    struct fixture s = shop_new(state, SET(IMAGE("a")), POD(IMAGE("a")));
    write_at(&s, 0, "setup", EVENT_CREATED, kind_configmap, "redis", "{'data':{'a':'b'}}");
    write_at(&s, LATELY - MINUTE, "ivan", EVENT_REMOVED, kind_configmap, "redis", NULL);
    release(&s, SET(IMAGE("b")), POD(IMAGE("b")), ENDED("'exitCode':1"));
    expect_with_log(&s, "reading configmaps\nError: Module not found: redis\n",
                    "Likely cause: StatefulSet web was changed by mallory");
    expect_with_log(&s, "Error: configmaps \"redis\" not found\n",
                    "Likely cause: ConfigMap redis was removed by ivan");
}

#define FILES(user) IMAGE("a") ",'securityContext':{'runAsUser':" user "}"

static void the_log_counts_for_more_than_the_exit_code_of_a_shell(void **state)
{
    struct fixture s = shop_new(state, SET(FILES("1")), POD(FILES("1")));
    write_at(&s, LATELY - MINUTE, "carol", EVENT_UPDATED, kind_statefulset, "web", SET(FILES("2")));
    release(&s, SET(IMAGE("b") ",'securityContext':{'runAsUser':2}"),
            POD(IMAGE("b") ",'securityContext':{'runAsUser':2}"), ENDED("'exitCode':127"));
    expect_with_log(&s, "sh: /app/start: Permission denied\n",
                    "Likely cause: StatefulSet web was changed by carol");
    expect_with_log(&s, "sh: start: not found\n",
                    "Likely cause: StatefulSet web was changed by mallory");
}

#define NO_SPACE WAITS("'reason':'CreateContainerConfigError','message':'no space left on device'")

static void an_ordinary_memory_limit_does_not_fill_a_disk(void **state)
{
    struct fixture s = shop_new(state, SET(MEMORY("2Gi")), POD(MEMORY("2Gi")));
    release(&s, SET(MEMORY("1Gi")), POD(MEMORY("1Gi")), NO_SPACE);
    expect_verdict(&s, "config", NULL);
}

static void a_memory_limit_of_a_few_bytes_does(void **state)
{
    struct fixture s = shop_new(state, SET(MEMORY("2Gi")), POD(MEMORY("2Gi")));
    release(&s, SET(MEMORY("3500m")), POD(MEMORY("3500m")), NO_SPACE);
    expect_verdict(&s, "config", "mallory");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        on_log(a_deleted_object_is_the_cause_only_if_the_api_misses_it),
        on_log(the_log_counts_for_more_than_the_exit_code_of_a_shell),
        on_log(an_ordinary_memory_limit_does_not_fill_a_disk),
        on_log(a_memory_limit_of_a_few_bytes_does)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
