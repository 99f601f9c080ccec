/* Strategic patches of lists whose elements share a merge key, such as one port for TCP and UDP. Cases
 * first, then random lists against a slow and simple merge; SEED=N repeats them. */
#include "kube/patch/patch.h"
#include "proto/document_helper.h"

#include <stdlib.h>
#include <time.h>

static void expect(const char *target, const char *patch, const char *after)
{
    struct buf a buf_auto = doc_of(target), b buf_auto = doc_of(patch), out buf_auto = BUF_INIT;
    struct error err = {0};
    const struct type *type = type_by_name("core.v1.PodSpec");
    if (patch_strategic(type, doc_mp(&a), doc_mp(&b), &out, &err))
        assert_string_equal(err.text, after);
    else
        assert_doc(doc_mp(&out), after);
}

#define TCP     "{'containerPort':53,'protocol':'TCP'}"
#define UDP     "{'containerPort':53,'protocol':'UDP'}"
#define WEB     "{'containerPort':80}"
#define C(more) "{'containers':[{'name':'c'" more "}]}"

static void a_new_list_keeps_all_elements_of_a_key(void **state)
{
    (void)state;
    expect(C(""), C(",'ports':[" TCP "," WEB "," UDP "]"), C(",'ports':[" TCP "," WEB "," UDP "]"));
    /* within an element that is new itself */
    expect("{'containers':[{'name':'old'}]}", C(",'ports':[" TCP "," UDP "]"),
           "{'containers':[{'name':'c','ports':[" TCP "," UDP "]},{'name':'old'}]}");
    expect("{}", "{'hostAliases':[{'ip':'1.1.1.1','hostnames':['a']},{'ip':'1.1.1.1'}]}",
           "{'hostAliases':[{'ip':'1.1.1.1','hostnames':['a']},{'ip':'1.1.1.1'}]}");
    /* replaced as a whole */
    expect(C(",'ports':[" WEB "]"), C(",'ports':[{'$patch':'replace'}," UDP "," TCP "]"),
           C(",'ports':[" UDP "," TCP "]"));
    /* as `kubectl apply` sends it */
    expect(C(""),
           C(",'ports':[" UDP "," TCP "],"
             "'$setElementOrder/ports':[{'containerPort':53},{'containerPort':53}]"),
           C(",'ports':[" UDP "," TCP "]"));
    expect(C(""), C(",'env':[{'name':'A','value':'1'},{'name':'B'},{'name':'A','value':'2'}]"),
           C(",'env':[{'name':'A','value':'1'},{'name':'B'},{'name':'A','value':'2'}]"));
}

static void a_new_list_loses_its_directives(void **state)
{
    (void)state;
    expect(C(""), C(",'ports':[{'containerPort':53,'$patch':'delete'}," UDP "]"),
           C(",'ports':[" UDP "]"));
    expect(C(""), C(",'env':[{'name':'A','value':null,'valueFrom':{'$patch':'delete'}}]"),
           C(",'env':[{'name':'A'}]"));
    /* deleting what is not there does not create it */
    expect(C(""), C(",'livenessProbe':{'$patch':'delete'}"), C(""));
}

static void an_old_list_is_patched_at_the_first_element_of_a_key(void **state)
{
    (void)state;
    expect(C(",'ports':[" TCP "," UDP "]"), C(",'ports':[{'containerPort':53,'name':'dns'}]"),
           C(",'ports':[{'containerPort':53,'protocol':'TCP','name':'dns'}," UDP "]"));
    expect(C(",'ports':[" TCP "," WEB "," UDP "]"),
           C(",'ports':[{'containerPort':53,'$patch':'delete'}]"), C(",'ports':[" WEB "]"));
    expect(C(",'ports':[" WEB "," TCP "," UDP "]"),
           C(",'$setElementOrder/ports':[{'containerPort':53},{'containerPort':80},"
             "{'containerPort':53}],'ports':[" TCP "," WEB "," UDP "]"),
           C(",'ports':[{'containerPort':53,'protocol':'UDP'}," UDP "," WEB "]"));
    expect(C(",'ports':[" WEB "]"), C(",'ports':[{'protocol':'TCP'}]"),
           "map: {\"protocol\":\"TCP\"} does not contain declared merge key: containerPort");
}

/* --- random lists --- */

enum { LIST_MAX = 12 };

struct port {
    int number, host, name; /* host, name: 0: not given */
    int deletes;            /* no bool: ports are compared as bytes */
};
struct ports {
    struct port items[2 * LIST_MAX];
    int count;
    bool exists, replaces;
};

static uint64_t seed;

static int draw(int below)
{
    seed = seed * 6364136223846793005ULL + 1442695040888963407ULL;
    return (int)((seed >> 33) % (uint64_t)below);
}

static struct ports draw_ports(bool patch)
{
    struct ports list = {.exists = patch || draw(4), .replaces = patch && !draw(8)};
    int count = list.exists ? 1 + draw(LIST_MAX - 1) : 0;
    for (; list.count < count; list.count++)
        list.items[list.count] =
            (struct port){1 + draw(6), draw(3), draw(3), .deletes = patch && !draw(5)};
    return list;
}

