#include "history/sandbox/capsule/vocabulary.h"

#include "base/mem.h"
#include "proto/schema/schema.h"

#include <ctype.h>

/* The words in the messages of controllers, the scheduler, admission and nodes, and in the placeholders, apart from the
 * names of resources. A word that is missing here is only hidden in capsules. The list is split because C limits the
 * length of a string literal. */
static const char *const message_words[] = {
    "a able about above absolute accept acceptable accepted access accessmode accommodate account "
    "accounts active add added address addresses adds adj admission adopt advance affinity after "
    "again agent alarm all allocatable allocate allocated allow allowed allowlisted "
    "allowprivilegeescalation already also always amount an and annotate annotations announce "
    "another answer answered answers anti any api apiservice apparmor application "
    "applied apply applyconfiguration applying approving apps are array arrays arrival as asked "
    "asks assigned at atomic attach attached attacher attachrequired attachvolume attempt "
    "attempted attempting attempts attributes audit aufs authenticated authorization auto "
    "automatically availability available averagevalue away back backend backoff balancer base "
    "baseline batch be bearer because been before begin begins being belongs below between "
    "bidirectional binary bind binding bindings block blocked boot bound bpf breaks broadcast "
    "btrfs budget build but by byte bytes c ca cache calculate calculating call calls can cannot "
    "cap capabilities capability capacity certificate certificates cgroup cgroupfs ch change "
    "changed changes character characters charset check checkpoint checks chosen chown chroot "
    "cidr cidrnotavailable claim claiming claimref claims class client clientcafile clients clock "
    "close cluster cni code collect comma command committed compilation compile complete "
    "completed completion composited compressed compute computed concurrency condition conditions "
    "conf config configmap configuration configurations configure configured conflict conflicts "
    "connect connected connecting connection connects considered constraints construct consumed "
    "consumer contain container containercreating containerd containernetworking containers "
    "content context continued control controlled controller controllers copies copy core correct "
    "correctly corresponding cost could couldn count counts cpu crashloopbackoff create created "
    "creating creation cri cronjob crt csi csidriver csinode ctr cumulative current currently "
    "custom customresource customresourcedefinition dac daemon daemonset damaged data datasource "
    "db8 deadline debug decrease decreasing decrypt default defaults defined definition degraded "
    "delayed deletable delete deleted deleter deletes deleting deletion denied deployment depth "
    "desired detached dev device devices devmapper dial did didn different digest dir directories "
    "directory disabled discovered disk dns do document does doesn domain done down drain driver "
    "drivers drop dropped dual due duration during dynamically each echo effect either elapsed "
    "election eligible else empty emptydir enabled end ended endpoint ends enforce "
    "enforcement enough ensuring entries entry envfrom environment envvars ephemeral epoch equal "
    "erase erasure errimageneverpull errimagepull error evaluate evaluated evicted "
    "eviction exceed exceeded exceeds exec executable execution exempt exist existent existing "
    "exists exit expand expanded expected expired expression external failed failing failjob "
    "fails false families family faster features fell fetch few field fieldpath file files "
    "filesystem finalization finalizers find finished firewalls first fit flowschema folded ",

    "follows for forbid forbidden force forget forgot format found fowner fqdn free from fsetid "
    "fulfilled full further garbage gate gates generation get getting gi give given go gone got "
    "group groups grpc had handler hangs happens hard has hash have head header headless health "
    "healthcheck healthy helpful here higher highest hn hold holds hook host hostaliases hostname "
    "hostpath hostport hostports hosts hostusers how hpa hpas http httpheaders httproute "
    "httproutes https i id ids if ifnotpresent image imagepullbackoff images immediate immutable "
    "implement import in include incoming incompatible incomplete incorrectly increasing index "
    "indexes ingressclass init initial initialized inline inodes inspect install "
    "installed instances insufficient integer interface internal interval intervals into invalid "
    "io ip ipaddress ipc ips iptables ipv is issue it items its itself job join joined json "
    "jsonpatchtype jsonpath just k k8s keep keeps key keyframe keys ki kill killed kind kinds "
    "know known kube kubectl kubelet kubernetes label labels large larger last lately later "
    "latest layers layout lead leader leading learn lease least leave leaves left legacy "
    "less let lets level lie lifecycle like limit limited limitrange limitranger limits line link "
    "linux list listener listeners listening listens listing lists liveness load loadbalancerip "
    "loaded local localhost localhostprofile located lock locked log logs logship long longer "
    "look looking lookup loopback lost low lower lowercase lowest m mac machine machines made "
    "make makes malformed managed manager manually many maps marked marking marshal masked master "
    "masters match matchconditions matched matches matching max maximal maximum maxreplicas may "
    "meanwhile measured medium memory merge message messageexpression meta metadata method metric "
    "metrics mi mib might min minavailable minimum minreplicas mirror mismatch missed missing "
    "mknod mode modes modified module monitoring more most mount mounted mountoptions "
    "mountpropagation mounts mountvolume move much multi multiple must mutate mutating name named "
    "names nameserver nameservers namespace native nearly need needs negative neither "
    "net netns network never new next nfs nice no nobody node nodeaffinity nodeexpandvolume "
    "nodenotready nodeport nodeports nodeselector nodeselectorterms noexecute non none nor "
    "not note nothing notready now nowhere nul null num number numbers numeric o obey obeys "
    "object objects occurred oci of off old older omitted on once one ones onfailure only oom "
    "oomkilled open operation opt option options or other others otherwise otlp out outofsync "
    "over overhead overlaps overlay overlayfs overloaded override overwrite own owner pacct "
    "packets page parameter parametersref parse parsed passed past patch path paths pause paused "
    "pdb peer pending per percentage perfmon period permission persistent persistentvolume "
    "persistentvolumeclaim person pid pki place plain please plugin "
    "plugins pod podcidrs podgc podsecurity point policies policy pool port ports positive "
    "post posted posting poststart poststarthook prebind precise precondition predicate preempted "
    "preempting preemption preemptionpolicy preferdualstack prepare present preserving pressure ",

    "prestop prestophook previous prior priority priorityclass prioritylevelconfiguration "
    "privileged probe probes proc process processing processor procmount profile profiles program "
    "progress progressed progressing projected protocol protocols provide provided provision "
    "provisioned provisioner provisions proxies proxy ptrace published pull pulled purged put pv "
    "pvc qos quantity queue quorum quota r raise random range ranges rate ratio raw rawio re "
    "reach reached read readiness readwriteonce readwriteoncepod ready reason receive recent "
    "recommendation recommendations recommended reconciliation reconciling record recorded "
    "recover recursive recycler redirects reference references refused refuses register "
    "registered registry rejected relative release released remaining remove removed removes "
    "rename renew renewed repair replace replaced replica replicas replicaset report repository "
    "request requested requests required requiredualstack requires reset resize resized "
    "resolution resolv resolve resource resources resourceversion responded response rest restart "
    "restarted restarting restore restored restrict restricted result resulted results resumed "
    "retries retry return returned reviews revision right role rolebinding room rotated "
    "route routes rpc rss rule rules run runasnonroot runasuser running runs runtime runtimeclass "
    "runtimedefault s same sandbox satisfy saw say says scale scaled scaling "
    "schedule scheduled scheduler scheduling schedulinggates scope score search seccomp "
    "seccompprofile secondary seconds secret secretname securitycontext see seeing seen "
    "segment selected selector selects self selinuxoptions send sent serve served server serves "
    "service serviceaccount serviceaccountname serviceaccounttoken serviceip "
    "set setfcap setgid setpcap setuid setup sha256 share shared shift should show shown "
    "signal signed silent sim simulated since singlestack size skew skipped skopeo small smaller "
    "snapshotter so socket some source speak speaks spec specified specify split spread stack "
    "stalled start started starting startingdeadlineseconds starts startup state statefulset "
    "static status statuscode statuses stderr stdin stdout steps still stop stopped stopping "
    "stops storage storageclass storageclassname str strict string structs subjectaccessreview "
    "subpath subresource succeeded success successful successfully such sufficient "
    "supplementalgroupspolicy support supported supports sure suspend suspended svc synced sys "
    "sysctl sysctls syslog system systemd systemdcgroup systems t table tag taint taints take "
    "takes tar target targeted tcp tcpsocket tells template terminated terminating text than that "
    "the their them then there these they things this those threshold throttled through time "
    "timed timeout times timezone tls to together token tokens told tolerate too took topology "
    "total tracing treated tried true try trying tty twice two type types uid ulimit unable "
    "unauthenticated unauthorized unavailable unbound under unexpected unhealthy unix unknown "
    "unmount unmounted unpack unpacked unparseable unreachable unready unrestricted unschedulable "
    "unsupported until untolerated unused up update upgrade upgraded upon url usable usage use ",

    "used user users uses using utf utilization v valid validatingadmissionpolicy validation "
    "value valueexpression variable variant verify version victims violates volume "
    "volumeattachment volumeattributesclassname volumebinding volumebindingmode volumedevices "
    "volumelifecyclemodes volumemode volumemount volumemounts volumes wait waited "
    "waitforfirstconsumer waiting waits wake wanted warn was wasn way webhook webhooks went were "
    "what when which while who whose will with within without word working workqueue works would "
    "writable write writes written wrong x yet you your yourself z zero zfs zone "};

