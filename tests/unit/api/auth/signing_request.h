/* A certificate request for CN=x with a valid signature, as spec.request holds it. */
#pragma once

#define SIGNING_REQUEST                                                                            \
    "LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlHTE1EOENBUUF3RERFS01BZ0dBMVVFQXd3QmVE"     \
    "QXFNQVVHQXl0bGNBTWhBQksxSCtSSi9JN1dDc1dXZ0QrVQpwRUFSeFNvY0IrZkZLOHJrYVo4SmhSNmNvQUF3QlFZ"     \
    "REsyVndBMEVBUUN6dTNYenAwUVpERjNLczlJTDFEMXpGCmZScXBMbFg2TW1jNDhJSjRUOXJTTGpOWDJhZzFVQ004"     \
    "c1JLZG9zQ3RaWG9yMVNlbkc3d0JGUUVDTjl2UkN3PT0KLS0tLS1FTkQgQ0VSVElGSUNBVEUgUkVRVUVTVC0tLS0t"     \
    "Cg=="