static void put_ports(const struct ports *list, struct buf *out)
{
    const char *comma = "";
    if (!list->exists) return;
    buf_puts(out, ",'ports':[");
    for (int i = 0; i < list->count; i++, comma = ",") {
        const struct port *p = &list->items[i];
        buf_printf(out, "%s{'containerPort':%d", comma, p->number);
        if (p->host) buf_printf(out, ",'hostPort':%d", p->host);
        if (p->name) buf_printf(out, ",'name':'%d'", p->name);
        buf_puts(out, p->deletes ? ",'$patch':'delete'}" : "}");
    }
    buf_printf(out, "%s]", list->replaces ? ",{'$patch':'replace'}" : "");
}

static int first_of(const struct ports *list, int number)
{
    for (int i = 0; i < list->count; i++)
        if (list->items[i].number == number && !list->items[i].deletes) return i;
    return -1;
}

static bool deletes(const struct ports *patch, int number)
{
    for (int i = 0; i < patch->count; i++)
        if (patch->items[i].deletes && patch->items[i].number == number) return true;
    return false;
}

/* The elements after the patch, in any order. */
static struct ports merge_slowly(const struct ports *old, const struct ports *patch)
{
    struct ports merged = {.exists = true};
    bool is_new = !old->exists || patch->replaces;
    for (int i = 0; i < old->count && !is_new; i++)
        if (!deletes(patch, old->items[i].number)) merged.items[merged.count++] = old->items[i];
    for (int i = 0; i < patch->count; i++) {
        const struct port *p = &patch->items[i];
        int at = is_new ? -1 : first_of(&merged, p->number);
        if (p->deletes) continue;
        if (at < 0) {
            merged.items[merged.count++] = *p;
            continue;
        }
        if (p->host) merged.items[at].host = p->host;
        if (p->name) merged.items[at].name = p->name;
    }
    return merged;
}

static struct ports read_ports(struct mp list)
{
    struct ports out = {.exists = list.type == MP_ARRAY};
    assert_in_range(list.count, 0, 2 * LIST_MAX);
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it);)
        out.items[out.count++] = (struct port){
            .number = (int)mp_i64(mp_get(it.value, "containerPort"), 0),
            .host = (int)mp_i64(mp_get(it.value, "hostPort"), 0),
            .name = mp_str(mp_get(it.value, "name")).n ? mp_str(mp_get(it.value, "name")).p[0] - '0'
                                                       : 0,
        };
    return out;
}

static int compare_ports(const void *a, const void *b)
{
    const struct port *x = a, *y = b;
    int by_number = x->number - y->number, by_host = x->host - y->host;
    return by_number ? by_number : by_host ? by_host : x->name - y->name;
}

/* Elements that the patch names take its order; the others keep theirs. */
static void assert_order(const struct ports *got, const struct ports *want,
                         const struct ports *patch)
{
    int last = -1, other = 0;
    for (int i = 0; i < got->count; i++) {
        int at = first_of(patch, got->items[i].number);
        assert_true(at < 0 || at >= last);
        if (at >= 0) {
            last = at;
            continue;
        }
        while (first_of(patch, want->items[other].number) >= 0) other++;
        assert_memory_equal(&got->items[i], &want->items[other++], sizeof(struct port));
    }
}

static void check_merge(const struct ports *old, const struct ports *patch, struct mp result)
{
    struct ports got = read_ports(result), want = merge_slowly(old, patch);
    assert_int_equal(got.count, want.count);
    if (old->exists && !patch->replaces)
        assert_order(&got, &want, patch);
    else
        assert_memory_equal(got.items, want.items, sizeof got.items);
    qsort(got.items, (size_t)got.count, sizeof *got.items, compare_ports);
    qsort(want.items, (size_t)want.count, sizeof *want.items, compare_ports);
    assert_memory_equal(got.items, want.items, sizeof got.items);
}

static void random_lists_are_merged_as_the_slow_way_does(void **state)
{
    (void)state;
    const char *given = getenv("SEED");
    seed = given ? strtoull(given, NULL, 10) : 1;
    printf("seed %llu\n", (unsigned long long)seed);
    for (int i = 0; i < 3000; i++) {
        struct ports old = draw_ports(false), patch = draw_ports(true);
        struct buf before buf_auto = BUF_INIT, change buf_auto = BUF_INIT, out buf_auto = BUF_INIT;
        buf_puts(&before, "{'name':'c'");
        put_ports(&old, &before);
        buf_puts(&before, "}");
        buf_puts(&change, "{'name':'c'");
        put_ports(&patch, &change);
        buf_puts(&change, "}");
        struct buf a buf_auto = doc_of(before.data), b buf_auto = doc_of(change.data);
        struct error err = {0};
        if (patch_strategic(type_by_name("core.v1.Container"), doc_mp(&a), doc_mp(&b), &out, &err))
            fail_msg("%s with %s: %s", before.data, change.data, err.text);
        check_merge(&old, &patch, mp_get(doc_mp(&out), "ports"));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_list_keeps_all_elements_of_a_key),
        cmocka_unit_test(a_new_list_loses_its_directives),
        cmocka_unit_test(an_old_list_is_patched_at_the_first_element_of_a_key),
        cmocka_unit_test(random_lists_are_merged_as_the_slow_way_does),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