bool word_list_has(const char *list, struct str word)
{
    if (!word.n || memchr(word.p, ' ', word.n)) return false;
    const char *end = list + strlen(list);
    for (const char *at = list; (at = memmem(at, (size_t)(end - at), word.p, word.n)); at++)
        if ((at == list || at[-1] == ' ') && (at[word.n] == ' ' || !at[word.n])) return true;
    return false;
}

static bool word_list_borders(const char *list, struct str text, bool at_end)
{
    for (struct str rest = str_of(list), one; str_split(&rest, ' ', &one);)
        if (one.n && one.n <= text.n &&
            !memcmp(text.p + (at_end ? text.n - one.n : 0), one.p, one.n))
            return true;
    return false;
}

bool word_list_starts(const char *list, struct str text)
{
    return word_list_borders(list, text, false);
}

bool word_list_ends(const char *list, struct str text)
{
    return word_list_borders(list, text, true);
}

bool vocabulary_has(struct str word)
{
    char lower[40];
    if (word.n > sizeof lower) return false;
    for (size_t i = 0; i < word.n; i++) lower[i] = (char)tolower((unsigned char)word.p[i]);
    for (size_t i = 0; i < COUNT_OF(message_words); i++)
        if (word_list_has(message_words[i], (struct str){lower, word.n})) return true;
    for (unsigned i = 0; i < kind_builtin_count(); i++)
        if (str_is((struct str){lower, word.n}, kind_at(i)->resource)) return true;
    return false;
}
