/* Changes the case of the first letter of map keys. Kubernetes stores some values in annotations with the field names
 * of its Go structs, which are capitalized. */
#include "kube/conversion/convert.h"

#include "base/mem.h"

#include <ctype.h>

void convert_key_case(struct mp v, bool upper, struct buf *out)
{
    if (v.type == MP_ARRAY)
        mp_put_array(out, v.count);
    else if (v.type == MP_MAP)
        mp_put_map(out, v.count);
    else
        mp_put(out, v);
    mp_each(it, v) {
        if (it.map) {
            mem_auto char *name = mem_strndup(it.key.n ? it.key.p : "", it.key.n);
            unsigned char first = (unsigned char)name[0];
            name[0] = (char)(upper ? toupper(first) : tolower(first));
            mp_put_str(out, (struct str){name, it.key.n});
        }
        convert_key_case(it.value, upper, out);
    }
}
