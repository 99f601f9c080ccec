/* Statuses of pods share the entries with other commands. */
#include "actors/fixture.h"

enum { PODS = 4000, TEXT = 500 };

static unsigned answered;

static void count_answer(struct command *c, const struct result *r)
{
    (void)c;
    assert_int_equal(r->http, 200);
    answered++;
}

static void report_pod(struct fixture *s, unsigned i)
{
    char name[16], text[TEXT + 1];
    snprintf(name, sizeof name, "p%u", i);
    snprintf(text, sizeof text, "%0*u", TEXT, i); /* each is a document of its own */
    mem_auto char *status = mem_printf("{'phase':'Running','message':'%s'}", text);
    struct command *c = fixture_command_on(COMMAND_STATUS, kind_pod, name);
    c->status = fixture_doc(status);
    c->done = count_answer;
    system_send(s->system, c);
}

/* The statuses fill two entries. */
static struct fixture *open_with_reports(void)
{
    struct fixture *s = fixture_open(&fixture_times);
    for (unsigned i = 0; i < PODS; i++) {
        mem_auto char *text = mem_printf("{'metadata':{'name':'p%u'},'spec':{}}", i);
        system_send(s->system, fixture_command(COMMAND_CREATE, kind_pod, text));
    }
    fixture_advance(s, 100);
    answered = 0;
    for (unsigned i = 0; i < PODS; i++) report_pod(s, i);
    return s;
}

static void they_give_way_to_other_commands(void **state)
{
    (void)state;
    struct fixture *s = open_with_reports();
    system_send(s->system,
                fixture_command(COMMAND_CREATE, kind_configmap, "{'metadata':{'name':'m'}}"));
    fixture_turn(s);
    assert_true(fixture_has(s, kind_configmap, "m"));
    assert_in_range(answered, 1, PODS - 1);
    fixture_advance(s, 100);
    assert_int_equal(answered, PODS);
    fixture_close(s);
}

static void other_commands_do_not_hold_them_up(void **state)
{
    (void)state;
    struct fixture *s = open_with_reports();
    static char large[300 * 1024];
    memset(large, 'x', sizeof large - 1);
    for (unsigned turn = 0; turn < 12; turn++) {
        for (unsigned i = 0; i < 4; i++) { /* more than an entry holds */
            mem_auto char *text =
                mem_printf("{'metadata':{'name':'m%u-%u'},'data':{'a':'%s'}}", turn, i, large);
            system_send(s->system, fixture_command(COMMAND_CREATE, kind_configmap, text));
        }
        fixture_turn(s);
    }
    assert_int_equal(answered, PODS);
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(they_give_way_to_other_commands),
        cmocka_unit_test(other_commands_do_not_hold_them_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
