/* Input: the name of an image, a NUL, and the text of a secret with logins for registries. A name that
 * is accepted is complete, stays the same when it is read again, and is safe in paths and arguments.
 * No secret harms. */
#include "node/runtime/image_logins.h"
#include "node/runtime/image_name.h"

#include "base/mem.h"
#include "proto/codec/json.h"
#include "proto/record/record.h"

#include <assert.h>
#include <ctype.h>

static void fuzz_name(struct str name)
{
    char *full = NULL, *again = NULL;
    if (image_name_full(name, &full, NULL) < 0) return;
    assert(image_name_full(str_of(full), &again, NULL) == 0 && !strcmp(full, again));
    assert(strchr(full, '/') && !strstr(full, "/.") && !strstr(full, "//") && full[0] != '-');
    for (const char *p = full; *p; p++)
        assert(isalnum((unsigned char)*p) || strchr("/:@._-[]", *p));
    assert(image_name_is_tag(full, str_of(full)));
    mem_free(full);
    mem_free(again);
}

static void fuzz_secret(struct str text)
{
    static const char pod[] = "{\"spec\":{\"imagePullSecrets\":[{\"name\":\"s\"}]}}";
    struct buf buf_auto needs = BUF_INIT, body = BUF_INIT;
    struct record_field data = FIELD_MAP("data", FIELD_BYTES(".dockerconfigjson", text.p, text.n),
                                         FIELD_BYTES(".dockercfg", text.p, text.n));
    record_write(&needs, FIELD_ARRAY(NULL, FIELD_ARRAY(NULL, FIELD_TEXT(NULL, "secrets"),
                                                       FIELD_TEXT(NULL, "s"), RECORD(data))));
    int rc = json_parse(pod, sizeof pod - 1, &body, NULL);
    assert(rc == 0);
    const struct pod_context context = {.body = mp_read(body.data, body.len),
                                        .needs = mp_read(needs.data, needs.len)};
    struct image_logins logins;
    image_logins_find(&context, "reg.example:5000/team/app:1", &logins);
    for (size_t i = 0; i < logins.count; i++)
        assert(logins.items[i].username[0] || logins.items[i].password[0]);
    image_logins_free(&logins);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    const uint8_t *end = n ? memchr(data, 0, n) : NULL;
    size_t name = end ? (size_t)(end - data) : n;
    fuzz_name((struct str){(const char *)data, name});
    if (end) fuzz_secret((struct str){(const char *)end + 1, n - name - 1});
    return 0;
}
