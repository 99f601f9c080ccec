/* Certificates and keys in files as Windows saves them. */
#include "net/fixture.h"

#include "base/files.h"
#include "net/tls/signature.h"

/* Writes the file again, in UTF-16 or with a byte-order mark; the text is ASCII. */
static const char *save_as(const char *name, bool utf16)
{
    buf_auto struct buf text = BUF_INIT, saved = BUF_INIT;
    mem_auto char *other = mem_printf("%s.%s", name, utf16 ? "utf16" : "mark");
    assert_int_equal(files_read_all(fixture_file(name), &text, NULL), 0);
    buf_puts(&saved, utf16 ? "\xff\xfe" : "\xef\xbb\xbf");
    for (size_t i = 0; i < text.len; i++) {
        if (utf16 && text.data[i] == '\n') buf_append(&saved, "\r\0", 2);
        buf_putc(&saved, text.data[i]);
        if (utf16) buf_putc(&saved, '\0');
    }
    const char *path = fixture_file(other);
    assert_int_equal(files_replace(path, saved.data, saved.len, 0600, false, NULL), 0);
    return path;
}

static void marks_and_utf16_are_read(void **state)
{
    (void)state;
    for (int utf16 = 0; utf16 < 2; utf16++) {
        struct error err = {0};
        struct tls_config *tls = NULL;
        mem_auto char *cert = mem_strdup(save_as("alice.crt", utf16)),
                      *key = mem_strdup(save_as("alice.key", utf16)),
                      *ca = mem_strdup(save_as("ca.crt", utf16)),
                      *ca_key = mem_strdup(save_as("ca.key", utf16));
        int rc = tls_config_load(&tls, cert, key, ca, TLS_PEER_REQUIRED, &err);
        if (rc) fail_msg("%s", err.text);
        tls_config_free(tls);
        struct pki_request request = {.common_name = "x", .days = 1};
        rc = pki_issue(ca, ca_key, &request, fixture_file("self.crt"), fixture_file("self.key"),
                       &err);
        if (rc) fail_msg("%s", err.text);
        const char *const saved[] = {cert, key, ca, ca_key};
        for (int i = 0; i < 4; i++) unlink(saved[i]);
    }
}

/* As a shell's <(program) gives it, for a key that is on no disk. */
static void a_pipe_is_read(void **state)
{
    (void)state;
    int ends[2];
    struct error err = {0};
    struct signature_key *key = NULL;
    buf_auto struct buf text = BUF_INIT;
    assert_int_equal(files_read_all(fixture_file("alice.key"), &text, NULL), 0);
    assert_int_equal(pipe(ends), 0);
    assert_int_equal(write(ends[1], text.data, text.len), text.len);
    close(ends[1]);
    mem_auto char *path = mem_printf("/dev/fd/%d", ends[0]);
    if (signature_key_load_private(&key, path, &err)) fail_msg("%s", err.text);
    signature_key_free(key);
    close(ends[0]);
}

static void the_binary_form_is_named(void **state)
{
    (void)state;
    struct error err = {0};
    struct tls_config *tls = NULL;
    const char *path = fixture_file("ca.der");
    assert_int_equal(files_replace(path, "\x30\x82\x01", 3, 0600, false, NULL), 0);
    assert_int_equal(tls_config_client(&tls, path, &err), E_INVALID);
    assert_non_null(strstr(err.text, "perhaps in DER form"));
    unlink(path);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(marks_and_utf16_are_read),
        cmocka_unit_test(a_pipe_is_read),
        cmocka_unit_test(the_binary_form_is_named),
    };
    return cmocka_run_group_tests(tests, fixture_pki, fixture_pki_remove);
}
