#include "setup/join/join_steps.h"

#include "base/clock.h"
#include "base/files.h"
#include "base/mem.h"
#include "base/text_file.h"
#include "setup/machine/master_setup.h"
#include "setup/master/received_args.h"

#include <stdio.h>

int join_read_token(const char *word, const char *verb, struct join_token *out, struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    mem_auto char *command = mem_printf(" %s ", verb);
    int rc = strcmp(word, "-") == 0 ? text_file_read("/dev/stdin", &text, err) : 0;
    struct str given = text_trim(strcmp(word, "-") == 0 ? buf_str(&text) : str_of(word));
    /* The command has several spellings, such as `logship site follow` and `logship follow`. */
    const char *found =
        str_starts(given, "logship ") ? memmem(given.p, given.n, command, strlen(command)) : NULL;
    size_t skipped = found ? (size_t)(found - given.p) + strlen(command) : 0;
    if (skipped) given = (struct str){given.p + skipped, given.n - skipped};
    if (!rc && given.n) rc = join_token_parse(given, out, err);
    if (rc || (given.n && out->address[0])) return rc;
    return error_set(err, E_INVALID,
                     "give TOKEN@ADDRESS, as 'logship token create' prints it on a master");
}

/* Checks that the master could start with these options. This must happen before the token is consumed, or the cluster
 * would wait for a master that never starts. */
static int join_check_master(const struct machine *m, struct error *err)
{
    struct machine trial = *m;
    trial.master.options = (struct options_file){.variable = m->master.options.variable};
    master_setup_member(&trial, "trial", 1);
    master_setup_files(&trial);
    options_file_merge(&trial.master.options, &m->master_words);
    int rc = master_setup_check(&trial, err);
    options_file_free(&trial.master.options);
    return rc;
}

int join_prepare(struct machine *m, struct joining *j, struct error *err)
{
    const struct join_token *token = j->token;
    int rc = joining_trust(token, &j->tls, err);
    if (rc) machine_checks_explain(token, rc);
    if (!rc) rc = machine_find_address(m, token->address, err);
    if (!rc && token->master) rc = join_check_master(m, err);
    if (!rc) rc = machine_checks_for_join(m, token, j->tls, err);
    return rc || m->checks_only ? rc : machine_lock(m, err);
}

int join_clear_dir(const struct machine *m, uint64_t id, struct error *err)
{
    const char *dir = master_setup_dir(m, id), *old = master_setup_option(m, "--dir");
    mem_auto char *identity = mem_printf("%s/identity", dir),
                  *aside = mem_printf("%s.before-%lld", dir, (long long)clock_wall_s());
    if (files_exists(identity)) {
        if (rename(dir, aside)) return files_errno(err, "rename", dir);
        old = aside;
    }
    if (old && old != dir && files_exists(old))
        printf("  %s is not used any more, and can be deleted\n", old);
    return 0;
}

void join_take_options(struct machine *m, struct mp answer, bool is_new)
{
    struct option_list words = {0};
    /* The response includes --peer options if this master replaces one in a cluster that still uses its original list
     * of masters. */
    bool has_peers = false;
    if (is_new) received_args_add(mp_get(answer, "options"), &words);
    for (size_t i = 0; i < words.count; i++) has_peers |= strcmp(words.items[i], "--peer") == 0;
    options_file_merge(&m->master.options, &words);
    if (is_new && !has_peers) options_file_set(&m->master.options, "--join", NULL);
    options_file_merge(&m->master.options, &m->master_words);
    mem_free((void *)words.items);
}
