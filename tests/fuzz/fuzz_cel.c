/* Input: a CEL expression, a zero byte, the schema of `self`, another one, and `self` (both JSON; both
 * may be missing). Whatever it is, compiling and evaluating end soon and within their memory, and the same
 * evaluation gives the same again. */
#include "kube/cel/cel.h"
#include "kube/cel/equality.h"
#include "kube/cel/rules/rules.h"
#include "kube/cel/schema_type.h"
#include "kube/cel/write.h"
#include "proto/codec/json.h"

#include <assert.h>

enum { WORK = 300000 }; /* sanitizers are slow */

static struct str fuzz_part(struct str *rest)
{
    const char *zero = rest->n ? memchr(rest->p, '\0', rest->n) : NULL;
    struct str part = {rest->p, zero ? (size_t)(zero - rest->p) : rest->n};
    size_t used = part.n + (zero != NULL);
    *rest = (struct str){rest->p + used, rest->n - used};
    return part;
}

static bool is_nan_or_error(struct cel_run *run, struct cel_value v)
{
    return cel_is_error(v) || !cel_equal(run, v, v);
}

static void fuzz_program(const struct cel_program *p, struct mp self, const struct cel_type *type)
{
    struct cel_run *run = cel_run_new(CEL_COST_OBJECT);
    run->work = CEL_WORK_MAX - WORK;
    struct cel_value value = cel_read(run, self, type);
    struct cel_value a = cel_evaluate(run, p, &value, CEL_COST_CALL);
    uint64_t cost = run->cost;
    assert(!run->stopped == (cost <= run->cost_max && run->work <= CEL_WORK_MAX) ||
           run->memory_used > CEL_MEMORY_MAX / 4);
    struct buf doc buf_auto = BUF_INIT;
    if (!cel_is_error(a) && cel_write(run, a, &doc, NULL) == 0) assert(mp_valid(doc.data, doc.len));
    struct cel_value b = cel_evaluate(run, p, &value, CEL_COST_CALL);
    if (!run->stopped) {
        assert(a.kind == b.kind && run->cost == cost);
        bool equal = cel_equal(run, a, b);
        assert(equal || run->stopped || is_nan_or_error(run, a));
        if (equal && !run->stopped) assert(cel_hash(run, a) == cel_hash(run, b) || run->stopped);
    }
    cel_run_free(run);
}

/* The rules that the schema may have; the object is new, and then unchanged. */
static void fuzz_rules(struct arena *memory, const struct buf *schema,
                       const struct structural *structural, const struct buf *object)
{
    struct causes wrong = {0}, errors = {0}, warnings = {0};
    struct mp self = mp_read(object->data, object->len);
    const struct cel_rules *rules = cel_rules_compile(
        memory, mp_read(schema->data, schema->len), structural,
        &(const struct cel_rules_options){CEL_VERSION_ALL, false, NULL}, "", &wrong);
    cel_rules_check(rules, self, (struct mp){0}, &errors, &warnings);
    assert(!warnings.count);
    cel_rules_check(rules, self, self, &errors, &warnings);
    causes_free(&wrong);
    causes_free(&errors);
    causes_free(&warnings);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    struct str rest = {(const char *)data, n}, text = fuzz_part(&rest), schema = fuzz_part(&rest);
    struct buf schema_doc buf_auto = BUF_INIT, self_doc buf_auto = BUF_INIT;
    struct cel_variable self = {STR("self"), cel_type_of(CEL_DYN)};
    struct cel_environment env = {.variables = &self,
                                  .variable_count = 1,
                                  .version = CEL_VERSION_ALL,
                                  .strict = n % 2,
                                  .makes_changes = n % 4 < 2};
    const struct structural *structural = NULL;
    struct arena *memory = arena_new();
    struct cel_program *p;
    struct error err = {0};
    if (schema.n && json_parse(schema.p, schema.n, &schema_doc, NULL) == 0 &&
        structural_compile(memory, mp_read(schema_doc.data, schema_doc.len), &structural, &err) ==
            0)
        self.type = cel_schema_type(memory, structural, false);
    if (!self.type) self.type = cel_type_of(CEL_DYN);
    if (json_parse(rest.p, rest.n, &self_doc, NULL)) mp_put_nil(&self_doc);
    if (structural) fuzz_rules(memory, &schema_doc, structural, &self_doc);
    for (int unchecked = 0; unchecked < 2; unchecked++) {
        env.unchecked = unchecked;
        if (cel_compile(&env, text, &p, &err)) {
            assert(err.text[0]);
            continue;
        }
        fuzz_program(p, mp_read(self_doc.data, self_doc.len), self.type);
        cel_program_free(p);
    }
    arena_free(memory);
    return 0;
}
