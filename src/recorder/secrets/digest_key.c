#include "recorder/secrets/digest_key.h"

#include "base/files.h"
#include "base/mem.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <unistd.h>

/* The content of DIR/digest.salt. The salt makes the digests of recordings differ even if they share a key file, and
 * the check reveals that the key file has changed. */
struct digest_salt {
    unsigned char salt[16];
    struct digest check;
};

/* Several recorders may start at once, so the file appears complete and is never replaced. */
static int ensure_key_file(const char *path, struct error *err)
{
    unsigned char bytes[DIGEST_KEY_BYTES];
    if (files_exists(path)) return 0;
    randombytes_buf(bytes, sizeof bytes);
    mem_auto char *draft = mem_printf("%s.%08x", path, randombytes_random());
    int rc = files_replace(draft, bytes, sizeof bytes, 0600, true, err);
    if (!rc && link(draft, path) && errno != EEXIST && rename(draft, path))
        rc = files_errno(err, "create", path);
    files_remove(draft, NULL);
    return rc;
}

/* Returns the user's key file, or NULL if there is no place for one. A pod's home directory does not last. */
static char *user_key_file(void)
{
    const char *state = getenv("XDG_STATE_HOME"), *home = getenv("HOME");
    mem_auto char *dir = NULL;
    if (state && state[0] == '/')
        dir = mem_printf("%s/logship", state);
    else if (home && home[0] == '/' && !getenv("KUBERNETES_SERVICE_HOST"))
        dir = mem_printf("%s/.local/state/logship", home);
    if (!dir || files_make_dirs(dir, NULL)) return NULL;
    mem_auto char *path = mem_printf("%s/digest.key", dir);
    return ensure_key_file(path, NULL) ? NULL : mem_strdup(path);
}

static int derive_key(const char *dir, struct str secret, unsigned char key[DIGEST_KEY_BYTES],
                      bool *has_changed, struct error *err)
{
    mem_auto char *path = mem_printf("%s/digest.salt", dir);
    struct digest_salt stored = {0};
    size_t n;
    int rc = files_read(path, &stored, sizeof stored, &n, err);
    if (rc && rc != E_NOTFOUND) return rc;
    if (rc) randombytes_buf(stored.salt, sizeof stored.salt);
    crypto_generichash(key, DIGEST_KEY_BYTES, (const unsigned char *)secret.p, secret.n,
                       stored.salt, sizeof stored.salt);
    struct digest check = digest_of(key, DIGEST_KEY_BYTES);
    *has_changed = !rc && !digest_equal(&check, &stored.check);
    stored.check = check;
    return files_update(path, (struct str){(const char *)&stored, sizeof stored}, 0600, err);
}

int digest_key_load(const char *dir, const char *file, unsigned char key[DIGEST_KEY_BYTES],
                    struct buf *warning, struct error *err)
{
    buf_auto struct buf secret = BUF_INIT;
    mem_auto char *inside = mem_printf("%s/digest.key", dir);
    mem_auto char *outside = file || files_exists(inside) ? NULL : user_key_file();
    const char *path = file ? file : outside ? outside : inside;
    bool has_changed = false;
    int rc = ensure_key_file(path, err);
    if (!rc) rc = files_read_all(path, &secret, err);
    if (!rc && secret.len < DIGEST_KEY_BYTES)
        return error_set(err, E_INVALID,
                         "the digest key %s has %zu bytes, but needs at least %d random bytes. "
                         "Remove the file to have a new key generated",
                         path, secret.len, DIGEST_KEY_BYTES);
    if (!rc) rc = derive_key(dir, buf_str(&secret), key, &has_changed, err);
    if (rc) return error_wrap(err, rc, "cannot load the digest key (--digest-key)");
    if (has_changed)
        buf_printf(warning,
                   "%s is not the digest key that this recording last used, so the next version of "
                   "each Secret will show all its values as changed.",
                   path);
    else if (path == inside)
        buf_printf(
            warning,
            "%s allows guessing weak passwords from their digests. Leave it out of copies of "
            "the directory, or move it elsewhere and pass --digest-key.",
            path);
    return 0;
}
