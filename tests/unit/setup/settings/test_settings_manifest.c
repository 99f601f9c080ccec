/* Settings files, and what `logship settings` prints about them. */
#include "setup/settings/settings_manifest.h"

#include "base/mem.h"
#include "proto/codec/yaml.h"
#include "setup/settings/settings_text.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct mp document(const char *yaml, struct buf *packed)
{
    assert_int_equal(yaml_parse(yaml, strlen(yaml), packed, NULL), 0);
    return mp_read_buf(packed);
}

static void line_endings_and_separators_do_not_matter(void **state)
{
    (void)state;
    static const char *const texts[] = {
        "# note\r\nelection-ms: 3000\r\n", "# note\relection-ms: 3000\r",
        "---\nelection-ms: 3000\n---\n# end\n", "{\"election-ms\": 3000}"};
    for (size_t i = 0; i < COUNT_OF(texts); i++) {
        settings_manifest_auto struct settings_manifest f = {0};
        assert_int_equal(settings_manifest_parse(str_of(texts[i]), NULL, &f, NULL), 0);
        assert_string_equal(f.values.of[SETTING_ELECTION_MS], "3000");
    }
}

static void ambiguous_files_are_refused(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"", "is empty"},
        {"# only a comment\n---\n", "is empty"},
        {"null", "must have lines"},
        {"audit: all\n---\naudit: none", "several documents"},
        {"---\naudit: all\naudit: none", "line 3: duplicate key audit"},
        {"{\"audit\": \"all\", \"audit\": \"none\"}", "duplicate key audit"},
        {"audit: \xe4", "not UTF-8"},
        {"tokens: /etc/tokens.csv", "write tokens-file"},
        {"tokens: null\ntokens-file: x", "either tokens or tokens-file"},
        {"legacy-behavior: off", "enabled or disabled"},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        settings_manifest_auto struct settings_manifest f = {0};
        struct error err = {0};
        assert_int_equal(settings_manifest_parse(str_of(cases[i][0]), NULL, &f, &err), E_INVALID);
        if (!strstr(err.text, cases[i][1])) fail_msg("%s: %s", cases[i][0], err.text);
    }
}

static void a_hidden_value_needs_a_stored_one(void **state)
{
    (void)state;
    settings_manifest_auto struct settings_manifest f = {.name = "file"};
    buf_auto struct buf stored = BUF_INIT, json = BUF_INIT;
    assert_int_equal(settings_manifest_parse(STR("tokens: (hidden)\naudit:"), NULL, &f, NULL), 0);
    assert_int_equal(settings_manifest_put_request(&f, (struct mp){0}, &json, NULL), E_INVALID);
    assert_int_equal(
        settings_manifest_put_request(&f, document("tokens: [t]", &stored), &json, NULL), 0);
    assert_string_equal(json.data, "{\"tokens\":[\"t\"],\"audit\":null}");
}

static void a_diff_has_changed_lines_and_no_secrets(void **state)
{
    (void)state;
    buf_auto struct buf before = BUF_INIT, after = BUF_INIT, diff = BUF_INIT;
    settings_put_diff(
        document("{audit: [a, b, c], tokens: [old], node-mtu: 1400, election-ms: 900}", &before),
        document("{audit: [a, c, d], tokens: [new], election-ms: 900, newer: x}", &after), &diff);
    assert_string_equal(
        diff.data, "  audit:\n  - a\n- - b\n  - c\n+ - d\n"
                   "- tokens: (hidden)\n+ tokens: (hidden)\n- node-mtu: 1400\n+ newer: (hidden)\n");
}

static void masters_with_the_same_note_share_a_line(void **state)
{
    (void)state;
    buf_auto struct buf packed = BUF_INIT, notes = BUF_INIT;
    settings_put_notes(document("masters: [{name: m1, reachable: true, overrides: [oidc-ca]},"
                                " {name: m2, reachable: false, overrides: []},"
                                " {name: m3, reachable: true, overrides: [oidc-ca]}]",
                                &packed),
                       "# ", &notes);
    assert_string_equal(notes.data,
                        "# No response from m2. A master gets the settings when it returns.\n"
                        "# Options override the settings on m1, m3: --oidc-ca-file\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(line_endings_and_separators_do_not_matter),
        cmocka_unit_test(ambiguous_files_are_refused),
        cmocka_unit_test(a_hidden_value_needs_a_stored_one),
        cmocka_unit_test(a_diff_has_changed_lines_and_no_secrets),
        cmocka_unit_test(masters_with_the_same_note_share_a_line),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
