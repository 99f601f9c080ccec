/* The lifecycle of a CSI volume in a pod: its paths, and the rules that hold for every state and event. */
#include "node/csi/use_state.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static enum csi_use_state after_successful_mount(enum csi_use_state state)
{
    return csi_use_state_after(csi_use_state_after(state, CSI_ON_RECORD), CSI_ON_PUBLISH);
}

static void a_requested_volume_is_published_and_then_unmounted(void **state)
{
    (void)state;
    assert_int_equal(after_successful_mount(CSI_USE_REQUESTED), CSI_USE_PUBLISHED);
    assert_int_equal(csi_use_state_after(CSI_USE_PUBLISHED, CSI_ON_RELEASE), CSI_USE_UNMOUNTING);
}

static void a_failed_mount_is_retried(void **state)
{
    (void)state;
    enum csi_use_state failed = csi_use_state_after(CSI_USE_REQUESTED, CSI_ON_RECORD);
    assert_int_equal(csi_use_states[failed].work, CSI_WORK_MOUNT);
    assert_int_equal(csi_use_state_after(failed, CSI_ON_RECORD), failed);
    assert_int_equal(after_successful_mount(failed), CSI_USE_PUBLISHED);
}

static void a_recovered_volume_is_mounted_only_on_request(void **state)
{
    (void)state;
    assert_int_equal(csi_use_states[CSI_USE_RECOVERED].work, CSI_WORK_NONE);
    assert_int_equal(csi_use_state_after(CSI_USE_RECOVERED, CSI_ON_REQUEST), CSI_USE_MOUNTING);
}

static void a_mount_that_finishes_after_the_release_is_undone(void **state)
{
    (void)state;
    assert_int_equal(csi_use_state_after(CSI_USE_REQUESTED, CSI_ON_RELEASE), CSI_USE_CANCELLED);
    assert_int_equal(after_successful_mount(CSI_USE_CANCELLED), CSI_USE_UNMOUNTING);
    assert_int_equal(after_successful_mount(CSI_USE_UNMOUNTING), CSI_USE_UNMOUNTING);
}

static void check_transition(enum csi_use_state state, enum csi_use_event event)
{
    enum csi_use_state next = csi_use_state_after(state, event);
    assert_in_range(next, CSI_USE_REQUESTED, CSI_USE_STATE_LIMIT - 1);
    assert_int_equal(csi_use_state_after(next, event), next);
    const struct csi_use_state_info *from = &csi_use_states[state], *to = &csi_use_states[next];
    assert_int_equal(to->recorded, from->recorded || event == CSI_ON_RECORD);
    assert_int_equal(to->released, from->released || event == CSI_ON_RELEASE);
    assert_int_equal(to->work == CSI_WORK_UNMOUNT, to->recorded && to->released);
}

/* A use that forgot its record or its release would leave a mount behind. */
static void no_event_loses_a_record_or_a_release(void **state)
{
    (void)state;
    for (enum csi_use_state s = CSI_USE_REQUESTED; s < CSI_USE_STATE_LIMIT; s++)
        for (enum csi_use_event e = 0; e < CSI_USE_EVENT_LIMIT; e++) check_transition(s, e);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_requested_volume_is_published_and_then_unmounted),
        cmocka_unit_test(a_failed_mount_is_retried),
        cmocka_unit_test(a_recovered_volume_is_mounted_only_on_request),
        cmocka_unit_test(a_mount_that_finishes_after_the_release_is_undone),
        cmocka_unit_test(no_event_loses_a_record_or_a_release),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
