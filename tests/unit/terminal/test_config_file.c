/* A machine's configuration file, with one option of each type. */
#include "terminal/config_file.h"

#include "base/mem.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct {
    const char *version, *reserved, *dir, *eviction;
    unsigned pods;
    bool debug;
    struct option_list labels;
} values;

static const struct option_row rows[] = {
    {.name = "version", .aliases = "release", OPTION_IN(values.version), .help = "VERSION  "},
    {.name = "system-reserved", OPTION_IN(values.reserved), .help = "LIST  "},
    {.name = "dir", OPTION_IN(values.dir), .help = "DIR  "},
    {.name = "pods", OPTION_IN(values.pods), .help = "N  "},
    {.name = "debug", OPTION_IN(values.debug), .help = ""},
    {.name = "label", OPTION_IN(values.labels), .help = "KEY=VALUE  "},
    {.name = "eviction-hard", OPTION_IN(values.eviction), .help = "LIST  "},
};

static struct config_section node_section(const struct config_file *f)
{
    return (struct config_section){f, "node", {rows, COUNT_OF(rows)}};
}

/* Returns the command line that the text stands for, or its mistake. */
static istr words_of(const char *text)
{
    struct config_file f = {0};
    const struct config_section section = node_section(&f);
    struct option_list words = {0};
    buf_auto struct buf line = BUF_INIT;
    struct error err = {0};
    if (config_file_parse("c.yaml", str_of(text), &f, &err) ||
        config_section_put_words(&section, &words, &err))
        buf_puts(&line, err.text);
    for (size_t i = 0; !err.code && i < words.count; i++)
        buf_printf(&line, "%s%s", i ? " " : "", words.items[i]);
    mem_free((void *)words.items);
    yaml_file_free(&f.yaml);
    return istr_get(buf_str(&line));
}

static void values_keep_their_spelling(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"node:\n  version: 1.20\n  pods: 010\n", "--version 1.20 --pods 010"},
        {"{\"node\": {\"version\": 1.20, \"debug\": true}}", "--version 1.20 --debug"},
        {"node:\r  label: {gpu: no, a: ''}\r  debug: Off\r", "--label gpu=no --label a="},
        {"node:\n  label: [a=1, b=2]\n", "--label a=1 --label b=2"},
        {"node:\n  label: a=1\n", "--label a=1"},
        {"node:\n  system-reserved: {cpu: 0.5, pid: 1e3}\n", "--system-reserved cpu=0.5,pid=1e3"},
        {"node:\n  system-reserved: [cpu=1, pid=2]\n", "--system-reserved cpu=1,pid=2"},
        {"node:\n  eviction-hard:\n    memory.available: \"1Gi\"\n    nodefs.available: 5%\n",
         "--eviction-hard memory.available<1Gi,nodefs.available<5%"},
        {"master: &both {debug: yes}\nnode:\n  <<: *both\n", "--debug"},
        {"master:\n  edges: 2\nnode:\n", ""},
        {"# node:\n#   pods: 1\n", ""},
        {"{}", ""},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        assert_string_equal(words_of(cases[i][0]), cases[i][1]);
}

static void a_mistake_has_its_line_and_a_suggestion(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"node:\n  max-pods: 1\n",
         "c.yaml:2: 'logship node' has no option 'max-pods'; did you mean 'pods'?"},
        {"node:\n  nodeLabels: a\n",
         "c.yaml:2: 'logship node' has no option 'nodeLabels'; did you mean 'label'?"},
        {"# x\n---\nnode:\n  pods: 1\n  lable: a\n", "c.yaml:5: 'logship node' has no option "
                                                     "'lable'; did you mean 'label'?"},
        {"node:\r\n  systemReserved: a\r\n", ":2: 'logship node' has no option 'systemReserved'; "
                                             "did you mean 'system-reserved'?"},
        {"node:\n  --pods: 1\n", ":2: 'logship node' has no option '--pods'; did you mean 'pods'?"},
        {"node:\n  release: 1\n", ":2: 'logship node' has no option 'release'; did you mean 'ver"},
        {"node:\n  edges: 1\n", ":2: 'logship node' has no option 'edges'. Move it"},
        {"master: {}\nnodes:\n  pods: 1\n",
         ":2: there is no section 'nodes'; did you mean 'node'?"},
        {"node:\npods: 1\n", ":2: there is no section 'pods'. Indent"},
        {"node: [pods]\n", ":1: the section node must have"},
        {"node:\n  pods:\n", ":2: pods needs a value"},
        {"node:\n  pods: [1]\n", ":2: pods must be a single value"},
        {"node:\n  version: \"a\\0\"\n", ":2: version must be a single value"},
        {"node:\n  debug: maybe\n", ":2: debug must be true or false"},
        {"node:\n  label: {a: }\n", ":2: each item of label"},
        {"node:\n  dir: data\n", ":2: dir must be an absolute path"},
        {"node:\n  pods: 1\n  pods: 2\n", "line 3: duplicate key pods"},
        {"node:\n\tpods: 1\n", "line 2"},
        {"node: {}\n---\nmaster: {}\n", "several documents"},
        {"- node\n", "must consist of the sections"},
        {" \n", "the file is empty"},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        if (!strstr(words_of(cases[i][0]), cases[i][1]))
            fail_msg("%s: %s", cases[i][0], words_of(cases[i][0]));
}

static void the_command_line_wins(void **state)
{
    (void)state;
    struct config_file f = {0};
    const struct config_section section = node_section(&f);
    char *argv[] = {"node", "--pods", "5", "--label", "a=1", "--debug=false"};
    bool given[COUNT_OF(rows)] = {0};
    const struct str text = STR("node:\n  pods: 7\n  label: [b=2]\n  debug: true\n  dir: /d\n");
    assert_int_equal(config_file_parse("c.yaml", text, &f, NULL), 0);
    assert_true(options_read_all("node", section.rows, COUNT_OF(argv), argv, given));
    assert_true(config_section_apply(&section, "node", given));
    assert_true(values.pods == 5 && values.labels.count == 1 && !values.debug);
    assert_string_equal(values.dir, "/d");
    assert_true(given[2] && !given[0]);

    struct error err = {.text = "--directory and --dir differ"};
    config_locate_error(&f, "node", &err);
    assert_string_equal(err.text, "c.yaml:5: --directory and --dir differ");
    yaml_file_free(&f.yaml);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(values_keep_their_spelling),
        cmocka_unit_test(a_mistake_has_its_line_and_a_suggestion),
        cmocka_unit_test(the_command_line_wins),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
