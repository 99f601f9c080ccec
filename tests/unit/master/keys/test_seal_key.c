/* The file with the key that encrypts Secrets. */
#include "base/files.h"
#include "base/trace.h"
#include "master/keys/seal_key.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

static char file[] = "/tmp/logship-seal-key-XXXXXX";
static const char text[] = "a text of 49 characters, which nobody would guess";

static int key_read(size_t size, bool in_use, unsigned char key[SEAL_KEY_BYTES], struct error *err)
{
    assert_int_equal(files_replace(file, text, size, 0600, false, err), 0);
    struct seal_file read = {0};
    int rc = seal_key_read(file, in_use, &read, err);
    memcpy(key, read.keys.keys[0], SEAL_KEY_BYTES);
    return rc;
}

static void a_key_has_exactly_32_bytes(void **state)
{
    (void)state;
    unsigned char key[SEAL_KEY_BYTES] = {0};
    struct error err = {0};
    assert_int_equal(key_read(31, false, key, &err), E_INVALID);
    assert_non_null(strstr(err.text, "has 31 bytes"));
    assert_int_equal(key_read(31, true, key, &err), E_INVALID);
    assert_null(strstr(err.text, "create"));
    assert_int_equal(key_read(33, false, key, &err), E_INVALID);
    assert_int_equal(key_read(49, false, key, &err), E_INVALID);
    assert_non_null(strstr(err.text, "head -c 32"));
    assert_int_equal(key[0], 0);
    assert_int_equal(key_read(32, false, key, &err), 0);
    assert_memory_equal(key, text, sizeof key);
    assert_int_equal(seal_key_read("/nowhere/key", false, &(struct seal_file){0}, &err),
                     E_NOTFOUND);
    assert_non_null(strstr(err.text, "/nowhere/key"));
}

static void a_cluster_made_with_a_longer_file_keeps_its_key(void **state)
{
    (void)state;
    unsigned char key[SEAL_KEY_BYTES] = {0};
    struct error err = {0};
    assert_int_equal(key_read(49, true, key, &err), 0);
    assert_memory_equal(key, text, sizeof key);
}

int main(void)
{
    trace_level = TRACE_ERROR;
    close(mkstemp(file));
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_key_has_exactly_32_bytes),
        cmocka_unit_test(a_cluster_made_with_a_longer_file_keeps_its_key),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    unlink(file);
    return failed;
}
